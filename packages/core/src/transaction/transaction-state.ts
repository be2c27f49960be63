/**
 * The state of a transaction in an embedded store: its snapshot and reads (`active`), its writes, and its
 * store.
 */

import type { KeyValue } from "../arrow/key-value.ts";
import type { HiddenRuns } from "../engine/hidden-runs.ts";
import type { RowIndex } from "../engine/indexes/row-index.ts";
import type { Value } from "../engine/value.ts";
import type { ActiveTransaction } from "../isolation/open-transactions.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { TransactionManager } from "../isolation/transaction-manager.ts";
import type { Version } from "../isolation/version-chain.ts";
import { WriteSet } from "../isolation/write-set.ts";
import type { ConflictPolicy, Entry } from "./conflict-policy.ts";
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

/** Under read committed: the last commit at the moments at which rows of one table were read (RW-11). */
export class RowReadTimes {
  readonly byKey = new Map<KeyValue, number>();
  first: number | undefined = undefined;
  last: number | undefined = undefined;

  note(timestamp: number): void {
    this.first ??= timestamp;
    this.last = timestamp;
  }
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
