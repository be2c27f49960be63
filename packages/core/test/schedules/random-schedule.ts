/** The order in which concurrent transactions begin, take their steps and commit. */
import type { Random } from "../../../testkit/src/values/random.ts";

/** Transactions are numbered from 0 as they begin. */
export function* randomSchedule(
  random: Random,
  transactions: number,
  stepsMax: number,
): Generator<[event: "begin" | "step" | "commit", transaction: number]> {
  const open: { number: number; stepsLeft: number }[] = [];
  for (let begun = 0; begun < transactions || open.length > 0;) {
    if (begun < transactions && (open.length === 0 || random.chance())) {
      open.push({ number: begun, stepsLeft: 1 + random.below(stepsMax) });
      yield ["begin", begun++];
      continue;
    }
    const next = random.pick(open);
    if (next.stepsLeft === 0) open.splice(open.indexOf(next), 1);
    yield [next.stepsLeft-- > 0 ? "step" : "commit", next.number];
  }
}
