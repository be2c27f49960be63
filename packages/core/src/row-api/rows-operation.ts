/**
 * The rows of one table that a transaction on a cluster changes, until they are sent to its shard. Each row
 * keeps its conflict policy, and conflicts independently (RW-3 in docs/internals/spec/isolation.md).
 */

import type { Schema } from "apache-arrow";
import { rebuildBatch } from "../arrow/concat.ts";
import { isSameKey, type KeyValue } from "../arrow/key-value.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { doRowsFit } from "../arrow/schema.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { isSameKeyName, keyNameAfter } from "../row-codec/composite-key.ts";
import { type ChangedRow, DELETED } from "../table/changed-row.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import { Rows } from "../table/rows.ts";
import { type StoredValue, tableToChange } from "../table/stored-value.ts";
import { checkKeyColumn, conformWrites } from "../table-rules/table-writes.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";

/** The newest commits that a write may replace under read committed. @internal */
export interface Baselines {
  readonly row: CommitTimestamp;
  readonly any: CommitTimestamp;
}

/** The change of one row by a transaction. @internal */
export class RowChange implements RowWrite {
  readonly key: KeyValue | null;
  readonly row: RowWrite["row"];
  readonly plainKey: unknown;
  isNew = false;
  isInsert = false;
  policy: ConflictPolicy;
  readonly baselines: Baselines | undefined;
  /** Whether the transaction has read the row after it wrote it. */
  isReadBack = false;

  constructor(write: RowWrite, policy: ConflictPolicy, baselines: Baselines | undefined) {
    this.key = write.key;
    this.row = write.row;
    this.plainKey = write.plainKey;
    this.policy = policy;
    this.baselines = baselines;
    if (write.isInsert === true) this.markInsert();
  }

  /** @internal */
  markInsert(): void {
    this.isInsert = true;
    if (this.policy.onConflict !== "fail") this.policy = { ...this.policy, onConflict: "fail" };
  }
}

/** The result of `viewOver` after a number of changes. */
interface View {
  readonly base: StoredValue | undefined;
  readonly value: StoredValue | undefined;
  readonly length: number;
  /** Detects whether a rollback to a savepoint has replaced these changes. */
  readonly last: RowChange;
}

/** At this many changes, lookups switch from a linear search to a map. */
const SEARCHED_MAX = 8;

/** @internal */
export class RowsOperation {
  readonly kind = "rows";
  readonly #table: string;
  readonly #keyColumn: string;
  /** The schema of the written rows. */
  readonly #schema: Schema;
  /**
   * The changes in call order. The last change of a row wins. Later operations of the transaction share the
   * list, and each has its own length: a savepoint rolls back to a shorter one.
   */
  readonly #changes: RowChange[];
  readonly #length: number;
  #lastByKey: Map<KeyValue, RowChange> | undefined = undefined;
  /** The last result: a transaction that reads its own rows back needs the same one at the commit. */
  #lastBase: StoredValue | undefined | null = null;
  #lastResult: StoredValue | undefined = undefined;
  #view: View | undefined = undefined;

  constructor(table: string, keyColumn: string, schema: Schema, changes: RowChange[]) {
    this.#table = table;
    this.#keyColumn = keyColumn;
    this.#schema = schema;
    this.#changes = changes;
    this.#length = changes.length;
  }

  get keyColumn(): string {
    return this.#keyColumn;
  }

  get schema(): Schema {
    return this.#schema;
  }

  /** @param schema must fit the schema of the earlier rows. */
  with(changes: readonly RowChange[], schema: Schema, keyColumn: string = this.#keyColumn): RowsOperation {
    const isLast = this.#changes.length === this.#length;
    const all = isLast ? this.#changes : this.#changes.slice(0, this.#length);
    for (const change of changes) all.push(this.#following(change));
    const next = new RowsOperation(this.#table, keyNameAfter(this.#keyColumn, keyColumn), schema, all);
    next.#view = this.#view;
    // The map moves to the next operation. This one needs it again only after a rollback to a savepoint.
    next.#lastByKey = this.#lastByKey && withChanges(this.#lastByKey, changes);
    this.#lastByKey = undefined;
    return next;
  }

  /** The last change of the row with this key. */
  find(key: KeyValue): RowChange | undefined {
    const changes = this.#changes;
    if (this.#length > SEARCHED_MAX) return this.#byKey().get(key);
    for (let i = this.#length - 1; i >= 0; i--) {
      if (isSameKey(changes[i]!.key, key)) return changes[i];
    }
    return undefined;
  }

  /**
   * The row as the transaction has changed it, which then counts as read back. Undefined: it is unchanged.
   *
   * @internal
   */
  readBack(key: KeyValue): ChangedRow | undefined {
    const own = this.find(key);
    if (own !== undefined) own.isReadBack = true;
    return own?.row;
  }

  /** @internal */
  hasSchema(schema: Schema): boolean {
    return schema === this.#schema || sameSchema(schema, this.#schema);
  }

  /**
   * Whether `with` may add these changes without a check against the table.
   *
   * @internal
   */
  continuesWith(keyColumn: string, schema: Schema): boolean {
    return isSameKeyName(keyColumn, this.#keyColumn) && this.hasSchema(schema);
  }

  /**
   * The rows of `merge`, for reading by key or by index. A later call applies only the changes made since the
   * last one, so reads between writes cost no more than the writes. The order of rows may differ from that of
   * `merge`.
   *
   * @internal
   */
  viewOver(base: StoredValue | undefined): StoredValue | undefined {
    const view = this.#view;
    const isCurrent =
      view !== undefined && view.base === base && this.#changes[view.length - 1] === view.last;
    const from = isCurrent && view.length <= this.#length ? view.length : 0;
    if (from === this.#length) return view!.value;
    const changes = lastOfEach(this.#changes.slice(from, this.#length));
    const value = this.#apply(from === 0 ? base : view!.value, changes);
    this.#view = { base, value, length: this.#length, last: this.#changes[this.#length - 1]! };
    return value;
  }

  /** One change for each row, in the order in which the rows were first written. */
  effective(): readonly RowChange[] {
    const changes = this.#own();
    if (changes.length <= SEARCHED_MAX && areOfDifferentRows(changes)) return changes;
    const byKey = this.#byKey();
    const withoutKey = changes.filter(({ key }) => key === null);
    return withoutKey.length === 0 ? [...byKey.values()] : [...byKey.values(), ...withoutKey];
  }

  /**
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`
   * if the rows do not fit the current table.
   */
  merge(base: StoredValue | undefined): StoredValue | undefined {
    if (this.#lastBase !== base) {
      this.#lastResult = this.#apply(base, this.effective());
      this.#lastBase = base;
    }
    return this.#lastResult;
  }

  #apply(base: StoredValue | undefined, changes: readonly RowChange[]): StoredValue | undefined {
    let value = base;
    if (value === undefined) {
      if (changes.every(({ row }) => row === DELETED)) return undefined;
      value = rebuildBatch({ schema: this.#schema, metadata: new Map() }, []);
    }
    checkKeyColumn(value, this.#keyColumn, this.#table);
    const table = this.#tableOf(value);
    const fitting = doRowsFit(table.schema, this.#schema)
      ? changes
      : conformWrites(table, changes, this.#schema, this.#keyColumn, this.#table).writes;
    const result = table.apply(fitting, this.#table);
    // Nothing has changed, regardless of the value's representation.
    return result === table && base !== undefined ? base : result;
  }

  /** A change inherits the "new" and "inserted" flags from an earlier change of the same row. */
  #following(change: RowChange): RowChange {
    const earlier = change.key === null ? undefined : this.find(change.key);
    if (earlier === undefined) return change;
    change.isNew = earlier.isNew || earlier.row === DELETED;
    if (earlier.isInsert) change.markInsert();
    return change;
  }

  #tableOf(value: StoredValue): Rows {
    if (value instanceof Rows && value.keyColumn === this.#keyColumn) return value;
    return tableToChange(value, keyColumnIndex(value.schema, this.#keyColumn, this.#table), this.#keyColumn);
  }

  #own(): readonly RowChange[] {
    if (this.#changes.length === this.#length) return this.#changes;
    return this.#changes.slice(0, this.#length);
  }

  #byKey(): Map<KeyValue, RowChange> {
    this.#lastByKey ??= withChanges(new Map(), this.#own());
    return this.#lastByKey;
  }
}

function lastOfEach(changes: readonly RowChange[]): readonly RowChange[] {
  if (changes.length === 1) return changes;
  return [...withChanges(new Map(), changes).values(), ...changes.filter(({ key }) => key === null)];
}

function withChanges(
  byKey: Map<KeyValue, RowChange>,
  changes: readonly RowChange[],
): Map<KeyValue, RowChange> {
  for (const change of changes) if (change.key !== null) byKey.set(change.key, change);
  return byKey;
}

/** Whether all changes have keys, and the keys are distinct. */
function areOfDifferentRows(changes: readonly RowChange[]): boolean {
  for (let i = 0; i < changes.length; i++) {
    const { key } = changes[i]!;
    if (key === null) return false;
    for (let j = 0; j < i; j++) if (isSameKey(changes[j]!.key, key)) return false;
  }
  return true;
}
