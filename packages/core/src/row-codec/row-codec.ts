/**
 * Converts plain objects to the rows of a batch, and back. It is meant for small records, with one or a few
 * rows per batch. apache-arrow is slow for these: its builders create a dozen objects for each column, and
 * reading a value creates a vector. A batch of a few rows holds plain copies of them until its columns are
 * needed.
 */

import { type Data, type Field, type RecordBatch, type Schema, Struct } from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { assertChecked } from "../arrow/checks/check-batch.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { flatLayoutOf } from "../ipc/flat-schema.ts";
import { checkDigits, decimalColumns } from "./decimal-digits.ts";
import { columnsOf } from "./plain-columns.ts";
import { RowFormat } from "./row-format.ts";
import { keptBatch, type StoredRow, storedRowsOf } from "./stored-rows.ts";

/** A batch with more rows builds its columns immediately, since they use less memory than objects. */
const STORED_ROWS_MAX = 64;

/**
 * So does a batch with a longer string or binary value, so that a value that does not fit is rejected
 * immediately.
 */
const KEPT_LENGTH_MAX = 2 ** 16;

/** The values of a row by column name. */
export type Row = Readonly<Record<string, unknown>>;

/**
 * Builds and reads batches of one schema. Values have the same types as in apache-arrow's vectors: numbers,
 * bigints for 64-bit integers, booleans, strings, milliseconds for dates and timestamps, `Uint8Array`s for
 * bytes (views of the batch), and null.
 *
 * @example
 * const accounts = new RowCodec<{ owner: string; cents: number }>(
 *   new Schema([new Field("owner", new Utf8(), false), new Field("cents", new Float64(), false)]),
 * );
 * tx.write("account/7", accounts.toBatch([{ owner: "Ada", cents: 100 }]));
 * accounts.row(tx.read("account/7")!).cents; // 100
 */
export class RowCodec<R extends object = Row> {
  readonly schema: Schema;
  protected readonly format: RowFormat;
  /** @internal */
  protected readonly decimals: readonly Field[];
  readonly #struct: Struct;
  readonly #isFlat: boolean;
  /** The names of the columns with variable-size values. */
  readonly #variable: readonly string[];
  readonly #makeColumns = (rows: readonly StoredRow[]): Data[] => columnsOf(this.schema, rows);

  /**
   * @param given one or more uniquely named, flat columns: fixed-width, boolean, text or binary
   * @throws KhonsuError `KHONSU_INVALID_BATCH` for duplicate column names or no columns;
   * `KHONSU_UNSUPPORTED_TYPE` for any other type
   */
  constructor(given: Schema) {
    const schema = ownSchema(given);
    const nested = schema.fields.find(({ type }) => flatLayoutOf(type) === undefined);
    if (nested !== undefined && new.target === RowCodec) {
      const why = `${typeText(nested.type)} is not flat; rowType supports every type`;
      throw new KhonsuError(
        "KHONSU_UNSUPPORTED_TYPE",
        `Cannot make rows with the column ${JSON.stringify(nested.name)}: ${why}`,
      );
    }
    this.schema = schema;
    this.#isFlat = nested === undefined;
    this.format = new RowFormat(schema);
    this.decimals = decimalColumns(schema);
    this.#struct = new Struct(schema.fields);
    const { names, columns } = this.format;
    this.#variable = names.filter((_, i) => columns[i]!.isVariable);
  }

  /**
   * A batch with one row for each object, in order. An undefined property becomes null. Properties without a
   * column are ignored.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a value does not match its column's type, or is null in a
   * non-nullable column
   */
  toBatch(rows: readonly R[]): RecordBatch {
    if (this.decimals.length > 0) for (const row of rows) checkDigits(this.decimals, row as Row);
    if (!this.#isFlat) return batchOfColumns(this.schema, this.#makeColumns(rows as readonly Row[]));
    if (rows.length <= STORED_ROWS_MAX) {
      const kept = rows.map((row) => this.format.keep(row as Row));
      if (kept.every((row) => this.#isShort(row))) {
        return keptBatch(this.schema, this.#struct, kept, this.#makeColumns);
      }
    }
    const columns = this.#makeColumns(rows as readonly Row[]);
    const batch = makeBatch(this.schema, this.#struct, rows.length, columns);
    assertChecked(batch);
    return batch;
  }

  /**
   * Row `index` of `batch`, which has the columns of the schema in the same order. Default: the first.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if it has different columns; RangeError if it has no such
   * row
   */
  row(batch: RecordBatch, index = 0): R {
    if (!(index >= 0 && index < batch.numRows)) throw new RangeError(`row ${index} of ${batch.numRows}`);
    this.format.checkSchema(batch.schema);
    const kept = storedRowsOf(batch);
    return (
      kept === undefined ? this.format.read(batch.data.children, index) : this.format.copy(kept[index]!)
    ) as R;
  }

  /** All rows in order. @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` */
  rows(batch: RecordBatch): R[] {
    return Array.from({ length: batch.numRows }, (_, index) => this.row(batch, index));
  }

  #isShort(row: StoredRow): boolean {
    const variable = this.#variable;
    for (let i = 0; i < variable.length; i++) {
      const value = row[variable[i]!] as string | Uint8Array | null;
      if (value !== null && value.length > KEPT_LENGTH_MAX) return false;
    }
    return true;
  }
}
