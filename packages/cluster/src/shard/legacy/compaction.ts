/**
 * Before `HELD_ROWS_VERSION`, a replica keeps all chunks of a table, and now and then replaces them with
 * `table` chunks. A key migration counts chunks, so all replicas must do that at the same commits, with the
 * same number of parts.
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { encodeBatches, gatherRows, withUsedValues } from "@khonsu/core/values";
import { WIDENING_VERSION } from "../feature-versions.ts";
import { partsBySize, type TablePart } from "../tables/table-parts.ts";
import type { ChunkList } from "../values/chunk-list.ts";
import { readTableChunk } from "../values/table-chunks.ts";

/**
 * A table's changes are compacted into a whole table once they reach this many bytes, this many per row, and
 * from `WIDENING_VERSION` on the size of the table. The amortized cost per change is then small, and the
 * chunks take at most about twice the space of the table.
 */
const CHANGES_BYTES_MIN = 2 ** 16;
const CHANGES_BYTES_A_ROW = 64;
/** The number of rows in a part before `WIDENING_VERSION`. */
const RELEASED_PART_ROWS = 4096;

/** The logical sizes of chunks, equal on every replica. */
interface Sizes {
  /** Of the changes that follow the table's columns. */
  readonly changes: number;
  /** Of the other chunks. */
  readonly columns: number;
}

const sizesOfList = new WeakMap<ChunkList, Sizes>();

export function isCompactionDue(chunks: ChunkList, rowCount: () => number, version: number): boolean {
  const { changes, columns } = sizesOf(chunks);
  return (
    changes >= CHANGES_BYTES_MIN &&
    changes >= CHANGES_BYTES_A_ROW * rowCount() &&
    (version < WIDENING_VERSION || changes >= columns)
  );
}

function sizesOf(chunks: ChunkList): Sizes {
  let [changes, columns] = [0, 0];
  let at: ChunkList | undefined = chunks;
  for (; at !== undefined && !sizesOfList.has(at); at = at.before) {
    const bytes = at.last!;
    const chunk = readTableChunk(bytes);
    if (chunk === undefined) columns += bytes.length;
    else if (chunk.kind === "table") columns += chunk.size;
    else changes += (chunk.kind === "definition" ? undefined : chunk.origin?.size) ?? bytes.length;
  }
  const known = at && sizesOfList.get(at);
  const sizes = { changes: changes + (known?.changes ?? 0), columns: columns + (known?.columns ?? 0) };
  sizesOfList.set(chunks, sizes);
  return sizes;
}

/** @param carrier has dictionary values that the parts keep although no row uses them */
export function compactedParts(
  table: RecordBatch,
  version: number,
  carrier: RecordBatch | undefined,
): TablePart[] {
  if (version >= WIDENING_VERSION) return partsBySize(table, true);
  const { numRows } = table;
  const rows = carrier === undefined || numRows === 0 ? table : withValuesOf(carrier, table);
  const parts: TablePart[] = [];
  for (let at = 0; at === 0 || at < numRows; at += RELEASED_PART_ROWS) {
    parts.push({ rows: encodeBatches([rows.slice(at, at + RELEASED_PART_ROWS)]), size: 0 });
  }
  return parts;
}

function withValuesOf(carrier: RecordBatch, table: RecordBatch): RecordBatch {
  const used = withUsedValues(table, { keepsOrdered: false });
  return gatherRows(used, [carrier, used], [{ source: 1, start: 0, length: used.numRows }]);
}

/** The chunks that a commit has added, if it has compacted those with this hash first. */
export function chunksAfterCompaction(
  chunks: readonly Uint8Array[],
  hash: number,
): readonly Uint8Array[] | undefined {
  const compacted = chunks.findIndex((bytes) => {
    const chunk = readTableChunk(bytes);
    return chunk?.kind !== "table" || chunk.hash !== hash;
  });
  return compacted > 0 ? chunks.slice(compacted) : undefined;
}
