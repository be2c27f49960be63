/**
 * Converts batches to plain values, so that written and read data compare by rows, however they are split
 * into chunks.
 */
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";

/** The rows of `chunks`, each an array of plain values in column order. */
export function rowsOf(chunks: readonly RecordBatch[]): unknown[][] {
  const { rows, columns } = columnsOf(chunks);
  return Array.from({ length: rows }, (_, row) => columns.map((column) => column[row]));
}

/** The same values by column, which are quicker to gather and to compare if there are many rows. */
export function columnsOf(chunks: readonly RecordBatch[]): { rows: number; columns: unknown[][] } {
  const columns: unknown[][] = [];
  let rows = 0;
  for (const chunk of chunks) {
    rows += chunk.numRows;
    for (let index = 0; index < chunk.numCols; index++) {
      const column = chunk.getChildAt(index)!;
      const values = columns[index] ?? [];
      for (let row = 0; row < chunk.numRows; row++) values.push(plain(column.get(row)));
      columns[index] = values;
    }
  }
  return { rows, columns };
}

/** The names, types, nullability and metadata of a schema as text. */
export function describeSchema(schema: Schema): string {
  const fields = schema.fields.map(
    (field) => `${field} ${field.nullable} ${JSON.stringify([...field.metadata])}`,
  );
  return [...fields, JSON.stringify([...schema.metadata])].join("; ");
}

function plain(value: unknown): unknown {
  if (value === null || typeof value !== "object") return value;
  if (value instanceof Date) return value.getTime();
  if (ArrayBuffer.isView(value)) return [...(value as Uint8Array)];
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, plain);
  return Object.entries(value).map(([name, member]) => [name, plain(member)]);
}
