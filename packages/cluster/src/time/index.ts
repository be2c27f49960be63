/**
 * Time: the hybrid logical clock that timestamps come from, pauses, and timers that many deadlines share. All
 * of it runs on the clock that the runtime passes in, so that a simulation can replace it.
 */
export { EarliestTimer } from "@khonsu/core/internal";
export { HybridClock, MAX_AHEAD_DEFAULT_MS, NODE_MAX_AHEAD_MS } from "./hybrid-clock.ts";
export { backoff, pause, untilBeat } from "./pause.ts";
