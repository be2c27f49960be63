/** The limit of a `varchar(n)`, which the engine's type for text does not have (SQ-27). */
import { type Field, type RecordBatch, Vector } from "@khonsu/core/apache-arrow";
import { SqlError } from "../sql-error.ts";

/** Field metadata with the number of characters that a text may have. In a list it applies to each item. */
const LENGTH = "khonsu:length";

export function lengthOf({ metadata }: Field): number | undefined {
  const length = Number(metadata.get(LENGTH));
  return Number.isSafeInteger(length) ? length : undefined;
}

/** @param length undefined removes the limit */
export function withLength(field: Field, length: number | undefined): Field {
  const metadata = new Map(field.metadata);
  if (length === undefined) metadata.delete(LENGTH);
  else metadata.set(LENGTH, String(length));
  return field.clone({ metadata });
}

/** As in PostgreSQL, a character is a code point. */
export function isLonger(text: string, length: number): boolean {
  return text.length > length && (text.length > 2 * length || Array.from(text).length > length);
}

/**
 * @param rows their fields must have the metadata of the table's columns
 * @throws SqlError `KHONSU_SQL_INVALID`
 */
export function checkLengths(rows: RecordBatch): void {
  for (const [i, field] of rows.schema.fields.entries()) {
    const length = lengthOf(field);
    if (length === undefined) continue;
    const check = (value: unknown): void => {
      if (typeof value === "string") {
        if (isLonger(value, length)) throw tooLong(field, length);
      } else if (Symbol.iterator in Object(value)) for (const item of value as Iterable<unknown>) check(item);
    };
    check(new Vector([rows.data.children[i]!]));
  }
}

function tooLong({ name }: Field, length: number): SqlError {
  return new SqlError(
    "KHONSU_SQL_INVALID",
    `A value is too long for the column ${JSON.stringify(name)}, which is varchar(${length}). Cut it with left(value, ${length}), or give the column the type text.`,
  );
}
