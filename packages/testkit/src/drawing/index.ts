// Diagrams of the checkers' findings.
export { type Drawable, drawAnomaly } from "./draw-anomaly.ts";
