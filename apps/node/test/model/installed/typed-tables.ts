/** Tables for each column type: as a value, as the key and in a composite key, with and without an index. */

import { isDeepStrictEqual } from "node:util";
import {
  type Column,
  date,
  decimal,
  isKhonsuError,
  list,
  optional,
  type RowType,
  rowType,
  struct,
  vector,
} from "@khonsu/core";
import { buildData, Random, randomModels, TYPE_CASES } from "@khonsu/testkit/internal";
import { type DataType, Int32, makeData, RecordBatch, Utf8 } from "apache-arrow";
import { olderType } from "./older-arrow.ts";

export type AnyRow = Record<string, unknown>;

/**
 * The row with the number `id` has `values[id]` in `k`, if the table has that column. `v` is any of the
 * values, or null.
 */
export interface TypedTable {
  readonly type: RowType<AnyRow, string, unknown>;
  readonly values: readonly unknown[];
  /** Whether the values have an order. If so, an index is on `v`, and otherwise on `id`. */
  readonly isOrdered: boolean;
}

interface Kind {
  readonly name: string;
  readonly column: DataType | Column;
  readonly values: readonly unknown[];
}

const VALUES_MAX = 4;

const CONVERTED: readonly Kind[] = [
  { name: "date", column: date(), values: [0, -1, 1e12].map((ms) => new Date(ms)) },
  { name: "decimal", column: decimal(9, 2), values: ["0.00", "-1.50", "1234567.89"] },
  { name: "list", column: list(optional(date())), values: [[], [null], [new Date(7), null]] },
  { name: "vector", column: vector(2), values: [Float32Array.of(0, 1), Float32Array.of(-1.5, 2)] },
  {
    name: "struct",
    column: struct({ at: optional(date()), tags: list(olderType(new Utf8())) }),
    values: [
      { at: null, tags: [] },
      { at: new Date(7), tags: ["ø"] },
    ],
  },
];

export function typedTables(): Map<string, TypedTable> {
  const bare = TYPE_CASES.map(({ name, make }): Kind => {
    const type = make();
    return { name, column: olderType(type), values: valuesOf(type) };
  });
  const tables = new Map<string, TypedTable>();
  for (const { name, column, values } of [...bare, ...CONVERTED]) {
    for (const key of values.length === 0 ? ["id"] : ["id", "k", ["k", "id"]]) {
      const columns = {
        id: new Int32(),
        ...(key !== "id" && { k: column }),
        v: optional(column as DataType),
      };
      const unindexed = typeOf(columns, key, undefined);
      if (unindexed === undefined) continue;
      const byValue = typeOf(columns, key, "v");
      const [indexed, isOrdered] = [byValue ?? typeOf(columns, key, "id")!, byValue !== undefined];
      tables.set(`typed/${name}, by ${key}`, { type: unindexed, values, isOrdered });
      tables.set(`typed/${name}, by ${key}, indexed`, { type: indexed, values, isOrdered });
    }
  }
  return tables;
}

/** Undefined if the type cannot be a key, or cannot be indexed. */
function typeOf(columns: object, key: unknown, indexed: string | undefined): TypedTable["type"] | undefined {
  const indexes = indexed === undefined ? {} : { index: { on: [indexed] } };
  try {
    return rowType(columns as never, { key, indexes } as never) as never;
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_UNSUPPORTED_TYPE")) return undefined;
    throw error;
  }
}

/** Values that a column returns as they were written, and that also differ as keys. */
function valuesOf(type: DataType): unknown[] {
  const random = new Random(1);
  const codec = typeOf({ id: new Int32(), v: optional(type) }, "id", undefined)!;
  const id = makeData({ type: new Int32(), data: new Int32Array(40) });
  const batch = new RecordBatch({ id, v: buildData(type, randomModels(type, 40, random), random) });
  const values: unknown[] = [];
  for (let row = 0; row < batch.numRows && values.length < VALUES_MAX; row++) {
    try {
      const { v } = codec.row(batch, row);
      const isKept = isDeepStrictEqual(codec.row(codec.toBatch([{ id: 0, v }])).v, v);
      const isPlain = v !== null && !Object.is(v, -0) && !Number.isNaN(v);
      if (isKept && isPlain && !values.some((each) => isDeepStrictEqual(each, v))) values.push(v);
    } catch (error) {
      // Random bits need not be a value of their type.
      if (!isKhonsuError(error, "KHONSU_INVALID_BATCH")) throw error;
    }
  }
  return values;
}
