/** Checks the text that is written to the UUID and JSON columns of a table. */

import type { Data, Field, RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { KhonsuError } from "@khonsu/core/errors";
import { canonicalUuid, holdsText, isJson, textTypeOf, uncheckedBatch } from "@khonsu/core/internal";
import { toRecordBatch } from "@khonsu/core/values";
import { printable } from "../printable.ts";
import type { LocationOf } from "../text/row-lines.ts";
import { buildColumn } from "./build-column.ts";
import { columnReaders } from "./rows.ts";

/**
 * The rows with their UUIDs in the stored form, so that equal UUIDs are equal keys.
 *
 * @param table the columns of the table, which match those of the rows by name; undefined if there is none
 * @throws KhonsuError `KHONSU_INVALID_BATCH` for text that is no UUID or no JSON
 * @internal
 */
export function withCheckedText(
  given: RecordBatch,
  table: Schema | undefined,
  locationOf?: LocationOf,
): RecordBatch {
  const types = given.schema.fields.map((field) => {
    const stored = table?.fields.find(({ name }) => name === field.name);
    return stored !== undefined && holdsText(field) ? textTypeOf(stored) : undefined;
  });
  if (types.every((type) => type === undefined)) return given;
  const rows = toRecordBatch(given);
  const readers = columnReaders(rows);
  const children = rows.schema.fields.map((field, i): Data => {
    const type = types[i];
    if (type === undefined) return rows.data.children[i]!;
    const texts = Array.from({ length: rows.numRows }, (_, row) => {
      const text = readers[i]!(row) as string | null;
      if (text === null) return null;
      const stored = type === "UUID" ? canonicalUuid(text) : isJson(text) ? text : undefined;
      if (stored === undefined) throw invalidText(text, type, field, locationOf?.(row));
      return stored;
    });
    return type === "UUID" ? buildColumn(field, texts) : rows.data.children[i]!;
  });
  return uncheckedBatch(rows.schema, children, rows.numRows);
}

/** Like `withCheckedText`, for a stream. @internal */
export async function* checkingText(
  batches: AsyncIterable<RecordBatch>,
  table: Schema | undefined,
): AsyncGenerator<RecordBatch, void, undefined> {
  for await (const batch of batches) yield withCheckedText(batch, table);
}

function invalidText(text: string, type: string, { name }: Field, location: string | undefined): KhonsuError {
  const start = location === undefined ? "Column" : `Cannot add ${location}: column`;
  const message = `${start} ${JSON.stringify(name)}: ${JSON.stringify(text.slice(0, 60))} is not valid ${type}`;
  return new KhonsuError("KHONSU_INVALID_BATCH", printable(message));
}
