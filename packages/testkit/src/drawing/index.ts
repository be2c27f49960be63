// Diagrams of the checkers' findings.
export { type Drawable, drawAnomaly } from "./draw-anomaly.ts";
export { drawLinearizabilityFailure } from "./draw-linearizability.ts";
