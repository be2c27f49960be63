/**
 * Looks up the names of the rows that a transaction has read and written, when it commits or begins to wait.
 * Most transactions skip this, because no other transaction is open (RW-10 in
 * docs/internals/spec/isolation.md). That document also defines the other rules cited here.
 */

import { appended, NONE } from "../isolation/growing-list.ts";
import { anyRowOf, nameOfRow, namesOf, type RowKey } from "../isolation/row-names.ts";
import { type Operation, WriteEntry } from "../isolation/write-set.ts";
import { ANY_COMMIT } from "../isolation/write-validation.ts";
import { DELETED } from "../table/changed-row.ts";
import { Rows } from "../table/rows.ts";
import type { StoredValue } from "../table/stored-value.ts";
import type { ConflictPolicy, Entry } from "../transaction/conflict-policy.ts";
import type { RowRead, TransactionState } from "../transaction/transaction-state.ts";
import { RowsOperation } from "./rows-operation.ts";

const GUARD = { kind: "guard" } as const;
const ENSURE = { kind: "ensure" } as const;
const PUT = { kind: "touch", isDeletion: false } as const;
const DELETE = { kind: "touch", isDeletion: true } as const;

/**
 * Records a read of the row with this key, whether or not it exists (RW-1, RW-2). Without a key: the
 * definition, and the names in `range` if there is one (TB-8).
 */
export function noteRowRead(
  state: TransactionState,
  table: string,
  row: RowKey | undefined,
  range?: RowRead["range"],
): void {
  const { active } = state;
  if (active.reads === undefined) return;
  if (active.level === "read-committed") {
    // The time of the read counts (RW-11).
    readRowNames(state, { table, row, range });
    state.firstRowReads ??= new Map();
    if (!state.firstRowReads.has(table)) state.firstRowReads.set(table, state.host.manager.lastCommit);
  } else {
    state.rowReads = appended(state.rowReads, { table, row, range });
  }
}

function readRowNames(state: TransactionState, { table, row, range }: RowRead): void {
  if (range !== undefined) state.host.manager.reads.trackRange(state.active, range(), NONE);
  if (row !== undefined) readName(state, nameOfRow(table, row));
  readName(state, anyRowOf(table));
}

function readName({ active, host }: TransactionState, name: string): void {
  const { reads, store } = host.manager;
  const newest = store.find(name);
  if (newest === undefined) reads.readAbsent(active, name);
  else reads.read(active, newest);
}

/** Records that all rows of a table were read. */
export function readAllNames({ active, host, writes }: TransactionState, table: string): void {
  const own = writes.get(table)?.operation;
  // The transaction has seen its own changes in place of the committed rows.
  const changes = own instanceof RowsOperation ? own.effective() : [];
  const hidden = changes.flatMap(({ key }) => (key === null ? [] : [nameOfRow(table, key)]));
  host.manager.reads.trackRange(active, namesOf(table), hidden);
}

/**
 * Looks up the names of all rows that the transaction has read and of the tables that it has read in full
 * (RW-6).
 */
export function lookUpReads(state: TransactionState): void {
  const { active } = state;
  for (const read of state.rowReads) readRowNames(state, read);
  state.rowReads = NONE;
  if (active.level === "read-committed" || active.reads === undefined) return;
  for (const { key, value } of active.reads.versions) if (value instanceof Rows) readAllNames(state, key);
}

/** The entries that the commit certifies: those of the write set, and those of the names that they write. */
export function certifiedEntries(state: TransactionState): readonly Entry[] {
  const { entries } = state.writes;
  if (!state.host.hasTables || state.host.manager.isAlone(state.active)) return entries;
  if (state.active.level === "serializable" || state.host.hasDefinitions) lookUpReads(state);
  const rowNames: Entry[] = [];
  const tableNames: Entry[] = [];
  for (const entry of entries) {
    const { operation, key, policy } = entry;
    if (operation instanceof RowsOperation) {
      for (const name of namesWritten(entry, operation)) rowNames.push(name);
    } else if (isTable(state, key)) {
      const write = operation.kind === "ensure" ? ENSURE : ({ kind: "touch any", whole: entry } as const);
      tableNames.push(new WriteEntry(anyRowOf(key), write, undefined, policy));
    }
  }
  // Rows whose names are dropped are left out of their tables, so names come before them. `any` depends on
  // the outcome of the table's write.
  return rowNames.length + tableNames.length === 0 ? entries : [...rowNames, ...entries, ...tableNames];
}

/** The names of the rows that are written (RW-3), and a guard for each policy among them (RW-4). */
function namesWritten(table: Entry, operation: RowsOperation): Entry[] {
  const entries: Entry[] = [];
  const guards = new Map<ConflictPolicy, Entry>();
  for (const change of operation.effective()) {
    const { key, policy, baselines, row } = change;
    const isReadBack = table.isReadBack || change.isReadBack;
    let guard = guards.get(policy);
    if (guard === undefined) {
      guard = entryOf(anyRowOf(table.key), GUARD, policy);
      guards.set(policy, guard);
      entries.push(guard);
    }
    if (isReadBack) guard.isReadBack = true;
    const { baseline = ANY_COMMIT } = guard;
    if (baselines !== undefined && baselines.any <= baseline) guard.baseline = baselines.any;
    change.guard = guard;
    if (key === null) continue;
    const name = entryOf(nameOfRow(table.key, key), row === DELETED ? DELETE : PUT, policy);
    name.isReadBack = isReadBack;
    name.baseline = baselines?.row;
    change.name = name;
    entries.push(name);
  }
  return entries;
}

function entryOf(name: string, operation: Operation<StoredValue>, policy: ConflictPolicy): Entry {
  return new WriteEntry(name, operation, undefined, policy);
}

/** Whether rows of the key may have names: it is a table now, or for this transaction. */
function isTable({ active, host }: TransactionState, key: string): boolean {
  const newest = host.manager.store.find(key);
  if (newest === undefined) return false;
  return newest.value instanceof Rows || host.manager.reads.visible(active, newest).value instanceof Rows;
}
