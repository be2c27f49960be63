import { ALL_ROWS, type IndexedTable, type TableGuards } from "../../access/table-guards.ts";
import { haveSameText, openDeclared } from "../../access/table-store.ts";
import type { Cells } from "../../cells/cell.ts";
import { selectRows } from "../../engine/range-scan.ts";
import { Table } from "../../engine/table.ts";
import { rowKeyOf } from "../../engine/table-reader.ts";
import { TableReads } from "../../engine/table-reads.ts";
import { definitionOf, type Value } from "../../engine/value.ts";
import { CommitConflict, writeConflict } from "../../isolation/commit-conflict.ts";
import { appended, NONE } from "../../isolation/growing-list.ts";
import type { Version } from "../../isolation/version-chain.ts";
import { isPartitionKey } from "../../partition-key.ts";
import type { RowKey } from "../../row-codec/row-key.ts";
import type { TransactionRules } from "../../rules/transaction-rules.ts";
import { isSamePartitioning } from "../../schema/partitioning.ts";
import { isGuarded, type TableDefinition } from "../../table/definition.ts";
import type { IndexQuery, IndexRange } from "../../table/index-range.ts";
import { lastReadOf } from "../../transaction/baselines.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { requireDefinitions } from "./definition-writes.ts";
import type { EmbeddedTables } from "./embedded-tables.ts";
import { OpenTable } from "./open-table.ts";

/** What the rules have relied on in one committed table. */
interface Guard {
  readonly name: string;
  readonly version: Version<Value> | undefined;
  /** The commit since which the rows must be as they were read. */
  readonly asOf: number;
  /** Undefined if it had no rules or partitions when the transaction first wrote it. */
  readonly definition: TableDefinition | undefined;
  /** Defined if the table must not be replaced either. */
  ranges: readonly IndexRange[] | undefined;
  /** Values that must still be in a unique index. */
  parents: readonly { readonly index: string; readonly key: RowKey }[];
}

const SEARCHED_MAX = 8;

const byName = (guards: readonly Guard[]) => new Map(guards.map((guard) => [guard.name, guard]));

export class EmbeddedGuards implements TableGuards {
  guards: readonly Guard[] = NONE;
  /** Only a transaction with many tables needs it. */
  #guardsByName: Map<string, Guard> | undefined = undefined;
  readonly #state: TransactionState;
  readonly #tables: EmbeddedTables;
  #names = 0;

  constructor(state: TransactionState, tables: EmbeddedTables) {
    this.#state = state;
    this.#tables = tables;
  }

  uniqueName(): string {
    return `${this.#state.host.name}-${this.#state.active.sequence}-${++this.#names}`;
  }

  guardRules(name: string): void {
    this.#guardOf(name);
  }

  guardRange(name: string, range: IndexRange | undefined): void {
    const state = this.#state;
    const kind = state.entry(name)?.operation.kind;
    if (kind === "put" || kind === "delete") return;
    const guard = this.#guardOf(name);
    guard.ranges ??= NONE;
    // An index that the transaction has added or changed means nothing in the committed table.
    if (range !== undefined)
      guard.ranges = appended(guard.ranges, state.entry(name)?.ownsDefinition === true ? ALL_ROWS : range);
  }

  hasParent(name: string, table: IndexedTable, index: number, cells: Cells): boolean {
    const open = this.#open(name, table);
    const layout = table.indexes[index]!;
    const key = layout.rowKeyOf(cells)!;
    const isAsCommitted = open.buffer === undefined && open.table.log.lastChange <= open.snapshot;
    if (!isAsCommitted || open.table.indexes[index]!.find(key) < 0) {
      const query = layout.lookupOf(cells, cells)!;
      const [found] = selectRows(open, index, query, key);
      // Only an absence is an ordinary read, on which the program may base a decision.
      if (found === undefined) return open.select(index, query, true).length > 0;
      // The write of a row conflicts with its deletion.
      if (open.buffer?.find(rowKeyOf(open.table, found)!) !== undefined) return true;
    }
    const guard = this.#guardOf(name);
    if (open.table !== this.#state.visible(name)?.value) this.guardRange(name, ALL_ROWS);
    else guard.parents = appended(guard.parents, { index: layout.definition.name, key });
    return true;
  }

  hasRowIn(name: string, table: IndexedTable, index: number, query: IndexQuery, isGuarded: boolean): boolean {
    const hasRow = (open: OpenTable) => selectRows(open, index, query, null).length > 0;
    // To open the table after each batch of a load would copy all earlier ones.
    const committed = OpenTable.belowSteps(this.#state, name, table.keyColumn);
    const isFree =
      committed !== undefined &&
      haveSameText(committed.table.definition, table.definition) &&
      !hasRow(committed);
    if (!isFree && hasRow(this.#open(name, table))) return true;
    if (isGuarded) this.guardRange(name, query);
    return false;
  }

  hasReplaced(name: string): boolean {
    return this.#state.entry(name)?.operation.kind === "put";
  }

  dependsOn(name: string): boolean {
    return this.#state.entry(name) !== undefined;
  }

  requireRules(name: string): void {
    requireDefinitions(this.#state, name);
  }

  findGuard(name: string): Guard | undefined {
    if (this.#guardsByName !== undefined) return this.#guardsByName.get(name);
    const { guards } = this;
    for (let i = 0; i < guards.length; i++) if (guards[i]!.name === name) return guards[i];
    return undefined;
  }

  #open(name: string, table: IndexedTable): OpenTable {
    return openDeclared(this.#tables, name, table) as OpenTable;
  }

  #guardOf(name: string): Guard {
    let guard = this.findGuard(name);
    if (guard !== undefined) return guard;
    const state = this.#state;
    const version = state.visible(name);
    const definition = definitionToGuard(state, name, version);
    guard = { name, version, asOf: state.snapshot, definition, ranges: undefined, parents: NONE };
    this.guards = appended(this.guards, guard);
    if (this.guards.length > SEARCHED_MAX) this.#guardsByName ??= byName(this.guards);
    this.#guardsByName?.set(name, guard);
    return guard;
  }
}

/** Undefined if the transaction has used the table as one without rules and partitions. */
function definitionToGuard(
  state: TransactionState,
  name: string,
  version: Version<Value> | undefined,
): TableDefinition | undefined {
  const stored = guardedDefinitionOf(version?.value);
  if (stored === undefined) return undefined;
  const isWritten = (state.entry(name)?.operation.kind ?? "ensure") !== "ensure";
  if (isPartitionKey(name)) return isWritten && stored.rules !== undefined ? undefined : stored;
  // PT-10: a read of the table before its conversion gives the rows of the partitions no baseline.
  const isConverted =
    stored.partitioning !== undefined &&
    state.active.isReadCommitted &&
    lastReadOf(state, name) < version!.timestamp;
  return isWritten || isConverted ? undefined : stored;
}

function guardedDefinitionOf(value: Value | undefined): TableDefinition | undefined {
  const definition = definitionOf(value);
  return isGuarded(definition) ? definition : undefined;
}

/** As in a shard, only the partitioning counts unless there are rules. */
function guardAlike(a: TableDefinition | undefined, b: TableDefinition | undefined): boolean {
  const hasRules = (a?.rules ?? b?.rules) !== undefined;
  return hasRules ? haveSameText(a, b) : isSamePartitioning(a?.partitioning, b?.partitioning);
}

/**
 * Checks a transaction with writes against the commits since it began, whether or not it has met a rule.
 *
 * @throws CommitConflict
 */
export function certifyRules(state: TransactionState): void {
  const { manager } = state.host;
  const store = (state.rules as TransactionRules | undefined)?.store.guards as EmbeddedGuards | undefined;
  for (const guard of store?.guards ?? NONE) {
    if (isKept(guard, manager.store.find(guard.name))) continue;
    throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", { kind: "read-write", key: guard.name });
  }
  const { entries } = state.writes;
  for (let i = 0; i < entries.length; i++) {
    const { key, operation } = entries[i]!;
    if (operation.kind !== "ensure" && needsGuard(state, key) && store?.findGuard(key) === undefined)
      throw writeConflict(key);
  }
}

/** A partition without rules needs none while it has the layout that the transaction has seen (PT-4). */
function needsGuard(state: TransactionState, key: string): boolean {
  const newest = guardedDefinitionOf(state.host.manager.findTable(key)?.value);
  if (!isPartitionKey(key)) return newest !== undefined;
  return newest?.rules !== undefined || !guardAlike(newest, guardedDefinitionOf(state.visible(key)?.value));
}

function isKept(
  { version, asOf, definition, ranges, parents }: Guard,
  newest: Version<Value> | undefined,
): boolean {
  const table = newest?.value;
  const isReplaced = newest !== undefined && newest.timestamp > asOf;
  if (!guardAlike(definition, guardedDefinitionOf(table)) || (isReplaced && ranges !== undefined))
    return false;
  if (!(table instanceof Table)) return parents.length === 0;
  if (!isReplaced && table.timestamp <= asOf) return true;
  if (parents.some(({ index, key }) => table.indexes[table.indexNumber(index)]!.find(key) < 0)) return false;
  if (ranges === undefined || ranges.length === 0) return true;
  if (ranges.includes(ALL_ROWS)) return false;
  const reads = new TableReads(table, version!, asOf, undefined);
  reads.ranges = ranges;
  return reads.eachOverwriter(() => false) && reads.visitSummary(() => false);
}
