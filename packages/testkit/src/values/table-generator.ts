/**
 * Generates the rows of a table with real values. A row is a function of its id and its stamp, so a model of
 * a store needs to keep only these two numbers, and a reader can check every other column against them.
 */

import {
  Binary,
  type DataType,
  Dictionary,
  Field,
  Int8,
  Int32,
  List,
  makeData,
  RecordBatch,
  Schema,
  Struct,
  TimestampNanosecond,
  Uint8,
  Utf8,
  Utf8View,
} from "@khonsu/core/apache-arrow";
import { concatWidening } from "@khonsu/core/values";
import { buildData, buildSliced, DictionaryFull, type Model } from "./build-data.ts";
import { randomModels } from "./models.ts";
import { Random } from "./random.ts";
import { describeModel, describeRows } from "./read-models.ts";
import { randomType, TYPE_CASES, withFixedDictionaryIds } from "./types.ts";

/** The first two columns of a generated table, both Int32. */
export interface GeneratedRow {
  /** The key column. */
  readonly id: number;
  /** Selects the values of the other columns. */
  readonly stamp: number;
}

export const COLUMN_KINDS = [
  "category",
  "ordered",
  "tags",
  "view",
  "nanos",
  "blob",
  "any",
  "nested",
] as const;

/**
 * - `category`, `ordered`: dictionaries with 8-bit indices and slightly more values than these address
 * - `tags`: lists of such categories, so that a few rows reach the limit
 * - `view`: string views. `nanos`: timestamps in nanoseconds, beyond the safe integers
 * - `blob`: bytes, from one up to `blobBytesMax`
 * - `any`: one of the types of apache-arrow. `nested`: a random type, two levels deep
 */
export type ColumnKind = (typeof COLUMN_KINDS)[number];

export interface TableGeneratorOptions {
  /** The columns after `id` and `stamp`: kinds, or makers of types. Default: one to four random kinds. */
  readonly columns?: readonly (ColumnKind | (() => DataType))[];
  /** The largest value of a `blob` column, in bytes. Most are much smaller. Default 1,000. */
  readonly blobBytesMax?: number;
}

interface Column {
  readonly type: DataType;
  readonly generate: (random: Random) => Model;
}

const encoder = new TextEncoder();
const NULL_ONE_IN = 8;
const CATEGORIES = 136;
const TAGS_MAX = 48;

export class TableGenerator {
  readonly schema: Schema;
  readonly #seed: number;
  readonly #columns: readonly Column[];

  constructor(seed: number, { columns, blobBytesMax = 1000 }: TableGeneratorOptions = {}) {
    const random = new Random(seed);
    const kinds = columns ?? random.shuffle(COLUMN_KINDS).slice(0, 1 + random.below(4));
    this.#seed = seed;
    this.#columns = withFixedDictionaryIds(() =>
      kinds.map((kind, position) =>
        typeof kind === "string" ? columnOf(kind, position, random, blobBytesMax) : anyOf(kind()),
      ),
    );
    const names = kinds.map((kind, i) => `${typeof kind === "string" ? kind : "given"}${i}`);
    this.schema = new Schema([
      new Field("id", new Int32(), false),
      new Field("stamp", new Int32(), false),
      ...this.#columns.map(({ type }, i) => new Field(names[i]!, type, true)),
    ]);
  }

  /**
   * The rows as a batch. Half of the batches are slices, whose dictionaries have unused values. A batch has
   * wider index types than `schema` only if its rows need them.
   */
  batch(rows: readonly GeneratedRow[]): RecordBatch {
    const random = new Random(rows.reduce((seed, { id, stamp }) => mix(mix(seed, id), stamp), this.#seed));
    try {
      return this.#build(rows, rows.length > 0 && random.chance(), random);
    } catch (error) {
      if (!(error instanceof DictionaryFull)) throw error;
      if (rows.length === 1) return this.#build(rows, false, random);
      const middle = rows.length >> 1;
      return concatWidening([this.batch(rows.slice(0, middle)), this.batch(rows.slice(middle))]);
    }
  }

  /**
   * The ids and stamps of a batch that a store has returned.
   *
   * @throws Error if another column of a row differs from what was generated, in any bit
   */
  check(batch: RecordBatch): GeneratedRow[] {
    const [ids, stamps] = batch.data.children;
    return describeRows(batch).map((found, at) => {
      const row: GeneratedRow = { id: ids!.values[at], stamp: stamps!.values[at] };
      const expected = describeModel(this.#modelsOf(row));
      if (found !== expected) throw new Error(`Row ${at} of ${batch.schema} is ${found}, not ${expected}`);
      return row;
    });
  }

  #modelsOf({ id, stamp }: GeneratedRow): Model[] {
    const random = new Random(mix(mix(this.#seed, id), stamp));
    const numbers = [id, stamp].map((number) => new Uint8Array(Int32Array.of(number).buffer));
    return [...numbers, ...this.#columns.map(({ generate }) => generate(random))];
  }

  #build(rows: readonly GeneratedRow[], isSliced: boolean, random: Random): RecordBatch {
    const { fields } = this.schema;
    const models = rows.map((row) => this.#modelsOf(row));
    const padding = isSliced ? this.#modelsOf({ id: -1, stamp: random.below(2 ** 30) }) : undefined;
    const children = fields.map(({ type }, i) => {
      const values = models.map((row) => row[i]!);
      return padding === undefined
        ? buildData(type, values, random)
        : buildSliced(type, values, random, [padding[i]!]);
    });
    const data = makeData({ type: new Struct(fields), length: rows.length, nullCount: 0, children });
    return new RecordBatch(this.schema, data);
  }
}

/** @param id for a dictionary of the column */
function columnOf(kind: ColumnKind, id: number, random: Random, blobBytesMax: number): Column {
  switch (kind) {
    case "category":
      return nullable(new Dictionary(new Utf8(), new Int8(), id), (each) => category(each, CATEGORIES));
    case "ordered":
      return nullable(new Dictionary(new Utf8(), new Int8(), id, true), (each) => category(each, CATEGORIES));
    case "tags": {
      const isSigned = random.chance();
      const item = new Dictionary(new Utf8(), isSigned ? new Int8() : new Uint8(), id);
      return nullable(new List(new Field("item", item, true)), (each) =>
        Array.from({ length: each.below(TAGS_MAX) }, () => category(each, (isSigned ? 2 : 4) * CATEGORIES)),
      );
    }
    case "nanos":
      return nullable(new TimestampNanosecond("UTC"), (each) => each.bytes(8));
    case "blob":
      return nullable(new Binary(), (each) => blob(each, blobBytesMax));
    case "view":
      return anyOf(new Utf8View());
    case "any":
      return anyOf(random.pick(TYPE_CASES).make());
    case "nested":
      return anyOf(randomType(random, 2));
  }
}

function nullable(type: DataType, generate: Column["generate"]): Column {
  return { type, generate: (random) => (random.chance(NULL_ONE_IN) ? null : generate(random)) };
}

function anyOf(type: DataType): Column {
  return { type, generate: (random) => randomModels(type, 1, random, NULL_ONE_IN)[0]! };
}

function category(random: Random, count: number): Uint8Array {
  return encoder.encode(`c${random.below(count)}`);
}

/** The logarithm of the length is uniform, so every size from one byte on occurs. */
function blob(random: Random, bytesMax: number): Uint8Array {
  const length = Math.round(bytesMax ** (random.below(101) / 100));
  const bytes = new Uint8Array(length).fill(random.below(256));
  bytes.set(random.bytes(Math.min(length, 8)));
  return bytes;
}

function mix(seed: number, value: number): number {
  return new Random(Math.imul(seed, 0x9e3779b1) ^ value).below(2 ** 32);
}
