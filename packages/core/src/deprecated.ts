/**
 * Names that releases have exported from `@khonsu/core/values` and `@khonsu/core/transactions`, and that new
 * code should not use. No store uses the write buffer below: it is a view of the functions on stored values.
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { batchOfColumns, emptyBatchOf } from "./arrow/batch-of-columns.ts";
import { concatWidening } from "./arrow/concat.ts";
import type { KeyValue } from "./arrow/key-value.ts";
import { sameSchema } from "./arrow/same-schema.ts";
import { KhonsuError } from "./errors.ts";
import type { CommitTimestamp } from "./isolation/timestamp.ts";
import { isSameKeyName, keyNameAfter } from "./row-codec/composite-key.ts";
import { columnsOf } from "./row-codec/plain-columns.ts";
import type { RowType } from "./row-codec/row-type.ts";
import type { StoredRow } from "./row-codec/stored-rows.ts";
import type { ChangedRowIds } from "./table/row-table.ts";
import type { ConflictPolicy } from "./transaction/conflict-policy.ts";
import { deleteRows, findRows } from "./values/rows-by-key.ts";
import { appendRows, type StoredValue } from "./values/stored-value.ts";
import { checkKeyColumn, conformRows } from "./values/table-writes.ts";

export {
  /** @deprecated Use `addSizeBounds`. */
  addSizeBounds as addLoads,
  /** @deprecated Use `SizeBounds`. */
  type SizeBounds as Load,
  /** @deprecated Use `sizeBoundsOf`. */
  sizeBoundsOf as loadOf,
} from "./table/capacity.ts";

/**
 * The row with this key in a value, as a plain object that the caller may change.
 *
 * @deprecated Use `findRows` of `@khonsu/core/values`, and `RowType.row`.
 * @internal
 */
export function rowOf<R extends object>(
  value: StoredValue | undefined,
  table: string,
  type: RowType<R>,
  key: KeyValue,
): R | undefined {
  if (value === undefined) return undefined;
  const binding = type.bind(value.schema);
  const found = findRows(value, [key], type.keyColumn, table);
  return found.numRows === 0
    ? undefined
    : (binding.present(binding.format.read(found.data.children, 0)) as R);
}

/**
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if the changes have a value for the key column
 * @deprecated `update` of a table makes this check.
 * @internal
 */
export function checkKeyUnchanged(keyColumn: string, changes: object): void {
  if ((changes as StoredRow)[keyColumn] === undefined) return;
  throw new KhonsuError(
    "KHONSU_INVALID_BATCH",
    `Cannot change ${JSON.stringify(keyColumn)}: it is the key of the row`,
  );
}

/**
 * A plain row, or a row of the batch that it was written in.
 *
 * @deprecated Like `RowsOperation`.
 * @internal
 */
export class ChangedRow {
  readonly key: KeyValue | null;
  readonly source: StoredRow | RecordBatch;
  /** The position in the batch; -1 for a plain row. */
  readonly row: number;

  constructor(key: KeyValue | null, source: StoredRow | RecordBatch, row: number) {
    this.key = key;
    this.source = source;
    this.row = row;
  }
}

/**
 * Marks a deleted row.
 *
 * @deprecated Like `RowsOperation`.
 * @internal
 */
export const DELETED: ChangedRow = /* @__PURE__ */ new ChangedRow(null, {}, -1);

/**
 * @deprecated Like `RowsOperation`.
 * @internal
 */
export interface RowWrite {
  /** Null for a row without a key, which is always added. */
  readonly key: KeyValue | null;
  /** `DELETED` to delete the row. */
  readonly row: ChangedRow;
  /** The key as it appears in a plain row. An array for a key of several columns. */
  readonly plainKey: unknown;
  /** Whether the transaction deleted the row before, so that columns which the write lacks become null. */
  readonly isNew?: boolean | undefined;
  /** Whether conflict resolution must not apply to it. */
  readonly isInsert?: boolean | undefined;
}

/**
 * The newest commits that a write may replace under read committed.
 *
 * @deprecated Like `RowsOperation`.
 * @internal
 */
export interface Baselines {
  readonly row: CommitTimestamp;
  readonly any: CommitTimestamp;
}

/**
 * The change of one row by a transaction.
 *
 * @deprecated Like `RowsOperation`.
 * @internal
 */
export class RowChange implements RowWrite {
  readonly key: KeyValue | null;
  readonly row: ChangedRow;
  readonly plainKey: unknown;
  readonly baselines: Baselines | undefined;
  policy: ConflictPolicy;
  isNew = false;
  isInsert = false;
  /** Whether the transaction has read the row after it wrote it. */
  isReadBack = false;
  /** The results of certifying the row, and the table as a whole. */
  name: { readonly isIgnored?: boolean } | undefined = undefined;
  guard: { readonly isIgnored?: boolean } | undefined = undefined;

  constructor(write: RowWrite, policy: ConflictPolicy, baselines: Baselines | undefined) {
    this.key = write.key;
    this.row = write.row;
    this.plainKey = write.plainKey;
    this.policy = policy;
    this.baselines = baselines;
    if (write.isInsert === true) this.markInsert();
  }

  markInsert(): void {
    this.isInsert = true;
    if (this.policy.onConflict !== "fail") this.policy = { ...this.policy, onConflict: "fail" };
  }

  /** Whether the resolution of a conflict has dropped the change. */
  get isIgnored(): boolean {
    return this.name?.isIgnored === true || this.guard?.isIgnored === true;
  }
}

/**
 * The rows of one table that a transaction changes. The last change of a row wins.
 *
 * @deprecated Use `tx.table`, or `appendRows` and `deleteRows` of `@khonsu/core/values`.
 * @internal
 */
export class RowsOperation {
  readonly kind = "rows";
  readonly keyColumn: string;
  /** The schema of the written rows. */
  readonly schema: Schema;
  readonly #table: string;
  readonly #byKey = new Map<KeyValue, RowChange>();
  readonly #withoutKey: RowChange[] = [];

  constructor(table: string, keyColumn: string, schema: Schema, changes: readonly RowChange[]) {
    this.#table = table;
    this.keyColumn = keyColumn;
    this.schema = schema;
    for (const change of changes) this.#set(change);
  }

  /** A new operation with further changes. @param schema must fit the schema of the earlier rows */
  with(changes: readonly RowChange[], schema: Schema, keyColumn: string = this.keyColumn): RowsOperation {
    const name = keyNameAfter(this.keyColumn, keyColumn);
    const next = new RowsOperation(this.#table, name, schema, this.effective());
    for (const change of changes) next.#set(this.#following(change));
    return next;
  }

  add(change: RowChange): void {
    this.#set(this.#following(change));
  }

  /** The last change of the row with this key. */
  find(key: KeyValue): RowChange | undefined {
    return this.#byKey.get(key);
  }

  /** The row as the transaction has changed it, which then counts as read back. */
  readBack(key: KeyValue): ChangedRow | undefined {
    const own = this.find(key);
    if (own !== undefined) own.isReadBack = true;
    return own?.row;
  }

  hasSchema(schema: Schema): boolean {
    return schema === this.schema || sameSchema(schema, this.schema);
  }

  /** Whether `with` may add such changes without a check against the table. */
  continuesWith(keyColumn: string, schema: Schema): boolean {
    return isSameKeyName(keyColumn, this.keyColumn) && this.hasSchema(schema);
  }

  /** One change for each row, in the order in which the rows were first written. */
  effective(): readonly RowChange[] {
    return [...this.#byKey.values(), ...this.#withoutKey];
  }

  /** Whether it does more than delete rows. */
  get addsRows(): boolean {
    return this.effective().some(({ row }) => row !== DELETED);
  }

  /** Whether the resolution of a conflict has dropped one of the changes. */
  get hasIgnored(): boolean {
    return this.effective().some(({ isIgnored }) => isIgnored);
  }

  /** The value after all changes. */
  viewOver(base: StoredValue | undefined): StoredValue | undefined {
    return this.#apply(base, this.effective());
  }

  /** The value after the changes that no resolution of a conflict has dropped. */
  merge(base: StoredValue | undefined): StoredValue | undefined {
    const kept = this.effective().filter(({ isIgnored }) => !isIgnored);
    return this.#apply(base, kept);
  }

  #apply(base: StoredValue | undefined, changes: readonly RowChange[]): StoredValue | undefined {
    const { keyColumn, schema } = this;
    const table = this.#table;
    const puts = changes.filter(({ row }) => row !== DELETED);
    if (base === undefined && puts.length === 0) return undefined;
    checkKeyColumn(base, keyColumn, table);
    let value: StoredValue = base ?? emptyBatchOf(schema);
    const keys = changes.flatMap(({ key, row }) => (row === DELETED && key !== null ? [key] : []));
    const deleted = findRows(value, keys, keyColumn, table);
    if (deleted.numRows > 0) value = deleteRows(value, deleted, keyColumn, table);
    if (puts.length === 0) return value;
    const rows = concatWidening(puts.map(({ row }) => batchOfRow(schema, row)));
    const fitting = conformRows(value, rows, keyColumn, table, true, (row) => puts[row]!.isNew);
    return appendRows(value, fitting, keyColumn, table);
  }

  #set(change: RowChange): void {
    if (change.key === null) this.#withoutKey.push(change);
    else this.#byKey.set(change.key, change);
  }

  /** A change inherits the "new" and "inserted" flags from an earlier change of the same row. */
  #following(change: RowChange): RowChange {
    const earlier = change.key === null ? undefined : this.find(change.key);
    if (earlier === undefined) return change;
    change.isNew = earlier.isNew || earlier.row === DELETED;
    if (earlier.isInsert) change.markInsert();
    return change;
  }
}

function batchOfRow(schema: Schema, { source, row }: ChangedRow): RecordBatch {
  if (row >= 0) return (source as RecordBatch).slice(row, row + 1);
  return batchOfColumns(schema, columnsOf(schema, [source as StoredRow]));
}

/** @deprecated Use `ChangedRowIds`. */
export type ChangedPlaces = ChangedRowIds;
