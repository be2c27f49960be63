/** Converts the rows that the engine returns to the types of a table. */

import { type Data, DataType, Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { batchOfColumns } from "@khonsu/core/tables";
import { FileError } from "@khonsu/files";
import { fitRows } from "@khonsu/files/internal/values";
import { SqlError } from "../sql-error.ts";
import { quotedName } from "../values/quote.ts";

/** The columns at these positions. @param names replace those of the engine */
export function columnsAt(
  { schema, data }: RecordBatch,
  positions: readonly number[],
  names: readonly string[] = positions.map((i) => schema.fields[i]!.name),
): RecordBatch {
  const fields = positions.map((i, at) => schema.fields[i]!.clone({ name: names[at]!, nullable: true }));
  return batchFromColumns(
    fields,
    positions.map((i) => data.children[i]!),
    data.length,
  );
}

/** The first columns from a position on, as rows of `schema`. */
export function fittedFrom(rows: RecordBatch, start: number, schema: Schema): RecordBatch {
  const columns = rows.data.children.slice(start, start + schema.fields.length);
  const fits = ({ type, nullable }: Field, i: number) =>
    columns[i]?.type === type && (nullable || columns[i]!.nullCount === 0);
  if (columns.length > 0 && schema.fields.every(fits)) return batchOfColumns(schema, columns);
  const names = schema.fields.map(({ name }) => name);
  return fitted(
    columnsAt(
      rows,
      names.map((_, i) => start + i),
      names,
    ),
    schema,
  );
}

export function batchFromColumns(
  fields: readonly Field[],
  children: RecordBatch["data"]["children"],
  length: number,
  metadata?: Map<string, string>,
): RecordBatch {
  return uncheckedBatch(new Schema([...fields], metadata), children, length);
}

/** A batch of columns whose names do not matter. */
export function batchFromTyped(columns: readonly Data[]): RecordBatch {
  return batchOfColumns(new Schema(columns.map(({ type }, i) => new Field(`c${i}`, type, true))), columns);
}

function hasUnion(type: DataType): boolean {
  return DataType.isUnion(type) || (type.children ?? []).some((child) => hasUnion(child.type));
}

/** The rows in the types that the table has. */
export function fitted(rows: RecordBatch, schema: Schema): RecordBatch {
  const union = rows.schema.fields.find(({ name, type }) => {
    const stored = schema.fields.find((field) => field.name === name)?.type;
    return stored !== undefined && hasUnion(stored) && !hasUnion(type);
  });
  if (union !== undefined)
    throw new SqlError(
      "KHONSU_SQL_UNSUPPORTED",
      `SQL cannot write the union column ${quotedName(union.name)}`,
    );
  try {
    return fitRows(rows, schema, { isPartial: true });
  } catch (error) {
    if (error instanceof FileError) throw new SqlError("KHONSU_SQL_INVALID", error.message, { cause: error });
    throw error;
  }
}
