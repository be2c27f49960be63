/**
 * The writes of a transaction, which its commit will install: one entry for each key. A second write of a key
 * replaces the entry. A savepoint is a position in the list of steps that undo the writes. A small set is an
 * array that is searched linearly.
 */

import { appended, NONE } from "./growing-list.ts";
import type { RowWrites } from "./row-tracker.ts";
import type { CommitTimestamp } from "./timestamp.ts";
import type { Version } from "./version-chain.ts";

/** The outcome of a write. Validation sets `base`, and the operation the rest. */
export interface WriteResult<V> {
  /** The newest committed value. */
  readonly base: V | undefined;
  result: V | undefined;
  /** The changes that turn `base` into the result in place. Then `result` is `base`. */
  rows: RowWrites | undefined;
  isDropped: boolean;
}

/** What a write of rows is checked against. */
export interface RowCheck<V> {
  readonly base: V | undefined;
  /** The last commit that has written or protected the whole key. */
  readonly replacedAt: number;
  readonly snapshot: CommitTimestamp;
  /** Whether a row that was read back cannot be resolved. */
  readonly isSerializable: boolean;
  /** Whether all rows were read back. */
  readonly isReadBack: boolean;
}

/** A change to a key's value. */
export type WriteOperation<V> =
  | { readonly kind: "put"; readonly value: V }
  | { readonly kind: "delete" }
  /** Computes the value from the value committed at that moment, so it applies on top of any other write. */
  | { readonly kind: "merge"; applyTo(outcome: WriteResult<V>): void }
  /** Protects the key: it conflicts as a write does, and changes nothing. */
  | { readonly kind: "ensure" }
  /** Like "merge", but each row conflicts separately, and not the key (RW-3, RW-4). */
  | {
      readonly kind: "rows";
      applyTo(outcome: WriteResult<V>): void;
      /** "replaced" if a row wins over another commit. @throws CommitConflict */
      resolveConflicts(check: RowCheck<V>): "none" | "replaced" | "all ignored";
    };

/** The version that the key must have at the commit (compare-and-set). */
export type Expectation =
  | { readonly kind: "version"; readonly timestamp: CommitTimestamp }
  | { readonly kind: "absent" };

export class WriteEntry<V, P> implements WriteResult<V> {
  declare readonly key: string;
  declare readonly operation: WriteOperation<V>;
  declare readonly expected: Expectation | undefined;
  /** How a write-write conflict on this key is resolved. Only the `Resolver` interprets it. */
  declare readonly policy: P;
  /**
   * Under read committed, the newest commit of the key that the write may replace without a conflict. It is
   * set when the write is made, because later reads return the transaction's own value. Undefined: it follows
   * from the reads until the commit.
   */
  declare baseline: CommitTimestamp | undefined;
  /** Whether the transaction has read the key after it wrote it. */
  declare isReadBack: boolean;
  /** Whether the transaction has dropped or changed the table's definition, so that a put replaces it. */
  declare ownsDefinition: boolean;
  /** Set by validation: the old value, the new value, and the newest version of the key if it has a chain. */
  declare base: V | undefined;
  declare result: V | undefined;
  declare replaced: Version<V> | undefined;
  declare rows: RowWrites | undefined;
  /** Set by validation: the operation that a resolution has put in the place of `operation`. */
  declare resolution: WriteOperation<V> | undefined;
  /** Set by validation: whether `result` was computed from `base`. */
  declare isDerived: boolean;
  /**
   * Set by validation: whether there is nothing to install, after an `ensure` or because a resolution dropped
   * the write.
   */
  declare isDropped: boolean;
  /** Set by validation: whether a resolution has dropped the write. */
  declare isIgnored: boolean;

  constructor(key: string, operation: WriteOperation<V>, expected: Expectation | undefined, policy: P) {
    this.key = key;
    this.operation = operation;
    this.expected = expected;
    this.policy = policy;
    this.baseline = undefined;
    this.isReadBack = false;
    this.ownsDefinition = false;
    this.base = undefined;
    this.result = undefined;
    this.replaced = undefined;
    this.rows = undefined;
    this.resolution = undefined;
    this.isDerived = false;
    this.isDropped = false;
    this.isIgnored = false;
  }
}

const SEARCHED_MAX = 8;

export class WriteSet<E extends { readonly key: string }> {
  /** In the order of the first write of each key. */
  declare entries: readonly E[];
  declare private indexByKey: Map<string, number> | undefined;
  /** Functions that undo the writes since the first open savepoint. */
  declare private undo: (() => void)[] | undefined;
  /** Increases when an entry is set, and with each rollback. */
  declare revision: number;
  /** The number of open savepoints. Without one, nothing is remembered for a rollback. */
  declare savepoints: number;

  constructor() {
    this.entries = NONE;
    this.indexByKey = undefined;
    this.undo = undefined;
    this.revision = 0;
    this.savepoints = 0;
  }

  get(key: string): E | undefined {
    if (this.entries === NONE) return undefined;
    const index = this.indexOf(key);
    return index < 0 ? undefined : this.entries[index];
  }

  set(entry: E): void {
    const index = this.indexOf(entry.key);
    if (index < 0) {
      this.add(entry);
      return;
    }
    this.revision++;
    if (this.savepoints > 0) this.restoreLater(index);
    (this.entries as E[])[index] = entry;
  }

  /** Like `set`, for a key without an entry. */
  add(entry: E): void {
    this.revision++;
    if (this.savepoints > 0) this.restoreLater(-1);
    this.entries = appended(this.entries, entry);
    if (this.indexByKey !== undefined || this.entries.length > SEARCHED_MAX) this.indexLast();
  }

  /** Removes an entry that a resolution has dropped at the commit. No rollback may follow. */
  drop(key: string): void {
    this.revision++;
    this.entries = this.entries.filter((entry) => entry.key !== key);
    this.indexByKey = undefined;
    if (this.entries.length > SEARCHED_MAX) this.indexLast();
  }

  /** Opens a savepoint, and returns its mark for `rollbackTo`. `release` closes the savepoint. */
  savepoint(): number {
    this.savepoints++;
    this.undo ??= [];
    return this.undo.length;
  }

  /** Registers how to undo a write within an entry. A savepoint must be open. */
  onRollback(undo: () => void): void {
    this.undo!.push(undo);
  }

  /** Undoes all writes since `mark`. The savepoint stays open. */
  rollbackTo(mark: number): void {
    this.revision++;
    while (this.undo !== undefined && this.undo.length > mark) this.undo.pop()!();
  }

  release(): void {
    if (--this.savepoints === 0) this.undo = undefined;
  }

  private indexLast(): void {
    const { entries } = this;
    this.indexByKey ??= new Map(entries.map(({ key }, at) => [key, at]));
    this.indexByKey.set(entries.at(-1)!.key, entries.length - 1);
  }

  /** @param index -1 for an entry that will be added */
  private restoreLater(index: number): void {
    const old = this.entries[index];
    this.onRollback(() => {
      const entries = this.entries as E[];
      if (old === undefined) {
        const { key } = entries.pop()!;
        this.indexByKey?.delete(key);
      } else {
        entries[index] = old;
      }
    });
  }

  private indexOf(key: string): number {
    if (this.indexByKey !== undefined) return this.indexByKey.get(key) ?? -1;
    const { entries } = this;
    for (let i = 0; i < entries.length; i++) if (entries[i]!.key === key) return i;
    return -1;
  }
}
