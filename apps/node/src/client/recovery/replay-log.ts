/** Applies the stored Paxos log of a group without the other replicas. */
import { setTimeout as pause } from "node:timers/promises";
import type { LogApplication, ReplicaStart } from "@khonsu/cluster";
import { systemRuntime } from "@khonsu/core";
import type { Recovered } from "@khonsu/paxos";
import { compareBallots, ZERO_BALLOT } from "@khonsu/paxos/internal";
import { CommandError } from "../../failure.ts";
import { resolveConfig } from "../../node/config/load.ts";
import { limitsOf } from "../../node/config/parts.ts";
import { PaxosGroups, type PaxosGroupsOptions } from "../../node/consensus/paxos-groups.ts";

const POLL_MS = 5;
/** A replica that applies nothing for this many polls lacks entries that only another node could send. */
const IDLE_POLLS_MAX = 2000;

/** The groups in `directory`. Opening them modifies it, so it must be a copy. */
export function groupsIn(
  directory: string,
  reports: Required<Pick<PaxosGroupsOptions, "onCut" | "onDamaged">>,
): PaxosGroups {
  const bootstrap = [{ node: 1, address: "127.0.0.1:0" }];
  const defaults = resolveConfig({ node: 1, cluster: "stopped", data: directory, bootstrap });
  return new PaxosGroups({
    directory,
    runtime: systemRuntime,
    limits: limitsOf(defaults),
    tickMs: defaults.timing.tickMs,
    onRecovered: withAcceptedEntries,
    send: () => {},
    onSync: () => {},
    ...reports,
    onFenced: () => {},
  });
}

export async function replayLog(
  groups: PaxosGroups,
  group: number,
  application: LogApplication,
  how: ReplicaStart,
): Promise<void> {
  await groups.open(group, application, how);
  try {
    for (let [last, idle] = [-1, 0]; ; idle++) {
      const { applied, fencedBecause, lag } = groups.report(group)!;
      if (fencedBecause !== null) throw new CommandError(fencedBecause);
      if (lag === 0) return;
      if (applied > last) [last, idle] = [applied, 0];
      if (idle > IDLE_POLLS_MAX) throw new CommandError(`its log cannot be applied after entry ${applied}`);
      await pause(POLL_MS);
    }
  } finally {
    await groups.closeGroup(group);
  }
}

/**
 * Treats the entries that the replica has accepted as decided. A replica records a decision up to a few
 * seconds late, so after a crash its last acknowledged commits are among them. An entry of an older ballot
 * than the one before it is left over from a former leader, and ends the log.
 */
export function withAcceptedEntries(recovered: Recovered): Recovered {
  let decided = recovered.decided;
  let newest = ZERO_BALLOT;
  for (const { ballot, entry, slot } of recovered.entries) {
    const isOlder = compareBallots(ballot, newest) < 0;
    if (!isOlder) newest = ballot;
    if (slot <= decided) continue;
    const isLearned = compareBallots(ballot, ZERO_BALLOT) === 0;
    if (slot !== decided + 1 || entry === undefined || (isOlder && !isLearned)) break;
    decided = slot;
  }
  return decided === recovered.decided ? recovered : { ...recovered, decided, chain: 0 };
}
