/** What a replica tells a rescue about the commits that it shares with other shards (TX-47, TX-48). */
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import type { HeldKeys, KnownOutcome, RescueFacts, RescueRequest, SharedWith } from "../ports/messages.ts";
import { migrationOf } from "../shard/shard-migration.ts";
import type { ShardLog } from "./shard-log.ts";

/** @param cut the timestamps at which the shards are read; empty until they are chosen */
export function rescueFacts(
  log: ShardLog,
  { epochMin, ids }: RescueRequest,
  cut: readonly CommitTimestamp[],
  hasMajority: boolean,
): RescueFacts {
  const { machine } = log;
  const prepared = Array.from(machine.allPrepared(), ({ id, installs, participants, timestamp }) => ({
    id,
    timestamp,
    participants,
    keys: installs.map(({ key }) => key),
  }));
  const outcomes = ids.flatMap((id): KnownOutcome[] => {
    const status = machine.statusOf(id);
    if (status.kind === "committed") return [{ id, kind: "committed", timestamp: status.value.timestamp }];
    if (status.kind !== "aborted" && status.kind !== "expired") return [];
    return [{ id, kind: status.kind, timestamp: 0 as CommitTimestamp }];
  });
  const facts = { clock: machine.clock, hasMajority, prepared, outcomes, shared: sharedAbove(log, cut) };
  // Clients that do not ask for the field would refuse it.
  return epochMin === undefined ? facts : { ...facts, held: heldKeys(log) };
}

function heldKeys({ machine: { migration, versions } }: ShardLog): HeldKeys {
  const { given, incoming } = migration.state;
  const incomingUpTo = incoming?.upTo ?? BEFORE_ANY;
  const isReadable = incoming !== undefined && incomingUpTo > 0 && incomingUpTo >= versions.gcThreshold;
  const number = isReadable ? migrationOf(incoming).number : 0;
  return { epoch: migration.epoch, given, incoming: number, incomingUpTo };
}

function sharedAbove(log: ShardLog, cut: readonly CommitTimestamp[]): SharedWith[] {
  const upTo = cut[log.shard];
  if (upTo === undefined) return [];
  return cut.flatMap((readAt, shard) => {
    if (readAt >= upTo) return [];
    const { commits, knownFrom } = log.shared.with(shard);
    return {
      shard,
      // SH-14: it is unknown which shards share the commits that a key migration has brought.
      knownFrom: Math.max(knownFrom, log.takenUpTo ?? 0) as CommitTimestamp,
      commits: commits.filter((timestamp) => timestamp > readAt && timestamp <= upTo),
    };
  });
}
