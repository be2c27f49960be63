/** The Arrow form of the model's rows: `id`, `n`, `u`, `k` and `stamp`, and generated columns of any type. */
import assert from "node:assert/strict";
import { isKhonsuError, optional, type RowType, rowType } from "@khonsu/core";
import { uncheckedBatch } from "@khonsu/core/internal";
import { describeRows, TYPE_CASES } from "@khonsu/testkit/internal";
import { TableGenerator } from "@khonsu/testkit/values";
import { type Data, Field, Int32, type RecordBatch, Schema, Utf8, vectorFromArray } from "apache-arrow";
import { KEYS, type KeyKind, type Row, type TableName, textOf, type WholeRow } from "./program.ts";

type AnyRow = Record<string, unknown>;
type AnyType = RowType<AnyRow, string, unknown>;

const NARROW = { id: new Int32(), n: new Int32(), u: optional(new Utf8()), k: new Utf8() };
const LONG_TEXT = new Field("long_text", new Utf8(), true);
export const EXTRA = new Field("extra", new Int32(), true);
const STAMP = Object.keys(NARROW).length;
/** A null of a union is a null of one of its members. */
const NULL = /^\[(\d+:)*null\]$/;

const typeOf = (columns: object, key: readonly string[], rules = {}) =>
  rowType(
    columns as never,
    { key: key.length === 1 ? key[0] : key, ...rules } as never,
  ) as unknown as AnyType;

const EVERY_TYPE = ["ordered", ...TYPE_CASES.map(({ make }) => make)] as const;

/** Decides the columns and their values. It is plain data, so that an app in a node can get it. */
export interface Columns {
  readonly seed: number;
  readonly keyKind: KeyKind;
  /** Default: a few random types. */
  readonly hasEveryType?: boolean | undefined;
  readonly isPartitioned?: boolean | undefined;
}

export class TableValues {
  readonly columns: Columns;
  readonly keyKind: KeyKind;
  readonly #generator: TableGenerator;
  /** For each table, a row type with `NARROW`, so row operations have to keep the other columns. */
  readonly narrow: Readonly<Record<TableName, AnyType>>;
  /** For each table, a row type with all columns. */
  readonly wide: Readonly<Record<TableName, AnyType>>;
  /** For each table, a row type with `NARROW` and `EXTRA`, which the table usually lacks. */
  readonly extended: Readonly<Record<TableName, AnyType>>;
  /** For each table, a row type with `NARROW` and a check that the table lacks. */
  readonly checked: Readonly<Record<TableName, AnyType>>;
  /** For each generated column, a row type with only that and `id`. */
  readonly #single: readonly AnyType[];
  readonly #descriptions = new Map<string, readonly string[]>();

  constructor({ seed, keyKind, hasEveryType, isPartitioned }: Columns) {
    this.columns = { seed, keyKind, hasEveryType, isPartitioned };
    this.keyKind = keyKind;
    this.#generator = new TableGenerator(seed, hasEveryType ? { columns: EVERY_TYPE } : {});
    const columns = [...this.#generator.schema.fields.slice(1), LONG_TEXT].map(({ name, type }) => [
      name,
      optional(type),
    ]);
    const typesOf = (all: object, rules = {}) => ({
      "t/declared": typeOf(all, KEYS[keyKind], rules),
      "t/plain": typeOf(all, ["id"], rules),
    });
    this.narrow = typesOf(NARROW);
    this.checked = typesOf(NARROW, { checks: { natural: ["n", ">=", 0] } });
    this.extended = typesOf({ ...NARROW, extra: optional(EXTRA.type) });
    this.wide = typesOf({ ...NARROW, ...Object.fromEntries(columns) });
    this.#single = columns
      .slice(1)
      .map((each) => typeOf(Object.fromEntries([["id", NARROW.id], each]), ["id"]));
  }

  /** The values of the primary key. They sort as the ids do. */
  keyOf(table: TableName, id: number): unknown[] {
    const row: AnyRow = { id, k: textOf(this.keyKind, id) };
    return (table === "t/plain" ? ["id"] : KEYS[this.keyKind]).map((name) => row[name]);
  }

  stored({ id, n, u }: Row): AnyRow {
    return { id, n, u, k: textOf(this.keyKind, id) };
  }

  /** The reverse of `stored`. */
  rowOf({ k, ...row }: AnyRow): Row {
    assert.equal(k, textOf(this.keyKind, row.id as number));
    return row as unknown as Row;
  }

  batch(rows: readonly WholeRow[]): RecordBatch {
    const narrow = this.narrow["t/plain"].toBatch(rows.map((row) => this.stored(row)));
    if (rows[0]?.stamp === null) return narrow;
    const generated = this.#generate(rows.map(({ id, stamp }) => ({ id, stamp: stamp! })));
    const fields = generated.schema.fields.slice(1).map(({ name, type }) => new Field(name, type, true));
    return batchOf(
      [...narrow.schema.fields, ...fields],
      [...narrow.data.children, ...generated.data.children.slice(1)],
    );
  }

  /** The generated columns as JavaScript values. Random bits that are not a value of their type are null. */
  changesOf(id: number, stamp: number): AnyRow {
    const generated = this.#generate([{ id, stamp }]);
    const changes = this.#single.map((type, i) => {
      const { name } = generated.schema.fields[2 + i]!;
      try {
        const [row] = type.rows(generated);
        type.toBatch([row!]);
        return [name, row![name]];
      } catch (error) {
        if (!isKhonsuError(error)) throw error;
        return [name, null];
      }
    });
    return { stamp, ...Object.fromEntries(changes) };
  }

  /** The rows in the order of their keys. Fails if a generated value differs in any bit. */
  check(batch: RecordBatch): WholeRow[] {
    const columns = describeColumns(batch, STAMP + 1);
    const plain = [0, 1, 2, 3, STAMP].map((column) => batch.getChildAt(column)!);
    const fields = batch.schema.fields.slice(STAMP + 1).map(String);
    const rows = Array.from({ length: batch.numRows }, (_, at) => {
      const [id, n, u, k, stamp] = plain.map((column) => column.get(at));
      const expected = stamp === null ? undefined : this.#describe(id, stamp);
      for (const [i, found] of columns.entries()) {
        const what = `Row ${id} has ${found[at]} in ${fields[i]}`;
        if (expected === undefined) assert.match(found[at]!, NULL, what);
        else assert.equal(found[at], expected[i], what);
      }
      return { ...this.rowOf({ id, n, u, k }), stamp };
    });
    return rows.sort((a, b) => a.id - b.id);
  }

  /** One column is always wide (RW-20). */
  #generate(rows: { id: number; stamp: number }[]): RecordBatch {
    const { schema, data } = this.#generator.batch(rows);
    const texts = vectorFromArray(
      rows.map(({ id, stamp }) => `${id} ${stamp}`.padEnd(200, "ø")),
      LONG_TEXT.type,
    );
    return batchOf([...schema.fields, LONG_TEXT], [...data.children, ...texts.data]);
  }

  #describe(id: number, stamp: number): readonly string[] {
    const known = this.#descriptions.get(`${id} ${stamp}`);
    if (known !== undefined) return known;
    const changes = stamp < 0 ? this.changesOf(id, stamp) : undefined;
    const columns =
      changes === undefined
        ? describeColumns(this.#generate([{ id, stamp }]), 2)
        : this.#single.flatMap((type) => {
            const { name } = type.schema.fields[1]!;
            return describeColumns(type.toBatch([{ id, [name]: changes[name] }]), 1);
          });
    this.#descriptions.set(`${id} ${stamp}`, columns.flat());
    return columns.flat();
  }
}

export function withExtra({ schema, data, numRows }: RecordBatch, value: number | null): RecordBatch {
  const extra = vectorFromArray(Array(numRows).fill(value), EXTRA.type);
  return batchOf([...schema.fields, EXTRA], [...data.children, ...extra.data]);
}

export function withoutExtra(batch: RecordBatch): RecordBatch {
  const { fields } = batch.schema;
  return fields.at(-1)!.name === EXTRA.name
    ? batchOf(fields.slice(0, -1), batch.data.children.slice(0, -1))
    : batch;
}

/** For each column from a position on, the descriptions of its values. */
function describeColumns({ schema, data }: RecordBatch, from: number): string[][] {
  return schema.fields
    .slice(from)
    .map((field, i) => describeRows(batchOf([field], [data.children[from + i]!])));
}

function batchOf(fields: Field[], children: Data[]): RecordBatch {
  return uncheckedBatch(new Schema(fields), children, children[0]!.length);
}
