// TX-62: `ignore` drops a write only for a rival, which is another writer of the key that had not ended when
// the transaction began.

import type { History, Operation } from "../../history/index.ts";
import { ensure } from "../failure.ts";

/** @param dropped the keys whose writes were dropped, by operation */
export function checkRivals(history: History, dropped: ReadonlyMap<Operation, readonly string[]>): void {
  for (const [own, keys] of dropped) {
    const overlaps = ({ complete = Number.POSITIVE_INFINITY, invoke, outcome }: Operation) =>
      invoke < own.complete! && (outcome === "unknown" || (outcome === "ok" && complete > own.invoke));
    const concurrent = history.filter((other) => other !== own && overlaps(other));
    for (const key of keys) {
      const writes = ({ ops }: Operation) => ops.some(([kind, each]) => kind !== "r" && each === key);
      const explain = () => `the write of ${key} by client ${own.process} was dropped without a rival`;
      ensure(concurrent.some(writes), "dropped-without-rival", explain);
    }
  }
}
