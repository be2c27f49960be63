/**
 * Estimates the memory that a replica of the target shard needs for the keys of a migration (SH-24). The
 * constants are rounded up from measurements.
 */
import type { Runtime } from "@khonsu/core";
import { decodeDefinition } from "@khonsu/core/tables";
import { rowCount } from "@khonsu/core/values";
import { ENTRY_BYTES, type MemoryEstimate } from "../replica/memory-estimate.ts";
import { earlierCommitsOf } from "../shard/values/table-version.ts";
import type { Versions } from "../shard/versions.ts";
import { pause } from "../time/pause.ts";
import { KEYS_PER_SLICE } from "./digest.ts";

/** The objects of a version, of each further chunk, and of a table that is not decoded yet. */
const [VERSION_BYTES, CHUNK_BYTES, TABLE_BYTES] = [500, 220, 800];
/** The encoded schema of a column. */
const COLUMN_BYTES = 300;
/** An entry of a finished index. */
const INDEXED_ROW_BYTES = 16;

export async function estimateCopy(
  versions: Versions,
  isWanted: (key: string) => boolean,
  runtime: Runtime,
): Promise<MemoryEstimate> {
  let [keys, heapBytes, bufferBytes, buildBytes, allOld, wantedOld] = [0, 0, 0, 0, 0, 0];
  for (const key of versions.allKeys()) {
    if (++keys % KEYS_PER_SLICE === 0) await pause(runtime, 0);
    const newest = versions.newest(key);
    if (newest === undefined) continue;
    let old = earlierCommitsOf(newest);
    for (let at = newest.older; at !== undefined; at = at.older) old += 1 + earlierCommitsOf(at);
    allOld += old;
    if (!isWanted(key)) continue;
    wantedOld += old;
    heapBytes += stringBytes(key) + (1 + old) * VERSION_BYTES;
    if (newest.value === undefined) continue;
    const { byteLength, definition, isTable, table } = newest.value;
    heapBytes += isTable ? TABLE_BYTES : (newest.value.chunkCount - 1) * CHUNK_BYTES;
    bufferBytes += byteLength;
    if (table === undefined) continue;
    const indexes = 1 + (definition === undefined ? 0 : decodeDefinition(definition).indexes.length);
    bufferBytes += table.schema.fields.length * COLUMN_BYTES + rowCount(table) * indexes * INDEXED_ROW_BYTES;
    // SH-22: the target decodes and sorts one table at a time.
    buildBytes = Math.max(buildBytes, byteLength + rowCount(table) * ENTRY_BYTES);
  }
  // Only the whole shard knows the size of its old versions.
  const oldBytes = Math.ceil((versions.supersededBytes * wantedOld) / Math.max(1, allOld));
  return { heapBytes, bufferBytes: Math.ceil(bufferBytes + buildBytes) + oldBytes };
}

/** V8 stores Latin-1 with one byte for each character. */
function stringBytes(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}
