/**
 * Converts the rows of one schema to plain objects that are stored in that form, and reads rows from columns
 * as the same kind of objects.
 */

import { type Data, DataType, type Schema } from "apache-arrow";
import { memoize } from "../arrow/memoize.ts";
import { schemaText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { type ColumnCodec, owned } from "./column-codec.ts";
import { codecsOf } from "./plain-columns.ts";
import { COMPILED_FROM_ROWS, compiledMakers, loopingMakers, type RowMakers } from "./row-makers.ts";
import type { StoredRow } from "./stored-rows.ts";

export class RowFormat {
  readonly schema: Schema;
  readonly names: readonly string[];
  readonly columns: readonly ColumnCodec[];
  /** The columns whose values are typed arrays. */
  readonly #arrayColumns: readonly string[];
  #makers: RowMakers;
  #rowsUntilCompiled = COMPILED_FROM_ROWS;
  /** The schema that was checked last. Its rows can be read. */
  #lastSchema: Schema;

  /**
   * @throws KhonsuError `KHONSU_INVALID_BATCH` for duplicate column names or no columns;
   * `KHONSU_UNSUPPORTED_TYPE` for a type that Arrow does not have
   */
  constructor(schema: Schema) {
    this.schema = schema;
    this.#lastSchema = schema;
    this.names = schema.fields.map(({ name }) => name);
    if (this.names.length === 0 || new Set(this.names).size < this.names.length) {
      throw new KhonsuError(
        "KHONSU_INVALID_BATCH",
        "Cannot make rows: there must be at least one column, and column names must be unique",
      );
    }
    this.columns = codecsOf(schema);
    this.#arrayColumns = schema.fields.filter(({ type }) => hasArrayValues(type)).map(({ name }) => name);
    this.#makers = loopingMakers(this.names, this.columns);
  }

  /**
   * A copy of the row, with the values that its columns would return.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value
   */
  keep(row: Readonly<Record<string, unknown>>): StoredRow {
    return this.#makersForRow().keep(row);
  }

  /** Row `index` of the columns, whose schema must have been checked. */
  read(columns: readonly Data[], index: number): Record<string, unknown> {
    return this.#makersForRow().read(columns, index);
  }

  /** A copy of a row that was kept, which the caller may change. */
  copy(row: StoredRow): Record<string, unknown> {
    return this.#makers.copy(row);
  }

  /** Replaces the typed arrays of a row by copies, so that changing them does not change the table. */
  detach(row: Record<string, unknown>): Record<string, unknown> {
    const names = this.#arrayColumns;
    for (let i = 0; i < names.length; i++) row[names[i]!] = owned(row[names[i]!]);
    return row;
  }

  #makersForRow(): RowMakers {
    if (this.#rowsUntilCompiled > 0 && --this.#rowsUntilCompiled === 0) {
      this.#makers = compiledMakers(this.names, this.columns) ?? this.#makers;
    }
    return this.#makers;
  }

  /** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if rows of this schema have other columns */
  checkSchema(schema: Schema): void {
    if (schema === this.schema || schema === this.#lastSchema) return;
    const { fields } = this.schema;
    const isSame =
      schema.fields.length === fields.length &&
      fields.every((field, i) => {
        const theirs = schema.fields[i]!;
        return (
          theirs.name === field.name &&
          (theirs.type === field.type || String(theirs.type) === String(field.type))
        );
      });
    if (!isSame) {
      throw new KhonsuError(
        "KHONSU_SCHEMA_MISMATCH",
        `Cannot read rows of ${schemaText(schema)} as those of ${schemaText(this.schema)}`,
      );
    }
    this.#lastSchema = schema;
  }
}

function hasArrayValues(type: DataType): boolean {
  const isBytes = DataType.isBinary(type) || DataType.isLargeBinary(type) || DataType.isFixedSizeBinary(type);
  return isBytes || DataType.isDecimal(type) || DataType.isInterval(type);
}

export const formatOf: (schema: Schema) => RowFormat = memoize((schema) => new RowFormat(schema));
