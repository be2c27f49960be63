/** Tells the operator what a copy without a majority lacks, and which commits it has only in part (TX-48). */
import { UNITS_PER_MILLISECOND, UNKNOWN_AGE_MS, UNKNOWN_AGE_TEXT } from "@khonsu/cluster/time-format";
import { tableOfKey } from "@khonsu/core/tables";
import type { RescueReport } from "../store-client.ts";

export function ageText(ageMs: number): string {
  return ageMs >= UNKNOWN_AGE_MS ? UNKNOWN_AGE_TEXT : `as of ${(ageMs / 1000).toFixed(1)} s ago`;
}

/** @param began when the copy began, in milliseconds since 1970. The age refers to that moment. */
export function missingText(ageMs: number, began: number): string {
  const after = ageMs >= UNKNOWN_AGE_MS ? "" : ` after ${new Date(began - ageMs).toISOString()}`;
  return `${ageText(ageMs)}: commits${after} may be missing`;
}

/** @param reports one for each transaction of the copy, at least one */
export function rescueLines(reports: readonly RescueReport[], began: number): string[] {
  const findings = [...new Set(reports.flatMap(findingsOf))];
  return [
    "no state that all shards share can be read, so this is the newest state of each",
    ...reports[0]!.shards.map(({ ageMs, hasMajority, shard }) =>
      hasMajority ? `shard ${shard} is current` : `shard ${shard} is ${missingText(ageMs, began)}`,
    ),
    ...findings,
    findings.length === 0 ? "no commit is partially included" : "no other commit is partially included",
  ];
}

function findingsOf({ doubtful, migrated, partial, unchecked }: RescueReport): string[] {
  return [
    ...migrated.map(({ owner, shard, upTo }) => {
      if (shard === undefined)
        return `MISSING: keys that have moved to shard ${owner} are in no reachable replica`;
      const time = upTo === undefined ? "their handover" : timeOf(upTo);
      return `MIGRATING: keys that move to shard ${owner} are read from a copy in shard ${shard}. Their commits after ${time} may be missing or partial. If a node was still starting, repeat the command`;
    }),
    ...partial.map(({ keys, missingIn, presentIn, timestamp }) => {
      const wrote = keys.size === 0 ? "" : `. Keys with its timestamp: ${quoted(keys)}`;
      return `PARTIAL: the commit at ${timeOf(timestamp)} is in ${shardList(presentIn)}, but not in ${shardList(missingIn)}${wrote}`;
    }),
    ...doubtful.map(
      ({ keys, shard, timestamp }) =>
        `IN DOUBT: the writes to ${quoted(keys)} that shard ${shard} prepared at ${timeOf(timestamp)} are left out, but other shards may have committed their part`,
    ),
    ...unchecked.map(
      ({ after, other, shard, upTo }) =>
        `UNCHECKED: shard ${other} may have commits from ${timeOf(after)} to ${timeOf(upTo)} whose part in shard ${shard} is missing`,
    ),
  ];
}

export function shardList(shards: Iterable<number>): string {
  const all = [...shards];
  return `${all.length === 1 ? "shard" : "shards"} ${all.join(", ")}`;
}

function quoted(keys: Iterable<string>): string {
  return Array.from(new Set(Array.from(keys, tableOfKey)), (key) => JSON.stringify(key)).join(", ");
}

function timeOf(timestamp: number): string {
  return new Date(timestamp / UNITS_PER_MILLISECOND).toISOString();
}
