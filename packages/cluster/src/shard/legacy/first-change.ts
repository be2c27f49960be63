/** The rows that `ignore` drops before `APPENDED_KEYS_VERSION`, for a client that knows tables. */
import type { CommitTimestamp, Version } from "@khonsu/core/isolation";
import { isSameKeyName } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { keysOfChange } from "../rows-change.ts";
import type { ShardValue } from "../values/shard-value.ts";
import { readTableChunk } from "../values/table-chunks.ts";

/** Like `changedSince`, but the first change of a value by key counts only for its own rows. */
export function firstChangedSince(
  newest: Version<ShardValue>,
  keyColumn: string,
  since: CommitTimestamp,
): (row: KeyValue | null) => boolean {
  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => true;
  const changed: ReadonlySet<KeyValue>[] = [];
  for (let at: typeof newest.older = newest; at !== undefined && at.timestamp > since; at = at.older) {
    const { older, value } = at;
    if (value === older?.value) return () => true;
    const isFirst = older?.value?.keyColumn === undefined;
    const keys = isFirst ? value && keysChangedFrom(older?.value, value) : value?.changedKeys();
    if (keys === undefined) return () => true;
    changed.push(keys);
  }
  return (row) => row !== null && changed.some((keys) => keys.has(row));
}

/** The keys of the rows in which a value differs from `older`, if only changes by key lie between them. */
function keysChangedFrom(
  older: ShardValue | undefined,
  value: ShardValue,
): ReadonlySet<KeyValue> | undefined {
  const chunks = (older === undefined ? value.chunks() : value.chunksAfter(older))?.map(readTableChunk) ?? [];
  const changes = chunks.flatMap((chunk) => (chunk?.kind === "change" ? chunk : []));
  return changes.length > 0 && changes.length === chunks.length
    ? new Set(changes.flatMap(keysOfChange))
    : undefined;
}
