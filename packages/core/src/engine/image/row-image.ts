/**
 * The rows of a table as an image: the blocks of memory that they consist of, and a description of these. A
 * reader fills the blocks, and has the rows without a copy. `index-image.ts` does the same for indexes.
 */
import type { Schema } from "apache-arrow";
import { batchOfColumns } from "../../arrow/batch-of-columns.ts";
import { OrderedValues } from "../../table/ordered-values.ts";
import { RowStore } from "../rows/row-store.ts";
import { blocksOfChunks, chunksOfBlocks } from "./chunk-blocks.ts";
import { decodeColumn, encodeColumn } from "./column-block.ts";
import type { ImageBlock, LoadedBlock } from "./image-block.ts";

/** What the rows have besides their schema and their blocks. JSON can hold it. */
export interface RowsDescription {
  readonly nextRowId: number;
  /** The numbers of the chunks that have rows, ascending. */
  readonly chunks: readonly number[];
  /** The metadata of the batches that reads return. */
  readonly metadata: readonly (readonly [string, string])[];
}

export interface RowImage {
  readonly description: RowsDescription;
  /** The blocks of the ordered dictionaries, if there are any, and then the blocks of the chunks. */
  readonly blocks: readonly ImageBlock[];
}

export function imageOfRows(rows: RowStore): RowImage {
  const chunks = rows.chunkNumbers();
  return {
    description: { nextRowId: rows.nextRowId, chunks, metadata: [...rows.metadata] },
    blocks: blocksOfOrder(rows).concat(blocksOfChunks(rows, chunks)),
  };
}

/** A column without rows for each field. The chunks have only the values that they use, in any order. */
function blocksOfOrder({ ordered, types }: RowStore): ImageBlock[] {
  return (ordered?.carrier.data.children ?? []).map((column, i) => ({
    version: {},
    hold: () => () => encodeColumn(types[i]!.type, column, "used"),
  }));
}

/** The inverse of `imageOfRows`. */
export function rowsOfImage(
  schema: Schema,
  { nextRowId, chunks, metadata }: RowsDescription,
  blocks: readonly LoadedBlock[],
): RowStore {
  const rows = new RowStore({ schema, metadata: new Map(metadata) });
  const order = rows.ordered === undefined ? [] : rows.types;
  if (order.length > 0) {
    const columns = order.map(({ type }, i) => decodeColumn(type, blocks[i]!.bytes));
    rows.ordered = OrderedValues.ofCarrier(batchOfColumns(rows.schema, columns));
  }
  for (const [i, chunk] of chunksOfBlocks(rows, blocks.slice(order.length)).entries())
    rows.replaceChunk(chunks[i]!, chunk);
  rows.nextRowId = nextRowId;
  return rows;
}
