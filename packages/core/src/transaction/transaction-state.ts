/**
 * The state of a transaction in an embedded store: its snapshot and reads (`active`), its writes and buffered
 * rows, and its store.
 */
import { Draft } from "../engine/draft.ts";
import type { HiddenRuns } from "../engine/hidden-runs.ts";
import type { RowIndex } from "../engine/indexes/row-index.ts";
import {
  canChangeInPlace,
  type PendingRow,
  RowBuffer,
  rowsWithChanges,
  writeInPlace,
} from "../engine/row-buffer.ts";
import type { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { type Contents, contentsOf, NEWEST, type Value } from "../engine/value.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import { decideConflict } from "../isolation/conflict-decision.ts";
import type { ActiveTransaction } from "../isolation/open-transactions.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { TransactionManager } from "../isolation/transaction-manager.ts";
import type { Version } from "../isolation/version-chain.ts";
import { type RowCheck, type WriteResult, WriteSet } from "../isolation/write-set.ts";
import type { ConflictPolicy, Entry } from "./conflict-policy.ts";
import type { RowReadTimes } from "./row-read-times.ts";
import { type ScopedHost, ScopedState } from "./scoped-state.ts";

export type Manager = TransactionManager<Value, ConflictPolicy>;

/** The interface that a transaction needs from its store. */
export interface TransactionHost extends ScopedHost {
  readonly manager: Manager;
  /** Whether there is, or may be, a declared table. */
  hasDefinitions: boolean;
  /** Whether the storage, if there is one, stores table definitions. */
  readonly takesDefinitions: boolean;
  /** Prefix of transaction ids. */
  readonly name: string;
  /**
   * Throws a `CommitConflict` if `transact` runs the transaction, because it is cheaper than an error.
   * Returns a promise only if the commit has to wait for the storage.
   */
  commit(state: TransactionState): CommitTimestamp | Promise<CommitTimestamp>;
  noteAge(transaction: ActiveTransaction<Value>): void;
  rolledBack(): void;
}

export class TransactionState extends ScopedState<TransactionHost> {
  declare readonly active: ActiveTransaction<Value>;
  declare readonly policy: ConflictPolicy;
  declare readonly writes: WriteSet<Entry>;
  /** False as long as it has only changed rows of tables in place, or protected keys. */
  declare hasWholeWrites: boolean;
  declare hiddenRuns: WeakMap<RowIndex, HiddenRuns> | undefined;
  /** By table. */
  declare rowReadTimes: Map<string, RowReadTimes> | undefined;

  constructor(
    host: TransactionHost,
    active: ActiveTransaction<Value>,
    policy: ConflictPolicy,
    isManaged: boolean,
  ) {
    super(host, isManaged);
    this.active = active;
    this.policy = policy;
    this.writes = new WriteSet<Entry>();
    this.hasWholeWrites = false;
    this.hiddenRuns = undefined;
    this.rowReadTimes = undefined;
  }

  get isReadOnly(): boolean {
    return this.active.isReadOnly;
  }

  /** The last commit that a read sees now. */
  get snapshot(): CommitTimestamp {
    return this.active.isReadCommitted ? this.host.manager.lastCommit : this.active.snapshotAt;
  }

  entry(key: string): Entry | undefined {
    return this.writes.get(key);
  }

  /** The committed version that the transaction sees. It does not count as read. */
  visible(key: string): Version<Value> | undefined {
    const { active, host } = this;
    const newest = host.manager.findTable(key);
    if (newest === undefined || newest.timestamp <= active.snapshotAt) return newest;
    return host.manager.reads.visible(active, newest);
  }

  override suspended(): void {
    this.host.noteAge(this.active);
  }

  protected letGo(): void {
    this.host.manager.end(this.active);
    this.host.rolledBack();
  }
}

/**
 * The operation of a transaction that has only changed rows of a table by its key. Each row has its own
 * policy, and conflicts separately (RW-3, RW-4 in docs/internals/spec/isolation.md).
 */
export class BufferedRows extends RowBuffer {
  /** The last result of `contentsOver`. */
  declare private read:
    | { readonly changedAt: number; readonly revision: number; readonly rows: RowStore }
    | undefined;

  constructor(table: Table, keyColumn: string, first?: PendingRow) {
    super(table, keyColumn, first);
    this.read = undefined;
  }

  get kind(): "rows" {
    return "rows";
  }

  resolveConflicts({
    base,
    replacedAt,
    snapshot,
    isSerializable,
    isReadBack,
  }: RowCheck<Value>): "none" | "replaced" | "all ignored" {
    const { rows } = this;
    let hasReplaced = false;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]!;
      const { key, baselines } = row;
      const baseline = baselines?.row ?? snapshot;
      const since = Math.min(baseline, baselines?.table ?? snapshot);
      const isReplaced = replacedAt > since;
      if (
        !isReplaced &&
        (key === null || !(base instanceof Table) || base.log.newestAfter(key, baseline) === undefined)
      )
        continue;
      // A commit of only `ensure` lies between two timestamps, so a read at the first one may follow it.
      const mayFollowEnsure = baselines !== undefined && isReplaced && Math.floor(replacedAt) === since;
      if (mayFollowEnsure && row.onConflict === "ignore") throw writeConflict(this.table.name);
      if (!resolveRow(this, row, isSerializable && (isReadBack || row.isReadBack)))
        throw writeConflict(this.table.name, isReplaced ? undefined : key!);
      hasReplaced ||= !row.isIgnored;
    }
    if (hasReplaced) return "replaced";
    return this.hasIgnored && rows.every(({ isIgnored }) => isIgnored) ? "all ignored" : "none";
  }

  applyTo(outcome: WriteResult<Value>): void {
    const { base } = outcome;
    if (
      (base === this.table || base instanceof Table) &&
      canChangeInPlace(base as Table, this.keyColumn, this.rows.length)
    ) {
      writeInPlace(outcome, base as Table, this);
    } else {
      outcome.result = this.valueOver(base, NEWEST);
      outcome.isDropped = outcome.result === base;
    }
  }

  /** The rows that the transaction sees. */
  contentsOver(base: Value | undefined, snapshot: number): Contents | undefined {
    const { table, revision } = this;
    if (base !== table) {
      const value = this.valueOver(base, snapshot);
      return value && contentsOf(value, snapshot);
    }
    const changedAt = table.timestampAt(snapshot);
    if (this.read?.changedAt !== changedAt || this.read.revision !== revision)
      this.read = { changedAt, revision, rows: rowsWithChanges(this, table, snapshot) };
    return this.read.rows;
  }

  /** For a table that another transaction has replaced. */
  private valueOver(base: Value | undefined, snapshot: number): Value | undefined {
    const draft = new Draft(this.table.name, base, snapshot, base);
    draft.change(this);
    return draft.value instanceof Table ? draft.value.verify() : draft.value;
  }
}

/**
 * Applies the policy of a row that conflicts, and returns whether the transaction may continue.
 *
 * @param isObserved as for `decideConflict`
 */
export function resolveRow(buffer: RowBuffer, row: PendingRow, isObserved: boolean): boolean {
  const decision = decideConflict(row.onConflict, row.cells === undefined ? "delete" : "put", isObserved);
  if (decision === "drop") buffer.ignore(row);
  return decision !== "abort";
}
