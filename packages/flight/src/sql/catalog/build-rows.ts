/** Builds the small tables that describe a database, from plain values. */

import { type Data, type DataType, Field, Schema, vectorFromArray } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import type { Rows } from "../../flight-source.ts";

export function required(name: string, type: DataType): Field {
  return new Field(name, type, false);
}

export function optional(name: string, type: DataType): Field {
  return new Field(name, type, true);
}

export function schemaOf(...fields: readonly Field[]): Schema {
  return new Schema([...fields]);
}

/** @param rows each has a value for each column, in order; null for none */
export function rowsFrom(schema: Schema, rows: readonly (readonly unknown[])[]): Rows {
  const columns = schema.fields.map(({ type }, i) =>
    dataOf(
      rows.map((row) => row[i] ?? null),
      type,
    ),
  );
  return rowsOfColumns(schema, rows.length, columns);
}

export function rowsOfColumns(schema: Schema, length: number, children: readonly Data[]): Rows {
  if (length === 0) return { schema, batches: [] };
  return { schema, batches: [uncheckedBatch(schema, children, length)] };
}

/** At least one value. */
export function dataOf(values: readonly unknown[], type: DataType): Data {
  return vectorFromArray(values, type).data[0]!;
}
