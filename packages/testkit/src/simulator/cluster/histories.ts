// Checks the history of a run against the isolation that its profile promises. Strict transactions must be
// strictly serializable. Together with readers of snapshots they must be serializable. The weaker levels have
// their own models, and must see all writes that were acknowledged before the transaction began. Stale reads
// see each transaction atomically, and are monotonic.

import { checkTransactions, type Model } from "../../checkers/index.ts";
import { checkAtomicView } from "../../checkers/sessions/atomic-view.ts";
import { checkMonotonicReads, checkReadYourWrites } from "../../checkers/sessions/own-reads.ts";
import type { History, Operation, Value } from "../../history/index.ts";
import { ensure } from "../failure.ts";
import { checkRivals } from "./dropped-writes.ts";
import { modelOf, type Profile } from "./profiles.ts";

export interface Seen {
  readonly history: History;
  /** The operations that read a snapshot of any replica. */
  readonly snapshots: ReadonlySet<Operation>;
  /** The operations that were stale reads from the local node. */
  readonly staleReads: ReadonlySet<Operation>;
  /** The keys whose writes `ignore` has dropped. */
  readonly dropped?: ReadonlyMap<Operation, readonly string[]>;
}

/** @param hasDrift whether a clock may have run at a very wrong rate, which TX-60 assumes it does not */
export function checkHistory(profile: Profile, seen: Seen, hasDrift = false): void {
  const { dropped = new Map(), history: all, staleReads, snapshots } = seen;
  const model = modelOf(profile);
  if (staleReads.size > 0) checkStaleRead(all);
  const history = all.filter((operation) => !staleReads.has(operation));
  const strict = history.filter((operation) => !snapshots.has(operation));
  if (profile.isolation === "read-committed" || (profile.isolation === "repeatable-read" && !hasDrift))
    checkFresh(strict);
  if (!hasDrift) checkRivals(history, dropped);
  if (model === "strict-serializable") checkModel(history, "serializable");
  checkModel(model === "strict-serializable" ? strict : history, model);
}

/** TX-34, TX-36: the clients of such a history carry their position from one transaction to the next. */
function checkStaleRead(history: History): void {
  const checks = {
    "atomic-view": checkAtomicView,
    "monotonic-reads": checkMonotonicReads,
    "read-your-writes": checkReadYourWrites,
  };
  for (const [name, run] of Object.entries(checks)) {
    const { valid, violations } = run(history);
    ensure(valid, name, () => violations[0]?.explanation ?? "");
  }
}

export function checkModel(history: History, model: Model): void {
  const { anomalies } = checkTransactions(history, { model });
  const found = anomalies.find(({ isProscribed }) => isProscribed);
  ensure(found === undefined, found?.kind ?? "", () => found?.explanation ?? "");
}

/**
 * Checks that a read of a list shows every append that was acknowledged before its transaction began
 * (TX-24, TX-59).
 */
export function checkFresh(history: History): void {
  const appends = history
    .filter(({ outcome }) => outcome === "ok")
    .flatMap(({ complete = Number.POSITIVE_INFINITY, ops }) =>
      ops.flatMap((op) => (op[0] === "append" ? [{ key: op[1], value: op[2], complete }] : [])),
    );
  for (const { invoke, ops, outcome, process } of history) {
    if (outcome !== "ok") continue;
    for (const op of ops) {
      if (op[0] !== "r") continue;
      const shown = new Set<Value>(Array.isArray(op[2]) ? (op[2] as readonly Value[]) : []);
      const missed = appends.find(
        ({ complete, key, value }) => key === op[1] && complete < invoke && !shown.has(value),
      );
      ensure(
        missed === undefined,
        "stale",
        () => `client ${process} misses ${missed?.value}, acknowledged before, in ${JSON.stringify(op)}`,
      );
    }
  }
}
