/** The columns of a table and its key column, with the type of its rows inferred. */
import { DataType, Field, type RecordBatch, Schema } from "apache-arrow";
import { isKeyType, type KeyValue, keyReader } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
import { warnOfUnknownOptions } from "../unknown-options.ts";
import { plainKeyReader } from "./plain-columns.ts";
import { RowCodec } from "./row-codec.ts";
import type { RowFormat } from "./row-format.ts";

/** A column that may hold null. */
export interface OptionalColumn<T extends DataType = DataType> {
  readonly optional: T;
}

export type Columns = Readonly<Record<string, DataType | OptionalColumn>>;

/** The row of a table with these columns. */
export type RowOf<C extends Columns> = {
  -readonly [N in keyof C]: C[N] extends OptionalColumn<infer T>
    ? T["TValue"] | null
    : C[N] extends DataType
      ? C[N]["TValue"]
      : never;
};

/** Marks a column of `rowType` that may hold null. */
export function optional<T extends DataType>(type: T): OptionalColumn<T> {
  return { optional: type };
}

/**
 * Describes the rows of a table for `tx.table`.
 *
 * @example
 * const Flight = rowType({ id: new Int32(), gate: optional(new Utf8()) }, { key: "id" });
 *
 * @param columns at least one, each flat: of fixed width, booleans, text or bytes
 * @param options `key` names the column whose values tell rows apart. It holds no null.
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_INVALID_BATCH`, `KHONSU_UNSUPPORTED_TYPE`
 */
export function rowType<const C extends Columns, K extends keyof C & string>(
  columns: C,
  options: { readonly key: K },
): RowType<RowOf<C>, K> {
  warnOfUnknownOptions("rowType", options, ["key"]);
  const fields = Object.entries(columns).map(([name, column]) =>
    "optional" in column ? new Field(name, column.optional, true) : new Field(name, column, false),
  );
  return new RowType<RowOf<C>, K>(new Schema(fields), options.key);
}

export class RowType<R extends object, K extends keyof R & string = keyof R & string> extends RowCodec<R> {
  readonly keyColumn: K;
  /** @internal */
  declare readonly format: RowFormat;
  readonly #position: number;
  readonly #keyOf: (value: unknown) => KeyValue | null;

  constructor(schema: Schema, keyColumn: K) {
    super(schema);
    const column = schema.fields.findIndex(({ name }) => name === keyColumn);
    const field = schema.fields[column];
    const name = JSON.stringify(keyColumn);
    if (field === undefined) {
      throw new KhonsuError("KHONSU_KEY_COLUMN_MISSING", `Cannot find the key column ${name}`);
    }
    if (field.nullable) {
      throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot tell rows apart by ${name}: it may hold null`);
    }
    if (!isKeyType(field.type)) {
      throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", `Cannot tell rows apart by ${name}: ${field.type}`);
    }
    this.keyColumn = keyColumn;
    this.#position = column;
    this.#keyOf = plainKeyReader(schema, column);
  }

  /**
   * The rows of the batches, made one by one. Each loop over the result starts at the first row.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`; during the loop `KHONSU_UNSUPPORTED_TYPE` for a key that a
   *   number cannot hold exactly
   */
  each(batches: readonly RecordBatch[]): Iterable<R> {
    for (const { schema } of batches) this.format.checkSchema(schema);
    // The result is an iterator too, for programs that call `next` or iterator helpers on it.
    return Object.assign(this.#each(batches), { [Symbol.iterator]: () => this.#each(batches) });
  }

  *#each(batches: readonly RecordBatch[]): Generator<R, void, undefined> {
    const mayRoundKeys = DataType.isTimestamp(this.schema.fields[this.#position]!.type);
    for (const batch of batches) {
      const keyAt = mayRoundKeys ? keyReader(batch.data.children[this.#position]!) : undefined;
      for (let index = 0; index < batch.numRows; index++) {
        const row = this.format.detach(this.row(batch, index) as Record<string, unknown>);
        if (keyAt !== undefined) this.#checkExactKey(row[this.keyColumn], keyAt(index));
        yield row as R;
      }
    }
  }

  /** Writing a row with a rounded key would add a second row (RW-15). */
  #checkExactKey(value: unknown, stored: KeyValue | null): void {
    if (this.#keyOf(value) === stored) return;
    throw new KhonsuError(
      "KHONSU_UNSUPPORTED_TYPE",
      `Cannot read the row: a number of milliseconds cannot hold its key ${stored} of the column ` +
        `${JSON.stringify(this.keyColumn)} exactly. Read the table as a batch, or store the key as Int64`,
    );
  }

  /**
   * The key as the table compares it.
   *
   * @internal
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the key column cannot hold it
   */
  keyFrom(key: unknown): KeyValue {
    return this.#keyOf(this.format.columns[this.#position]!.keep(key))!;
  }

  /**
   * @internal
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a property has no column
   */
  checkNames(row: object): void {
    const { names } = this.format;
    let position = 0;
    for (const name in row) {
      if (name === names[position++] || names.includes(name)) continue;
      throw new KhonsuError(
        "KHONSU_INVALID_BATCH",
        `Cannot write the row: there is no column ${JSON.stringify(name)}, only ${names.join(", ")}`,
      );
    }
  }
}
