/**
 * Decodes and indexes the tables that arrived as chunks, in a checkpoint or a key migration (TB-11).
 * Otherwise the first read or commit would do that in one step.
 */
import type { Version } from "@khonsu/core/isolation";
import type { Steps } from "@khonsu/core/tables";
import type { Rows } from "../../values/rows.ts";
import type { ShardValue } from "../values/shard-value.ts";
import type { Versions } from "../versions.ts";
import { LARGE_BYTES } from "./precomputed.ts";

/**
 * The steps concern the versions at the time of the call. Later ones may still lack some of their chunks.
 *
 * @param isWanted is asked after each step
 */
export function rebuildingIndexes(versions: Versions, isWanted = (): boolean => true): Steps<void> {
  const steps = rebuilding(versions.takeArrivedTables().map((key) => versions.newest(key)));
  return (function* () {
    while (steps.next().done !== true && isWanted()) yield;
  })();
}

function* rebuilding(arrived: readonly (Version<ShardValue> | undefined)[]): Steps<void> {
  for (const newest of arrived) {
    if (newest?.value?.isTable !== true) continue;
    // Certification reads the retained versions too. Each inherits the indexes of the one before it.
    const values: ShardValue[] = [];
    for (let at: Version<ShardValue> | undefined = newest; at !== undefined; at = previousOf(at))
      values.push(at.value!);
    if (values.every(({ byteLength }) => byteLength < LARGE_BYTES)) continue;
    try {
      for (const value of values.reverse()) {
        yield* loading(value, newest.key);
        yield;
      }
    } catch {
      // The first use of a damaged table reports the error, and the other keys stay available until then.
    }
  }
}

/** Decodes a table, and builds its indexes if it is declared. */
export function* loading(value: ShardValue, key: string): Steps<void> {
  const rows = yield* value.decoding();
  if (value.definition !== undefined) yield* (rows as Rows).verifying(key);
}

/** The previous version, if this one only adds chunks to it and an earlier pass has not built it. */
function previousOf({ older, value }: Version<ShardValue>): Version<ShardValue> | undefined {
  const isNeeded = older?.value?.isTable === true && !older.value.isDecoded;
  return isNeeded && value!.bytesAfter(older.value!) !== undefined ? older : undefined;
}
