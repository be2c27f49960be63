/** The names under which advisory locks cover the keys, rows and ranges of a transaction. */

import { KEY_LENGTH_MAX } from "@khonsu/core/internal";
import type { KeyValue } from "@khonsu/core/values";
import type { Footprint } from "../../ports/advisory-lock-request.ts";
import { ADVISORY_LOCK_KEYS_MAX } from "../../ports/advisory-lock-request.ts";
import type { AdvisoryLockTable } from "../../replica/locks/advisory-lock-table.ts";
import type { ClusterState } from "../cluster-state.ts";
import { onlyRowsOf, type WriteIntent } from "../write-intent.ts";

/** The keys and rows that the commit of an attempt depends on. */
export function footprintOf({ isolation, reads, writes }: ClusterState): Footprint {
  const isSerializable = isolation === "serializable";
  const buffers = new Map(writes.entries.map(({ key, intent }) => [key, onlyRowsOf(intent)]));
  const names: string[] = [];
  for (const [key, buffer] of buffers) {
    // Readers of a whole table conflict, whichever rows they write.
    if (buffer === undefined || (isSerializable && reads.get(key))) names.push(key);
    for (const row of buffer?.rows ?? []) names.push(nameOf(key, row.key));
  }
  const ranges = reads.lockable.namesToLock(buffers, isSerializable);
  const written = ranges.length === 0 ? names : [...new Set([...ranges, ...names])];
  if (!isSerializable) return { written, read: [] };
  const own = new Set(names);
  const read = [...reads.keys()].filter((key) => writes.get(key) === undefined);
  for (const { key, rows } of reads.rows.of(() => true) ?? []) {
    for (const name of rows.map((row) => nameOf(key, row))) if (!own.has(name)) read.push(name);
  }
  return { written, read };
}

/** TX-65: the lowest shard that an attempt has written, or else read. Its rivals mostly have the same. */
export function ownShardOf({ host, reads, writes }: ClusterState): number | undefined {
  const written = writes.entries.map(({ key }) => host.shards.placement.shardOf(key));
  return written.length === 0 ? reads.shards()[0] : written.reduce((a, b) => Math.min(a, b));
}

/** How many transactions hold or await a lock on a written key, or on the most contended of its rows. */
export function contentionOf({ intent, key }: WriteIntent, locks: AdvisoryLockTable): number {
  if (locks.isEmpty) return 0;
  const rows = onlyRowsOf(intent)?.rows.slice(0, ADVISORY_LOCK_KEYS_MAX) ?? [];
  return rows.reduce((most, row) => Math.max(most, locks.wanted(nameOf(key, row.key))), locks.wanted(key));
}

/** The name of a row in a lock request: a key that no transaction uses otherwise. */
function nameOf(table: string, row: KeyValue | null): string {
  const name = `${table}\u0000${row}`;
  return name.length <= KEY_LENGTH_MAX ? name : table;
}
