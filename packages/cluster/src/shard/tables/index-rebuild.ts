/**
 * Builds the indexes of declared tables that arrived as chunks, in a checkpoint or a key migration (TB-11).
 * Otherwise the first read or commit would build them in one step.
 */
import type { Version } from "@khonsu/core/isolation";
import type { Steps } from "@khonsu/core/tables";
import type { Rows } from "@khonsu/core/values";
import type { ShardValue } from "../values/shard-value.ts";
import type { Versions } from "../versions.ts";
import { LARGE_BYTES } from "./precomputed.ts";

function isLargeTable(value: ShardValue | undefined): boolean {
  return value?.definition !== undefined && value.byteLength >= LARGE_BYTES;
}

export function* rebuildingIndexes(versions: Versions): Steps<void> {
  for (const key of versions.takeArrivedTables()) {
    const newest = versions.newest(key);
    if (!isLargeTable(newest?.value)) continue;
    // Certification reads the retained versions too. Each inherits the indexes of the one before it.
    const values: ShardValue[] = [];
    for (let at = newest; at !== undefined; at = previousOf(at)) values.push(at.value!);
    try {
      for (const value of values.reverse()) {
        yield* ((yield* value.decoding()) as Rows).verifying(key);
        yield;
      }
    } catch {
      // The first use of a damaged table reports the error, and the other keys stay available until then.
    }
  }
}

/** The previous version, if this one only adds chunks to it and an earlier pass has not built it. */
function previousOf({ older, value }: Version<ShardValue>): Version<ShardValue> | undefined {
  const isNeeded = older?.value?.definition !== undefined && !older.value.isDecoded;
  return isNeeded && value!.bytesAfter(older.value!) !== undefined ? older : undefined;
}
