/**
 * The state of a transaction in an embedded store: its snapshot and reads (`active`), its writes, and its
 * store.
 */

import type { ActiveTransaction } from "../isolation/active-transaction.ts";
import { NONE } from "../isolation/growing-list.ts";
import type { KeyRange } from "../isolation/predicate.ts";
import type { RowKey } from "../isolation/row-names.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { TransactionManager } from "../isolation/transaction-manager.ts";
import { WriteSet } from "../isolation/write-set.ts";
import type { StoredValue } from "../table/stored-value.ts";
import type { ConflictPolicy, Entry } from "./conflict-policy.ts";
import { type ScopedHost, ScopedState } from "./scoped-state.ts";

export type Manager = TransactionManager<StoredValue, ConflictPolicy>;

/** The interface that a transaction needs from its store. */
export interface TransactionHost extends ScopedHost {
  readonly manager: Manager;
  /** Whether there is, or may be, a table whose rows have names. */
  hasTables: boolean;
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
  rolledBack(state: TransactionState): void;
}

/** A read of a single row, whether or not it exists. */
export interface RowRead {
  readonly table: string;
  /** Undefined for a read of the definition. */
  readonly row: RowKey | undefined;
  /** Makes the names of a range of an index, which most transactions never need. */
  readonly range: (() => KeyRange) | undefined;
}

export class TransactionState extends ScopedState<TransactionHost> {
  readonly active: ActiveTransaction<StoredValue>;
  readonly policy: ConflictPolicy;
  readonly writes = new WriteSet<StoredValue, ConflictPolicy>();
  /** The rows that were read and whose names are not looked up yet. */
  rowReads: readonly RowRead[] = NONE;
  /** Only under read committed: for each table, the last commit when its first row was read by key. */
  firstRowReads: Map<string, CommitTimestamp> | undefined = undefined;

  constructor(
    host: TransactionHost,
    active: ActiveTransaction<StoredValue>,
    policy: ConflictPolicy,
    isManaged: boolean,
  ) {
    super(host, isManaged);
    this.active = active;
    this.policy = policy;
  }

  get isReadOnly(): boolean {
    return this.active.isReadOnly;
  }

  entry(key: string): Entry | undefined {
    return this.writes.get(key);
  }

  protected letGo(): void {
    this.host.manager.rollback(this.active);
    this.host.rolledBack(this);
  }
}
