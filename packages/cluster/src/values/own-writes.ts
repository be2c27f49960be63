/**
 * Applies a transaction's own writes to a value that it has read from a shard. The engine computes the result
 * on a `Table`, so an immutable `Rows` is converted to one and back.
 */
import {
  type AddedRows,
  type CombineUpserts,
  type MergeOperation,
  NEWEST,
  Table,
} from "@khonsu/core/internal";
import { Rows } from "./rows.ts";
import { appendRows, type StoredValue } from "./stored-value.ts";

/** Each value has one counterpart, so that results stay cached and indexes are built once. */
const tables = new WeakMap<Rows, Table>();
const views = new WeakMap<Table, Rows>();

/** The value after all steps, as `MergeOperation.resultOver` gives it. @internal */
export function applySteps(steps: MergeOperation, base: StoredValue | undefined): StoredValue | undefined {
  if (base instanceof Rows && !tables.has(base))
    tables.set(base, new Table(steps.key, base.store().copy(), base.keyColumn, base.declaration));
  const value = base instanceof Rows ? tables.get(base) : base;
  const result = steps.resultOver(value, NEWEST);
  if (result === value) return base;
  if (!(result instanceof Table)) return result;
  if (!views.has(result)) views.set(result, Rows.of(result));
  return views.get(result);
}

/** All rows that a cluster's transaction has added in one step. @internal */
export function valueOfAdded({ rows }: Pick<AddedRows, "rows">): StoredValue {
  // Only `combineUpserts` makes rows that are not plain.
  return rows as StoredValue;
}

/** @internal */
export const combineUpserts: CombineUpserts = (rows, later, keyColumn, key) =>
  appendRows(valueOfAdded({ rows }), later, keyColumn, key);
