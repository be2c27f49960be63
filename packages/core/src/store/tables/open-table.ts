/**
 * A table as an embedded transaction sees it by one key: where it finds rows, which reads it records, and
 * where its changes go.
 *
 * If the committed value is a table by that key, and the transaction has changed at most rows of it, reads
 * and writes conflict by row. Otherwise they read and write the whole key (RW-9).
 */

import type { Schema } from "apache-arrow";
import type { TableAccess } from "../../access/table-access.ts";
import { emptyBatchOf } from "../../arrow/batch-of-columns.ts";
import { type HiddenRuns, hiddenRunsIn } from "../../engine/hidden-runs.ts";
import type { RowIndex } from "../../engine/indexes/row-index.ts";
import { countInRange, selectRows } from "../../engine/range-scan.ts";
import { type Baselines, type PendingRow, RowBuffer } from "../../engine/row-buffer.ts";
import { isTableBy, Table } from "../../engine/table.ts";
import { completeRow, entryOf, type Found, rowKeyOf, type TableReader } from "../../engine/table-reader.ts";
import { TableReads } from "../../engine/table-reads.ts";
import { tableBy, type Value } from "../../engine/value.ts";
import { appended } from "../../isolation/growing-list.ts";
import type { DeferredRead } from "../../isolation/open-transactions.ts";
import type { Version } from "../../isolation/version-chain.ts";
import { WriteEntry } from "../../isolation/write-set.ts";
import { columnsOfKey, isSameKeyName } from "../../row-codec/composite-key.ts";
import { isSameRowKey, keyValueOf, type RowKey } from "../../row-codec/row-key.ts";
import type { SomeRowType } from "../../schema/row-type.ts";
import { keyMismatch } from "../../table/definition.ts";
import { FIRST, type IndexQuery, type IndexRange, LAST, rangeRead } from "../../table/index-range.ts";
import {
  hasUncertainBaselines,
  noteRowRead,
  noteRowWrite,
  readTimesOf,
} from "../../transaction/baselines.ts";
import type { ConflictPolicy, Entry } from "../../transaction/conflict-policy.ts";
import { MergeOperation, OwnValue } from "../../transaction/merge-operation.ts";
import {
  definingValue,
  noteDefinitionRead,
  noteRefusal,
  readCommitted,
  tableReadsOf,
} from "../../transaction/reads.ts";
import { conflictingRows, pastReplacements } from "../../transaction/replaced-rows.ts";
import { BufferedRows, type TransactionState } from "../../transaction/transaction-state.ts";
import { continueWrite, startOf, stepsOf } from "../../transaction/writes.ts";
import { markReadBack } from "./read-back.ts";

export class OpenTable implements TableAccess, TableReader, DeferredRead {
  declare table: Table;
  declare readonly snapshot: number;
  /** The transaction's changes on top of `table`. */
  declare buffer: RowBuffer | undefined;
  declare private readonly state: TransactionState;
  declare private readonly keyColumn: string;
  /** The committed value, or the one that earlier writes have made of it. Undefined if the key is absent. */
  declare private below: Value | undefined;
  /** Defined if reads and writes conflict by row. */
  declare private version: Version<Value> | undefined;
  declare private entry: Entry | undefined;
  /** Null until the first read. */
  declare private reads: TableReads | undefined | null;
  /** The first read, if that was deferred: its key, and the id of its row or -1. */
  declare private deferredKey: RowKey | undefined;
  declare private deferredRowId: number;
  declare private revision: number;
  /** The changes by another key that `table` includes. Their handle adds to them without a new entry. */
  declare private included: { readonly buffer: RowBuffer; readonly revision: number } | undefined;

  private constructor(
    state: TransactionState,
    keyColumn: string,
    version: Version<Value> | undefined,
    entry: Entry | undefined,
    snapshot: number,
  ) {
    const value = version?.value;
    this.table = value as Table;
    this.snapshot = snapshot;
    this.buffer = undefined;
    this.state = state;
    this.keyColumn = keyColumn;
    this.below = value;
    this.version = version;
    this.entry = entry;
    this.reads = null;
    this.deferredKey = undefined;
    this.deferredRowId = -1;
    this.revision = state.writes.revision;
    this.included = undefined;
  }

  /**
   * @param schema the columns of the table if the key is absent
   * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`; the errors of the transaction's earlier writes
   */
  static of(state: TransactionState, name: string, keyColumn: string, schema: Schema): OpenTable {
    const open = new OpenTable(state, keyColumn, state.visible(name), state.entry(name), state.snapshot);
    if (open.entry !== undefined || !isTableBy(open.below, keyColumn)) open.includeOwnWrites(name, schema);
    return open;
  }

  /** The committed table, if the transaction has added batches to it and kept its definition. */
  static belowSteps(state: TransactionState, name: string, keyColumn: string): OpenTable | undefined {
    const entry = state.entry(name);
    if (entry?.operation.kind !== "merge" || entry.ownsDefinition === true) return undefined;
    const open = new OpenTable(state, keyColumn, state.visible(name), undefined, state.snapshot);
    return isTableBy(open.below, keyColumn) ? open : undefined;
  }

  /** Finds the table if the transaction has written the key, or its value is no such table. */
  private includeOwnWrites(name: string, schema: Schema): void {
    const { below: value, keyColumn } = this;
    const operation = this.entry?.operation;
    const buffer = operation instanceof BufferedRows ? operation : undefined;
    const hasOnlyRows = buffer !== undefined || operation?.kind === "ensure";
    if (hasOnlyRows && isTableBy(value, keyColumn) && (buffer === undefined || buffer.fits(value))) {
      this.buffer = buffer;
      return;
    }
    try {
      this.useWholeValue(name, schema);
    } catch (error) {
      throw noteRefusal(this.state, name, error, operation !== undefined);
    }
  }

  private useWholeValue(name: string, schema: Schema): void {
    const { below: value, keyColumn } = this;
    const below = this.valueBelow(name, value);
    // Under read committed, the table of the buffer may have been dropped with its rows.
    const seen = below === undefined ? this.buffer?.table : undefined;
    this.version = undefined;
    this.below = below;
    this.table =
      seen?.numRows === 0
        ? seen
        : tableBy(below ?? emptyBatchOf(seen?.schema ?? schema), keyColumn, name, this.snapshot);
    this.revision = this.state.writes.revision;
  }

  /** False once another handle has changed the write set, or newer commits have become visible. */
  get isCurrent(): boolean {
    const included = this.included;
    if (included !== undefined && included.revision !== included.buffer.revision) return false;
    return this.revision === this.state.writes.revision && this.snapshot === this.state.snapshot;
  }

  get exists(): boolean {
    return this.below !== undefined || this.buffer !== undefined;
  }

  /** Whether the value has this key, or gets it by the changes. Deleting absent rows gives it none. */
  get hasKey(): boolean {
    const hasEffect = ({ rowKey: key, cells }: PendingRow) =>
      cells !== undefined || (key !== null && this.table.rowIdAt(key, this.snapshot) >= 0);
    return isTableBy(this.below, this.keyColumn) || this.buffer?.rows.findLast(hasEffect) !== undefined;
  }

  get hasRules(): boolean {
    return this.table.definition?.rules !== undefined;
  }

  get writesWholeRows(): boolean {
    return this.state.active.isReadCommitted;
  }

  noteRead(): TableReads | undefined {
    if (this.reads === null) {
      const { state, version } = this;
      if (version === undefined) this.noteWholeRead();
      if (this.needsReadTimes) readTimesOf(state, this.table.name).note(this.snapshot);
      this.reads = version === undefined ? undefined : tableReadsOf(state, version);
    }
    return this.reads;
  }

  noteRefusal(error: unknown): unknown {
    // Other rows might have refused the earlier writes first, with another error.
    const hasCheckedRows = this.version === undefined && this.entry !== undefined;
    return noteRefusal(this.state, this.table.name, error, hasCheckedRows);
  }

  /** False if the transaction has replaced the value, and so reads no committed rows. */
  private get needsReadTimes(): boolean {
    if (!this.state.active.isReadCommitted) return false;
    const kind = this.entry?.operation.kind;
    return kind !== "put" && kind !== "delete";
  }

  private noteWholeRead(): void {
    const { entry, state } = this;
    const { name } = this.table;
    const kind = entry?.operation.kind;
    if (kind === "put") noteDefinitionRead(state, name);
    else if (kind !== "delete") readCommitted(state, name, true);
    if (entry !== undefined && kind !== "ensure") entry.isReadBack = true;
  }

  find(key: RowKey, isLookup = false): Found | undefined {
    const own = this.buffer?.find(key);
    if (own !== undefined) return this.readBack(key, own);
    let found: Found | undefined;
    try {
      found = this.table.rowAt(key, this.snapshot);
    } finally {
      // The error for a value that repeats a key depends on the read too.
      this.noteRow(key, typeof found === "number" ? found : -1, isLookup);
    }
    return found;
  }

  mayHave(key: RowKey): boolean {
    const own = this.buffer?.find(key);
    try {
      return (own === undefined ? this.table.rowAt(key, this.snapshot) : own.cells) !== undefined;
    } catch (error) {
      // The value repeats a key.
      throw noteRefusal(this.state, this.table.name, error, true);
    }
  }

  private readBack(key: RowKey, own: PendingRow): Found | undefined {
    own.isReadBack = true;
    // A row that lacks cells takes them from the committed row.
    if (this.version === undefined || own.cells?.includes(undefined) === true) this.noteRow(key, -1, true);
    return own.cells && completeRow(this, own);
  }

  select(index: number, query: IndexQuery, isLookup = false): readonly Found[] {
    const { table } = this;
    const reads = this.noteRead();
    const key = table.indexes[index]!.exactKeyOf(query);
    const found = selectRows(this, index, query, key);
    if (query.limit === 0) return found;
    // A read that stopped at its limit depends only on the range up to its last row (TB-8).
    const isCut = key === null && found.length === query.limit;
    if (reads !== undefined) {
      const range = isCut ? rangeRead(query, entryOf(table, index, found[found.length - 1]!)) : query;
      reads.addRange(range);
      if (this.buffer !== undefined) this.noteOwnRange(this.buffer, index, range);
    }
    if ((reads !== undefined && this.buffer !== undefined) || this.needsReadTimes)
      this.noteFound(found, isLookup);
    return found;
  }

  private noteFound(found: readonly Found[], isLookup: boolean): void {
    const { table, buffer } = this;
    const { isReadCommitted } = this.state.active;
    for (let i = 0; i < found.length; i++) {
      // The transaction's own rows are never given by their ids.
      if (!isReadCommitted && typeof found[i] === "number") continue;
      const key = rowKeyOf(table, found[i]!);
      const own = key === null ? undefined : buffer?.find(key);
      if (own !== undefined) own.isReadBack = true;
      // A later write of the row is based on this read (RW-11).
      else if (isReadCommitted && key !== null) this.noteRow(key, -1, isLookup);
    }
  }

  count(index: number, range: IndexRange): number {
    const reads = this.noteRead();
    if (reads !== undefined && range.low === FIRST && range.high === LAST) reads.hasCount = true;
    else reads?.addRange(range);
    if (reads !== undefined && this.buffer !== undefined) this.noteOwnRange(this.buffer, index, range);
    return countInRange(this, index, range);
  }

  private noteOwnRange(buffer: RowBuffer, index: number, range: IndexRange): void {
    buffer.hasRangeReads = true;
    if (buffer.mayIgnore && !markReadBack(this, index, range)) this.entry!.isReadBack = true;
  }

  hiddenRunsOf(index: RowIndex): HiddenRuns {
    const state = this.state;
    state.hiddenRuns ??= new WeakMap();
    return hiddenRunsIn(state.hiddenRuns, index, this.snapshot, this.buffer);
  }

  rowIdOf(found: Found | undefined): number {
    return typeof found === "number" && (this.buffer?.table ?? this.table) === this.table ? found : -1;
  }

  /** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table is declared with another key */
  write(row: PendingRow, policy: ConflictPolicy): void {
    const { state, version } = this;
    // A getter of the caller's row may have written the key meanwhile.
    const isFirst = this.entry === undefined && this.revision === state.writes.revision;
    if (isFirst && version !== undefined && !state.active.isReadCommitted)
      this.writeFirst(version, row, policy);
    else this.writeNext(row, policy);
  }

  noteRowType(type: SomeRowType): void {
    const buffer = this.buffer!;
    if (this.state.active.level === "serializable" && !buffer.rowTypes.includes(type))
      buffer.rowTypes = appended(buffer.rowTypes, type);
  }

  private writeFirst(version: Version<Value>, row: PendingRow, policy: ConflictPolicy): void {
    const buffer = new BufferedRows(this.table, this.keyColumn, row);
    const entry: Entry = new WriteEntry(version.key, buffer, undefined, policy);
    entry.replaced = version;
    entry.base = version.value;
    this.state.writes.add(entry);
    this.buffer = buffer;
    this.entry = entry;
    this.revision = this.state.writes.revision;
  }

  private writeNext(row: PendingRow, policy: ConflictPolicy): void {
    const { state } = this;
    const { isReadCommitted } = state.active;
    const buffer = this.buffer ?? this.startBuffer(policy);
    if (buffer.keyColumn !== this.keyColumn) buffer.useKey(this.keyColumn, state.writes);
    if (isReadCommitted) row.baselines = this.baselinesOf(row, buffer);
    if (row.onConflict === "ignore" && hasUncertainBaselines(state, this.table.name)) row.onConflict = "fail";
    buffer.write(row, state.writes);
    if (this.version === undefined) this.writeWhole(policy, isReadCommitted);
  }

  /** Writes the rows of another buffer of this table. */
  writeAll({ rows, sources }: RowBuffer, policy: ConflictPolicy): void {
    if (sources.length > 0) this.buffer?.addRowsAsSource(this.state.writes);
    for (const row of rows) {
      row.onConflict = policy.onConflict as PendingRow["onConflict"];
      this.write(row, policy);
    }
    if (rows.length === 0) return;
    for (const source of sources) this.buffer!.addSource(source, this.state.writes);
    this.buffer!.hasBatches = this.state.active.level === "serializable";
  }

  /** The value without the last step, if that is a buffer that can continue. It then becomes `buffer`. */
  private valueBelow(name: string, visible: Value | undefined): Value | undefined {
    const { snapshot } = this;
    if (this.entry?.operation.kind === "delete") return undefined;
    const base = startOf(this.entry) ?? visible;
    const steps = this.expand(stepsOf(this.entry), base);
    if (steps?.step instanceof RowBuffer && isSameKeyName(steps.step.keyColumn, this.keyColumn)) {
      const below = steps.previous === undefined ? base : steps.previous.resultOver(base, snapshot);
      if (below === undefined || steps.step.fits(tableBy(below, this.keyColumn, name, snapshot))) {
        this.buffer = steps.step;
        return below;
      }
    }
    if (steps?.step instanceof RowBuffer)
      this.included = { buffer: steps.step, revision: steps.step.revision };
    return steps === undefined ? base : steps.resultOver(base, snapshot);
  }

  /** Turns a few added rows into a buffer, so that reading them needs no copy of the table. */
  private expand(steps: MergeOperation | undefined, base: Value | undefined): MergeOperation | undefined {
    const entry = this.entry;
    const isCandidate =
      entry?.operation.kind === "merge" &&
      !(steps!.step instanceof RowBuffer) &&
      isTableBy(base, this.keyColumn);
    const buffer = isCandidate ? steps!.asRowsOf(base, this.snapshot) : undefined;
    if (buffer === undefined) return steps;
    buffer.hasBatches = this.state.active.level === "serializable";
    const expanded = new MergeOperation(entry!.key, buffer);
    // The rows stay the same, so a statement that reads them need not run again.
    const { writes } = this.state;
    const { watches } = writes;
    writes.watches = undefined;
    try {
      this.entry = continueWrite(this.state, entry!.key, expanded, entry!.policy, false);
    } finally {
      writes.watches = watches;
    }
    return expanded;
  }

  private startBuffer(policy: ConflictPolicy): RowBuffer {
    const { table } = this;
    const below = this.below;
    if (below !== table && below instanceof Table && below.definition !== undefined)
      throw this.noteRefusal(keyMismatch(table.name, below.definition.key, columnsOfKey(this.keyColumn)));
    const buffer = new BufferedRows(table, this.keyColumn);
    if (below === undefined) buffer.newTableSchema = table.schema;
    this.buffer = buffer;
    this.setOperation(this.version === undefined ? this.stepsWith(buffer) : buffer, policy);
    return buffer;
  }

  private stepsWith(buffer: RowBuffer): Entry["operation"] {
    const entry = this.entry;
    const steps = new MergeOperation(this.table.name, buffer, stepsOf(entry));
    const start = entry?.operation.kind === "delete" ? emptyBatchOf(buffer.schema) : startOf(entry);
    if (start !== undefined) return new OwnValue(start, steps);
    if (steps.previous === undefined) steps.conflictingRows = () => conflictingRows(this.state, buffer);
    return steps;
  }

  /** One policy applies to the whole key, which `continueWrite` chooses. */
  private writeWhole(policy: ConflictPolicy, isReadCommitted: boolean): void {
    const entry = this.entry!;
    const { operation } = entry;
    const isStrict = operation instanceof MergeOperation && operation.hasInserts;
    const isUnchanged = isStrict ? entry.policy.onConflict === "fail" : entry.policy === policy;
    if (isUnchanged && !isReadCommitted && operation.kind !== "rows") return;
    this.setOperation(operation.kind === "rows" ? stepsOf(entry)! : operation, policy);
  }

  private setOperation(operation: Entry["operation"], policy: ConflictPolicy): void {
    this.entry = continueWrite(this.state, this.table.name, operation, policy, true);
    this.revision = this.state.writes.revision;
    // The next read is one of the transaction's own write.
    if (this.version === undefined) this.reads = null;
  }

  /** @param rowId -1 unless the table holds the row as it was read */
  private noteRow(key: RowKey, rowId: number, isLookup: boolean): void {
    const { active } = this.state;
    if (rowId >= 0 ? this.deferredRowId === rowId : isSameRowKey(this.deferredKey, key)) return;
    const isFirst = active.deferredRead === undefined && active.recordedRowReads === undefined;
    if (isFirst && this.version !== undefined && active.isTracked && !active.isReadCommitted) {
      this.deferredKey = key;
      this.deferredRowId = rowId;
      active.deferredRead = this;
    } else this.recordRow(key, rowId, isLookup);
  }

  toRowReads(): TableReads {
    const reads = new TableReads(this.table, this.version!, this.snapshot, undefined);
    if (this.deferredRowId >= 0) reads.addRowId(this.deferredRowId);
    else reads.addKey(this.deferredKey!);
    this.reads = reads;
    return reads;
  }

  private recordRow(key: RowKey, rowId: number, isLookup: boolean): void {
    const reads = this.noteRead();
    // A row that has come since the transaction's snapshot may go without leaving its id in the log (RW-19).
    if (rowId < 0 || this.state.active.isReadCommitted) reads?.addKey(key);
    else reads?.addRowId(rowId);
    if (!this.needsReadTimes) return;
    const { state, table, keyColumn } = this;
    const mayBeOwn = this.version === undefined && this.below !== state.visible(table.name)?.value;
    noteRowRead(state, table.name, keyColumn, keyValueOf(key), isLookup || mayBeOwn);
  }

  /** As for keys, a second write of a row replaces the same commits as the first, if the row was read. */
  private baselinesOf(pending: PendingRow, buffer: RowBuffer): Baselines {
    const { key } = pending;
    const { state, version, keyColumn } = this;
    const earlier = key === null ? undefined : buffer.find(key);
    const read = noteRowWrite(state, this.table.name, keyColumn, key, earlier !== undefined);
    const own = version === undefined ? read : pastReplacements(state, version, keyColumn, pending, read);
    const { row, table, isSuspected = own.isSuspected } = earlier?.baselines ?? own;
    return { row: Math.min(row, own.row), table: Math.min(table, own.table), isSuspected };
  }
}

/** The key by which the transaction, or else the last commit, has changed rows of the value. */
export function keyColumnOf(state: TransactionState, name: string): string | undefined {
  for (let steps = stepsOf(state.entry(name)); steps !== undefined; steps = steps.previous) {
    if (steps.step instanceof RowBuffer) return steps.step.keyColumn;
    if ("change" in steps.step) break;
  }
  const value = definingValue(state, name);
  return value instanceof Table ? value.keyColumn : undefined;
}
