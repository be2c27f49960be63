/** The shapes: a plain table, and tables that differ from it in one feature. Rows are numbered from 0. */
import {
  createdAt,
  date,
  decimal,
  list,
  optional,
  type Row,
  type RowType,
  type RowTypeOptions,
  rowType,
  struct,
  uuid,
  vector,
  withDefault,
} from "@khonsu/core";
import { Binary, Dictionary, Int16, Int32, Int64, Utf8 } from "apache-arrow";

/** The row `n` belongs to the shelf `n % SHELVES`. */
export const SHELVES = 100;

type Columns = Parameters<typeof rowType>[0];

export interface Shape {
  readonly type: RowType<Row, string, unknown>;
  keyOf(n: number): unknown;
  /** The row as it is inserted, without the columns that have a default. */
  rowOf(n: number): Row;
}

interface Feature extends Partial<RowTypeOptions<string, readonly string[], string>> {
  readonly columns?: Columns;
  /** The values of `columns`. */
  readonly valuesOf?: (n: number) => Row;
  readonly keyOf?: Shape["keyOf"];
}

const [int, text] = [new Int32(), new Utf8()];

function shape({ columns, valuesOf, keyOf = (n) => n, key, indexes, ...options }: Feature): Shape {
  const all = { id: int, shelf: int, label: text, stock: int, ...columns };
  const rest = { ...options, indexes: { byShelf: { on: ["shelf", "label"] }, ...indexes } };
  return {
    type: rowType(all as Columns, { ...rest, key: (key ?? "id") as string }) as unknown as Shape["type"],
    keyOf,
    // The labels sort as the numbers do, so a new row never enters the first page of its shelf.
    rowOf: (n) => ({ id: n, shelf: shelfOf(n), label: `item ${1e7 + n}`, stock: 0, ...valuesOf?.(n) }),
  };
}

function keyedBy(type: Columns[string], keyOf: Shape["keyOf"]): Shape {
  return shape({ columns: { id: type }, keyOf, valuesOf: (n) => ({ id: keyOf(n) }) });
}

function column(type: Columns[string], detailOf: (n: number) => unknown): Feature {
  return { columns: { detail: type }, valuesOf: (n) => ({ detail: detailOf(n) }) };
}

export function shelfOf(n: number): number {
  return n % SHELVES;
}

/** Distinct for each row, and in no order. */
function codeOf(n: number): string {
  return `sku-${((n * 48_271) % 2_147_483_647).toString(36)}`;
}

const BY_SHELF: Feature = { key: ["shelf", "id"], keyOf: (n) => [shelfOf(n), n] };
const PARTITIONS: Feature = { ...BY_SHELF, partitionBy: ["shelf"] };
const CHECK: Feature = { checks: { inStock: ["stock", ">=", 0] } };

/** By the names of their tables. An update assigns only `stock`. */
export const SHAPES = {
  plain: shape({}),
  textKey: keyedBy(text, codeOf),
  bigintKey: keyedBy(new Int64(), BigInt),
  compositeKey: shape(BY_SHELF),
  optionalText: shape(column(optional(text), (n) => (n % 3 === 0 ? null : "fragile"))),
  longText: shape(column(text, (n) => codeOf(n).padEnd(800, " and so on"))),
  bytes: shape(column(new Binary(), (n) => Uint8Array.from({ length: 24 }, (_, i) => n + i))),
  date: shape(column(date(), (n) => new Date(Date.UTC(2026, 0, 1, 0, n)))),
  decimal: shape(column(decimal(10, 2), (n) => `${n}.99`)),
  dictionary: shape(column(new Dictionary(text, new Int16()), (n) => `colour ${n % 12}`)),
  list: shape(column(list(text), (n) => [`size ${n % 5}`, `colour ${n % 12}`])),
  struct: shape(column(struct({ maker: text, grams: int }), (n) => ({ maker: `maker ${n % 30}`, grams: n }))),
  vector: shape(column(vector(64), (n) => new Float32Array(64).fill(n / 4))),
  uniqueIndex: shape({ ...column(text, codeOf), indexes: { byDetail: { on: ["detail"], unique: true } } }),
  defaults: shape({ columns: { serial: uuid(), added: createdAt(), unit: withDefault(text, "piece") } }),
  checkOnAssigned: shape(CHECK),
  checkOnUnassigned: shape({ checks: { labelled: ["label", "<>", ""] } }),
  reference: shape({ references: { onShelf: { on: ["shelf"], table: "shelves" } } }),
  partitions: shape(PARTITIONS),
  checkAndPartitions: shape({ ...CHECK, ...PARTITIONS }),
  /** Its ratio to the plain shape shows the noise of a run. */
  plainAgain: shape({}),
} as const satisfies Record<string, Shape>;

export type ShapeName = keyof typeof SHAPES;
export const SHAPE_NAMES = Object.keys(SHAPES) as ShapeName[];

/** The parent of the shape `reference`. */
export const Shelf = rowType({ id: int }, { key: "id" });
