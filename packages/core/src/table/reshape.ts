/** Adds, renames and drops columns of a table without copying the others (TB-12). Rows keep their ids. */
import type { Data, RecordBatch, Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { batchOf } from "../arrow/concat.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import { addLoads, loadOf } from "./capacity.ts";
import { compactAll, compactChunk, type Directory } from "./compaction.ts";
import type { TableDefinition } from "./definition.ts";
import { keyColumnIndex, keysReader } from "./key-column.ts";
import { OrderedValues } from "./ordered-values.ts";
import { Chunk, Source } from "./row-chunk.ts";
import { Contents, compacting, nextNumber } from "./table-contents.ts";
import { tableLoad } from "./table-load.ts";
import { shapeOf, type TableShape } from "./table-shape.ts";

/** @param sources for each field of `schema`, its position in the old table; -1 for a new column of nulls */
export function reshape(
  old: TableShape,
  before: Contents,
  schema: Schema,
  sources: readonly number[],
  definition: TableDefinition,
): { readonly shape: TableShape; readonly contents: Contents } {
  compacting(old, before, moveRowsIntoColumns);
  const column = keyColumnIndex(schema, keyNameOf(definition.key), "");
  const model = { schema, metadata: old.metadata };
  const batches = new Map<readonly Data[], RecordBatch>();
  const batchFor = (columns: readonly Data[]): RecordBatch => {
    const rows = columns[0]!.length;
    const kept = () => sources.map((at, i) => columns[at] ?? nullColumn(schema.fields[i]!.type, rows));
    if (!batches.has(columns)) batches.set(columns, withTypesOfColumns(model, kept()));
    return batches.get(columns)!;
  };
  const chunks = before.chunks.map((chunk) => {
    if (chunk === undefined || chunk.rows === 0) return undefined;
    const batch = batchFor(chunk.freeze());
    const base = {
      ...chunk.base,
      start: chunk.first,
      source: chunk.batch ? chunk.base.source : new Source(0),
    };
    return Chunk.over(batch, keysReader(batch.data.children, column), base);
  });
  const all = [...batches.values()];
  const empty = withTypesOfColumns(
    model,
    schema.fields.map(({ type }) => nullColumn(type, 0)),
  );
  const load = tableLoad(schema, all.map((batch) => loadOf(batch)).reduce(addLoads, loadOf(empty)));
  const shape = { ...shapeOf(model, column, old, OrderedValues.of(all, schema)), definition };
  return {
    shape,
    contents: new Contents(chunks, nextNumber(), before.places, before.numRows, nextNumber(), load),
  };
}

function moveRowsIntoColumns(shape: TableShape, directory: Directory): void {
  if (shape.hasDictionaries) compactAll(shape, directory);
  for (let number = 0; number < directory.length; number++) {
    if (directory[number]?.besideCount) compactChunk(shape, directory, number);
  }
}

/** The columns of a compacted table may have other index types than its schema. */
function withTypesOfColumns(model: Pick<RecordBatch, "schema" | "metadata">, columns: Data[]): RecordBatch {
  const batch = batchOfColumns(model.schema, columns);
  return model.metadata.size === 0 ? batch : batchOf(model, batch.schema, batch.data.children);
}
