/**
 * AP-23: a call that runs alone keeps its position for as long as the store takes, such as during an
 * election. Only the time in which its body waits for a promise of its own is limited.
 */
import type { Position } from "../order/position.ts";
import type { Environment } from "./environment.ts";

/** A promise does not tell what it waits for, so the call is observed this often per `holdMs`. */
const SAMPLES = 10;

/** @returns the function to call when the call has ended */
export function holdPosition(
  position: Position,
  awaitsOwnPromise: () => boolean,
  { limits, runtime }: Environment,
): () => void {
  let count = 0;
  const sample = (): void => {
    if (awaitsOwnPromise() && ++count === SAMPLES) position.release();
    if (position.isHeld) cancel = runtime.schedule(limits.holdMs / SAMPLES, sample);
  };
  let cancel = runtime.schedule(limits.holdMs / SAMPLES, sample);
  return () => cancel();
}
