/** The columns of a table, its key and its indexes, with the type of its rows inferred. */

import { DataType, type Field, type RecordBatch, Schema } from "apache-arrow";
import { isKeyType, type KeyValue, keyReader } from "../arrow/key-value.ts";
import { memoize } from "../arrow/memoize.ts";
import { typeText } from "../arrow/type-text.ts";
import { unfitValue } from "../cells/cell-values.ts";
import { KhonsuError } from "../errors.ts";
import { joinKey, keyNameOf } from "../row-codec/composite-key.ts";
import { type PlainKeyReader, plainKeyReader } from "../row-codec/plain-columns.ts";
import { RowCodec } from "../row-codec/row-codec.ts";
import type { RowFormat } from "../row-codec/row-format.ts";
import { type StoredRow, storedRowsOf } from "../row-codec/stored-rows.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import {
  type Columns,
  type ColumnType,
  type DefaultedOf,
  describeColumn,
  toStored,
  type ValueOf,
} from "./column-types.ts";
import type { TableValues, TableValuesOf, Unchecked } from "./index-values.ts";
import {
  checkPartitionColumns,
  type PartitionOptions,
  partitioningOfOptions,
  type WantedPartitioning,
} from "./partitioning.ts";
import { RowBinding } from "./row-binding.ts";
import { rulesOfOptions } from "./rule-options.ts";
import { columnsOfCondition, type RuleOptions, type TableRules } from "./rules.ts";

/** The row type of a `RowType`, or of a table with these columns. */
export type RowOf<T extends Columns | Pick<RowCodec<object>, "schema" | "row">> = T extends Columns
  ? RowOfColumns<T>
  : T extends { row(batch: RecordBatch): infer R }
    ? R
    : never;

/** The row of a table with these columns. */
export type RowOfColumns<C> = { -readonly [N in keyof C]: ValueOf<C[N]> };

/** A secondary index. Rows with equal values are ordered by their key. */
export interface IndexOptions<N extends string = string> {
  /** The indexed columns, in order. */
  readonly on: readonly N[];
  /**
   * Rejects two rows with the same values. Rows with a null in an indexed column count as distinct. Default:
   * false.
   */
  readonly unique?: boolean | undefined;
}

export interface RowTypeOptions<N extends string, K, I extends string>
  extends RuleOptions<N>,
    PartitionOptions<N> {
  /** The column, or the columns, whose values identify a row. They cannot be null. */
  readonly key: K;
  readonly indexes?: Readonly<Record<I, IndexOptions<N>>> | undefined;
}

export type IndexColumns = Readonly<Record<string, readonly string[]>>;

/** Lets TypeScript infer the columns of each index. */
export interface IndexesOn<On extends IndexColumns> {
  readonly indexes?: { readonly [N in keyof On]: { readonly on: On[N] } } | undefined;
}

/**
 * Describes the rows of a table for `tx.table` and `tx.defineTable`.
 *
 * @example
 * ```ts
 * const Order = rowType(
 *   { id: new Int32(), customer: new Int32(), at: date(), note: optional(new Utf8()) },
 *   { key: "id", indexes: { byCustomer: { on: ["customer", "at"] } } },
 * );
 * ```
 * @param columns at least one
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_INVALID_BATCH`, `KHONSU_UNSUPPORTED_TYPE`,
 *   `KHONSU_INVALID_OPTION`
 */
export function rowType<
  const C extends Columns,
  K extends keyof C & string,
  I extends string = string,
  const On extends IndexColumns = IndexColumns,
>(
  columns: C,
  options: RowTypeOptions<keyof C & string, K, I> & IndexesOn<On>,
): RowType<
  RowOfColumns<C>,
  K,
  ValueOf<C[K]>,
  I,
  TableValuesOf<RowOfColumns<C>, readonly [K], On, DefaultedOf<C>>
>;
export function rowType<
  const C extends Columns,
  const K extends readonly (keyof C & string)[],
  I extends string = string,
  const On extends IndexColumns = IndexColumns,
>(
  columns: C,
  options: RowTypeOptions<keyof C & string, K, I> & IndexesOn<On>,
): RowType<
  RowOfColumns<C>,
  K[number],
  { readonly [P in keyof K]: ValueOf<C[K[P] & keyof C]> },
  I,
  TableValuesOf<RowOfColumns<C>, K, On, DefaultedOf<C>>
>;
export function rowType(
  columns: Columns,
  options: RowTypeOptions<string, string | readonly string[], string>,
): unknown {
  refuseUnknownOptions("rowType", options, [
    "key",
    "indexes",
    "references",
    "checks",
    "partitionBy",
    "partitions",
  ]);
  const defaults = Object.entries(columns).flatMap(([name, column]) =>
    "defaulted" in column ? [[name, column.by] as const] : [],
  );
  const described = Object.entries(columns).map(([name, column]) => describeColumn(name, column));
  const schema = new Schema(described.map(({ field }) => field));
  return new RowType<object, never, unknown>(
    schema,
    options.key,
    options.indexes,
    described.map(({ type }) => type),
    undefined,
    rulesOfOptions(options, Object.fromEntries(defaults)),
    partitioningOfOptions(options),
  );
}

/**
 * @typeParam R a row
 * @typeParam K the names of the key columns
 * @typeParam Key a key: a value, or an array of values for a key of several columns
 * @typeParam I the names of the indexes
 * @typeParam X the values that select rows through the key and each index
 */
export class RowType<
  R extends object,
  K extends keyof R & string = keyof R & string,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> extends RowCodec<R> {
  /** The key column. For a composite key it is an internal name that covers all key columns. */
  readonly keyColumn: K;
  readonly keyColumns: readonly K[];
  readonly indexes: Readonly<Record<string, Required<IndexOptions>>>;
  /** The defaults, references and checks; undefined if there are none. */
  readonly rules: TableRules | undefined;
  /** The options `partitionBy` and `partitions`; undefined if the row type has neither. */
  readonly partitioning: WantedPartitioning | undefined;
  /** Carries the types of keys and of index names. It has no value. */
  declare readonly types?: { readonly key: Key; readonly index: I; readonly values?: X };
  /** @internal */
  declare readonly format: RowFormat;
  /**
   * Whether it defines nothing but its columns and a primary key of one column. A write through such a row
   * type need not read the table's definition, and is possible in a store that keeps no definitions.
   *
   * @internal
   */
  readonly hasOnlyKey: boolean;
  /** @internal */
  declare readonly decimals: readonly Field[];
  /** The conversion of each column that has one. @internal */
  readonly columnTypes: readonly (ColumnType | undefined)[];
  /** Whether a caller gives the key as an array. @internal */
  readonly isKeyArray: boolean;
  /** @internal */
  declare readonly mayRoundKeys: boolean;
  /** In a `storedType`: the conversions of the row type that it was made from. @internal */
  givenTypes: readonly (ColumnType | undefined)[] | undefined = undefined;
  readonly #hasConversions: boolean;
  #storedType: SomeRowType | undefined = undefined;
  readonly #positions: readonly number[];
  readonly #keyReaders: readonly PlainKeyReader[];
  readonly #bindingOf = memoize((schema: Schema) => new RowBinding(this.format, this.columnTypes, schema));
  #lastBinding: RowBinding;

  /** @internal */
  constructor(
    given: Schema,
    key: string | readonly string[],
    indexes: Readonly<Record<string, IndexOptions>> = {},
    types: readonly (ColumnType | undefined)[] = [],
    keyName?: string,
    rules?: TableRules,
    partitioning?: WantedPartitioning,
  ) {
    super(given);
    const { schema } = this;
    const names = Array.isArray(key) && key.length > 0 ? [...key] : [key as string];
    this.#positions = names.map((name) => keyPosition(schema, name));
    if (new Set(names).size < names.length) throw invalidOption("The key lists a column twice");
    if (!names.join().isWellFormed()) throw invalidOption("The name of the key is not well-formed UTF-16");
    this.keyColumns = names as K[];
    this.keyColumn = (keyName ?? keyNameOf(names)) as K;
    this.isKeyArray = Array.isArray(key);
    this.#keyReaders = this.#positions.map((position) => plainKeyReader(schema, position));
    this.indexes = Object.fromEntries(
      Object.entries(indexes).map(([name, index]) => [name, checkedIndex(schema, name, index)]),
    );
    this.rules = rules && withKnownColumns(schema, rules);
    this.partitioning = partitioning;
    const named = Object.entries(this.indexes).map(([name, { on, unique }]) => ({
      name,
      on,
      unique: unique!,
    }));
    checkPartitionColumns(schema, names, named, partitioning?.by ?? []);
    this.hasOnlyKey = names.length === 1 && named.length === 0 && (rules ?? partitioning) === undefined;
    this.mayRoundKeys = this.#positions.some((position) =>
      DataType.isTimestamp(schema.fields[position]!.type),
    );
    this.columnTypes = types;
    this.#hasConversions = types.some((type) => type !== undefined);
    this.#lastBinding = new RowBinding(this.format, types, schema);
  }

  /** The row type of the values that `storedValue` returns. @internal */
  get storedType(): SomeRowType {
    if (!this.#hasConversions) return this as unknown as SomeRowType;
    const key = this.isKeyArray ? this.keyColumns : this.keyColumns[0]!;
    this.#storedType ??= new RowType(
      this.schema,
      key,
      this.indexes,
      [],
      this.keyColumn,
      this.rules,
      this.partitioning,
    ) as SomeRowType;
    this.#storedType.givenTypes = this.columnTypes;
    return this.#storedType;
  }

  override toBatch(rows: readonly R[]): RecordBatch {
    return super.toBatch(this.#hasConversions ? (rows.map((row) => this.#toStored(row)) as R[]) : rows);
  }

  /**
   * Row `index` of `batch`, whose columns are matched by name. Default: the first.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`; RangeError if the batch has no such row
   */
  override row(batch: RecordBatch, index = 0): R {
    if (!(index >= 0 && index < batch.numRows)) throw new RangeError(`row ${index} of ${batch.numRows}`);
    const binding = this.bind(batch.schema);
    const { format } = binding;
    const kept = storedRowsOf(batch);
    return binding.present(
      kept === undefined ? format.read(batch.data.children, index) : format.copy(kept[index]!),
    ) as R;
  }

  /**
   * The rows of the batches, created lazily. Each loop over the result starts at the first row.
   * As JSON it is an array.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`; during the loop `KHONSU_UNSUPPORTED_TYPE` for a key that a
   *   number cannot hold exactly
   */
  each(batches: readonly RecordBatch[]): Iterable<R> {
    for (const { schema } of batches) this.bind(schema);
    // The result is an iterator too, for programs that call `next` or iterator helpers on it.
    return Object.assign(this.#each(batches), {
      [Symbol.iterator]: () => this.#each(batches),
      toJSON: () => [...this.#each(batches)],
    });
  }

  *#each(batches: readonly RecordBatch[]): Generator<R, void, undefined> {
    for (const batch of batches) {
      if (this.mayRoundKeys) this.#checkExactKeys(batch);
      for (let index = 0; index < batch.numRows; index++) yield this.row(batch, index);
    }
  }

  /** Writing a row with a rounded key would add a second row (RW-15). */
  #checkExactKeys({ schema, data, numRows }: RecordBatch): void {
    const { format } = this.bind(schema);
    for (const [part, name] of this.keyColumns.entries()) {
      const position = format.names.indexOf(name);
      const column = data.children[position]!;
      const keyAt = keyReader(column);
      for (let row = 0; row < numRows; row++) {
        if (this.#keyReaders[part]!(format.columns[position]!.read(column, row)) === keyAt(row)) continue;
        throw new KhonsuError(
          "KHONSU_UNSUPPORTED_TYPE",
          `Cannot read the row: a number of milliseconds cannot hold its key ${keyAt(row)} of the column ` +
            `${JSON.stringify(name)} exactly. Read the table as a batch, or store the key as Int64`,
        );
      }
    }
  }

  /**
   * @internal
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if rows of the schema cannot be read as this row type
   */
  bind(schema: Schema): RowBinding {
    if (this.#lastBinding.schema !== schema) this.#lastBinding = this.#bindingOf(schema);
    return this.#lastBinding;
  }

  /** The row with the plain values of the Arrow types. */
  #toStored(row: object): StoredRow {
    const stored = this.format.copy(row as StoredRow);
    for (const [i, name] of this.format.names.entries()) stored[name] = this.storedValue(i, stored[name]);
    return stored;
  }

  /**
   * @internal
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the column cannot hold the value
   */
  storedValue(position: number, value: unknown): unknown {
    try {
      return toStored(this.columnTypes[position], value);
    } catch (cause) {
      throw cause instanceof TypeError ? unfitValue(this.format.names[position]!, cause.message) : cause;
    }
  }

  /**
   * The key as the table compares it.
   *
   * @internal
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the key columns cannot hold it
   */
  keyFrom(key: unknown): KeyValue {
    const positions = this.#positions;
    if (this.isKeyArray && (!Array.isArray(key) || key.length !== positions.length)) {
      const message = `Cannot use the key: it must be an array with the values of ${this.keyColumns.join(", ")}`;
      throw new KhonsuError("KHONSU_INVALID_BATCH", message);
    }
    const given = this.isKeyArray ? (key as unknown[]) : [key];
    const parts = positions.map((position, i) => this.#keyReaders[i]!(this.#storedPart(position, given[i])));
    return (parts.length === 1 ? parts[0] : joinKey(parts))!;
  }

  #storedPart(position: number, value: unknown): unknown {
    return this.format.columns[position]!.keep(
      this.#hasConversions ? this.storedValue(position, value) : value,
    );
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

/**
 * Any row type with rows `R`.
 *
 * @internal
 */
export type SomeRowType<R extends object = object> = RowType<R, keyof R & string, unknown>;

function withKnownColumns({ names }: Schema, rules: TableRules): TableRules {
  const checks = rules.checks.map(({ name, condition }) => ({ name, on: columnsOfCondition(condition) }));
  for (const { name, on } of [...rules.references, ...checks]) {
    const unknown = on.find((column) => !names.includes(column));
    if (unknown === undefined) continue;
    throw invalidOption(
      `Cannot make the rule ${JSON.stringify(name)}: there is no column ${JSON.stringify(unknown)}`,
    );
  }
  return rules;
}

function keyPosition({ fields }: Schema, column: string): number {
  const position = fields.findIndex(({ name }) => name === column);
  const field = fields[position];
  const name = JSON.stringify(column);
  if (field === undefined)
    throw new KhonsuError("KHONSU_KEY_COLUMN_MISSING", `Cannot find the key column ${name}`);
  if (field.nullable) {
    throw new KhonsuError("KHONSU_INVALID_BATCH", `Cannot identify rows by ${name}: it may hold null`);
  }
  if (!isKeyType(field.type)) {
    throw new KhonsuError(
      "KHONSU_UNSUPPORTED_TYPE",
      `Cannot identify rows by ${name}: ${typeText(field.type)}`,
    );
  }
  return position;
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION`; `KHONSU_UNSUPPORTED_TYPE` for a column without an order */
export function checkedIndex({ fields }: Schema, name: string, index: IndexOptions): Required<IndexOptions> {
  const what = `the index ${JSON.stringify(name)}`;
  refuseUnknownOptions(what, index, ["on", "unique"]);
  const { on, unique = false } = index;
  if (
    name === "" ||
    !Array.isArray(on) ||
    on.length === 0 ||
    new Set(on).size < on.length ||
    typeof unique !== "boolean"
  ) {
    throw invalidOption(
      `Cannot make ${what}: it needs a name, and { on: [distinct columns], unique?: boolean }`,
    );
  }
  for (const column of on) {
    const type = fields.find((field) => field.name === column)?.type;
    if (type === undefined)
      throw invalidOption(`Cannot make ${what}: there is no column ${JSON.stringify(column)}`);
    if (!isOrdered(type)) {
      const message = `Cannot make ${what}: ${typeText(type)} of the column ${JSON.stringify(column)} has no order`;
      throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
    }
  }
  return { on: [...on], unique };
}

/** Whether values of the type can be indexed (TB-10). */
export function isOrdered(type: DataType): boolean {
  return DataType.isDictionary(type)
    ? isOrdered(type.dictionary)
    : isKeyType(type) && !DataType.isInterval(type);
}

function invalidOption(message: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", message);
}
