// Session guarantees that concern a session's own reads (Terry et al. 1994): monotonic reads, and read your
// writes.
import { describeOperation, operationName } from "../../history/describe.ts";
import type { History, Key } from "../../history/operation.ts";
import { type CheckResult, Judgement } from "../violation.ts";
import { type Event, sessionsOf } from "./session.ts";
import { SessionVersions } from "./versions.ts";

/** Checks that no process sees an older version of a key after a newer one (AN-23). */
export function checkMonotonicReads(history: History): CheckResult {
  return checkOwnReads(history, "read", (process, key, before, now) => [
    `Process ${process} went back in ${JSON.stringify(key)}: ${operationName(now)} saw an older version than ${operationName(before)} before.`,
  ]);
}

/** Checks that every process sees its own acknowledged writes (AN-24). */
export function checkReadYourWrites(history: History): CheckResult {
  return checkOwnReads(history, "write", (process, key, before, now) => [
    `Process ${process} misses its own write: ${operationName(now)} saw a version of ${JSON.stringify(key)} without what ${operationName(before)} wrote.`,
  ]);
}

/** Checks that no read is older than the earlier events of this kind. */
function checkOwnReads(
  history: History,
  kind: Event["kind"],
  words: (process: number, key: Key, before: number, now: number) => string[],
): CheckResult {
  const judgement = new Judgement();
  for (const [process, transactions] of sessionsOf(history, new SessionVersions(history))) {
    const newest = new Map<Key, { rank: number; index: number }>();
    for (const { index, events } of transactions) {
      for (const event of events) {
        const before = newest.get(event.key);
        if (event.kind === "read" && before !== undefined) {
          judgement.judged++;
          if (event.rank < before.rank) {
            const lines = [
              ...words(process, event.key, before.index, index),
              ...both(history, before.index, index),
            ];
            const explanation = lines.join("\n");
            judgement.violation({ transactions: [before.index, index], key: event.key, explanation });
          }
        }
        if (event.kind === kind && event.rank > (before?.rank ?? -1))
          newest.set(event.key, { rank: event.rank, index });
      }
    }
  }
  return judgement.result();
}

function both(history: History, before: number, now: number): string[] {
  return [before, now].map((index) => `  ${describeOperation(history[index]!, index)}`);
}
