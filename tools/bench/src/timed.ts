/** Subjects whose rounds last for a given time, instead of a given number of operations. */
import type { Subject } from "./compare.ts";

export interface TimedRun {
  readonly count: number;
  readonly seconds: number;
  /** Of all operations or of a sample, in microseconds. */
  readonly latencies: readonly number[];
}

export interface RoundLengths {
  readonly seconds: number;
  readonly warmSeconds: number;
}

/**
 * For `compare` a round is one operation, and the clock advances by the mean time between the real ones.
 * @param runs receives the measured rounds
 */
export function timed<T extends TimedRun>(
  name: string,
  { seconds, warmSeconds }: RoundLengths,
  runs: T[],
  runFor: (seconds: number) => Promise<T>,
): Subject {
  let nowMs = 0;
  const prepared = {
    now: () => nowMs,
    warm: async () => void (warmSeconds > 0 && (await runFor(warmSeconds))),
    async run(_: number, latencies: number[]) {
      const ran = await runFor(seconds);
      runs.push(ran);
      nowMs += (ran.seconds * 1000) / ran.count;
      for (const latency of ran.latencies) latencies.push(latency);
    },
  };
  return { name, prepare: () => prepared };
}
