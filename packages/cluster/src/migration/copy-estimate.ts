/**
 * Estimates the memory that a replica of the target shard needs for the keys of a migration (SH-24). The
 * constants are rounded up from measurements.
 */
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY, type Version } from "@khonsu/core/isolation";
import { decodeDefinition } from "@khonsu/core/tables";
import type { MemoryEstimate } from "../ports/messages.ts";
import { ENTRY_BYTES } from "../replica/memory-estimate.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { commitAt } from "../shard/values/table-version.ts";
import type { Versions } from "../shard/versions.ts";
import { inSlices } from "../time/slices.ts";
import { rowCount } from "../values/stored-value.ts";

/** The objects of a version, of each further chunk, and of a table that is not decoded yet. */
const [VERSION_BYTES, CHUNK_BYTES, TABLE_BYTES] = [500, 220, 800];
/** The encoded schema of a column. */
const COLUMN_BYTES = 300;
/** An entry of a finished index: 19 if it is unique, and otherwise 12. */
const INDEXED_ROW_BYTES = 20;

export async function estimateCopy(
  versions: Versions,
  isWanted: (key: string) => boolean,
  runtime: Runtime,
): Promise<MemoryEstimate> {
  let [heapBytes, bufferBytes, buildBytes] = [0, 0, 0];
  function* steps() {
    for (const [key, bytes] of versions.supersededSizes()) {
      yield;
      if (!isWanted(key)) continue;
      heapBytes += VERSION_BYTES;
      bufferBytes += bytes;
    }
    for (const key of versions.allKeys()) {
      yield;
      const newest = isWanted(key) ? versions.newest(key) : undefined;
      if (newest === undefined) continue;
      heapBytes += stringBytes(key) + VERSION_BYTES;
      const largest = largestOf(newest);
      bufferBytes += largest?.byteLength ?? 0;
      if (newest.value === undefined) continue;
      const { definition, isTable } = newest.value;
      const { byteLength, table = newest.value.table } = largest!;
      heapBytes += isTable ? TABLE_BYTES : (newest.value.chunkCount - 1) * CHUNK_BYTES;
      if (!isTable || table === undefined) continue;
      const indexes = 1 + (definition === undefined ? 0 : decodeDefinition(definition).indexes.length);
      bufferBytes +=
        table.schema.fields.length * COLUMN_BYTES + rowCount(table) * indexes * INDEXED_ROW_BYTES;
      // SH-22: the target decodes and sorts one table at a time.
      buildBytes = Math.max(buildBytes, byteLength + rowCount(table) * ENTRY_BYTES);
    }
  }
  await inSlices(runtime, steps());
  return { heapBytes, bufferBytes: Math.ceil(bufferBytes + buildBytes) };
}

/** Deleted rows are copied too until they are purged, even if their table is gone. */
function largestOf(newest: Version<ShardValue>): ShardValue | undefined {
  let largest = newest.value;
  for (let at: Version<ShardValue> | undefined = newest; at !== undefined; at = at.older) {
    const first = commitAt(at, BEFORE_ANY).value;
    if (first?.isTable === true && first.byteLength > (largest?.byteLength ?? 0)) largest = first;
  }
  return largest;
}

/** V8 stores Latin-1 with one byte for each character. */
function stringBytes(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}
