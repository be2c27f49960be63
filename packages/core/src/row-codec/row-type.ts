/** The columns of a table and its key column, with the type of its rows inferred. */
import { type DataType, Field, type RecordBatch, Schema } from "apache-arrow";
import { isKeyType, type KeyValue } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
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
   * The rows of the batches, made one by one.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`
   */
  each(batches: readonly RecordBatch[]): Iterable<R> {
    for (const { schema } of batches) this.format.checkSchema(schema);
    return this.#each(batches);
  }

  *#each(batches: readonly RecordBatch[]): Generator<R, void, undefined> {
    for (const batch of batches) {
      for (let row = 0; row < batch.numRows; row++) yield this.row(batch, row);
    }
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
