/** Matches the columns of a row type with those of a table, by name (TB-3). */

import type { Field, Schema } from "apache-arrow";
import { sameSchema } from "../arrow/same-schema.ts";
import { positionsByName } from "../arrow/schema.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { haveSameValues } from "../row-codec/recode.ts";
import { formatOf, type RowFormat } from "../row-codec/row-format.ts";
import type { StoredRow } from "../row-codec/stored-rows.ts";
import { type ColumnType, fromStored } from "./column-types.ts";

export class RowBinding {
  /** The schema of the table. */
  readonly schema: Schema;
  /** Reads the rows of the table, with all its columns. */
  readonly format: RowFormat;
  /** Whether the table has every column of the row type. */
  readonly isComplete: boolean;
  readonly #own: RowFormat;
  readonly #types: readonly (ColumnType | undefined)[];
  /** Whether the rows that `format` reads are those of the row type already. */
  readonly #isDirect: boolean;
  /** The columns that the table allows to be null and the row type does not. */
  readonly #required: readonly string[];
  readonly #isPresent: readonly boolean[];

  /**
   * @param own the format of the row type
   * @param types the conversions of its columns
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if a column has an incompatible type, or a required one is
   * absent
   */
  constructor(own: RowFormat, types: readonly (ColumnType | undefined)[], schema: Schema) {
    const { fields } = own.schema;
    const positions = positionsByName(schema.fields);
    const theirs = fields.map(({ name }) => schema.fields[positions.get(name) ?? -1]);
    for (const [i, field] of fields.entries()) checkColumn(field, theirs[i]);
    const isSame = schema === own.schema || sameSchema(schema, own.schema);
    this.schema = schema;
    this.format = isSame ? own : formatOf(schema);
    this.#own = own;
    this.#types = types;
    this.#isPresent = theirs.map((field) => field !== undefined);
    this.isComplete = !this.#isPresent.includes(false);
    const isInOrder =
      schema.fields.length === fields.length && theirs.every((each, i) => each === schema.fields[i]);
    this.#isDirect = isInOrder && types.every((type) => type === undefined);
    this.#required = fields
      .filter(({ nullable }, i) => !nullable && theirs[i]!.nullable)
      .map(({ name }) => name);
  }

  /**
   * The row that is returned to the caller.
   *
   * @param stored a new object from `format`, which may become the result
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` for a null in a column that is not optional
   */
  present(stored: Record<string, unknown>): Record<string, unknown> {
    const required = this.#required;
    for (let i = 0; i < required.length; i++) if (stored[required[i]!] === null) throw nullIn(required[i]!);
    this.format.detach(stored);
    if (this.#isDirect) return stored;
    const row = this.project(stored);
    const { names } = this.#own;
    for (const [i, type] of this.#types.entries()) {
      if (type !== undefined) row[names[i]!] = fromStored(type, row[names[i]!]);
    }
    return row;
  }

  /** A new object with the stored values of the row type's columns. Those that the table lacks are null. */
  project(stored: StoredRow): Record<string, unknown> {
    const row = this.#own.copy(stored);
    if (this.isComplete) return row;
    for (const [i, name] of this.#own.names.entries()) if (!this.#isPresent[i]) row[name] = null;
    return row;
  }
}

function checkColumn(field: Field, theirs: Field | undefined): void {
  if (theirs === undefined ? field.nullable : haveSameValues(theirs.type, field.type)) return;
  const found = theirs === undefined ? "no such column" : typeText(theirs.type, true);
  throw new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot use the column ${JSON.stringify(field.name)}: ${typeText(field.type, true)} of the row type: the table has ${found}`,
  );
}

export function nullIn(name: string): KhonsuError {
  return new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot read the row: its column ${JSON.stringify(name)} is null. Mark the column optional() in the row type`,
  );
}
