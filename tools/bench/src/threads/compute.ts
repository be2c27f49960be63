/** Work for a transaction's body that takes a given time on this machine. */
import type { Compute } from "./stores.ts";

/** The result is always 1, but the compiler cannot know that. */
export function computing(steps: number): Compute {
  return (balance) => {
    let value = Math.abs(balance);
    for (let step = 0; step < steps; step++) value = Math.sqrt(value + step);
    return value < 0 ? 2 : 1;
  };
}

export function stepsFor(microseconds: number): number {
  const steps = 100_000;
  const times = Array.from({ length: 20 }, () => {
    const start = performance.now();
    computing(steps)(start);
    return performance.now() - start;
  });
  return Math.round((steps * microseconds) / (1000 * Math.min(...times)));
}
