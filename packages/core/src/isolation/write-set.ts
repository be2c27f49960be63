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
export interface Outcome<V> {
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
export type Operation<V> =
  | { readonly kind: "put"; readonly value: V }
  | { readonly kind: "delete" }
  /** Computes the value from the value committed at that moment, so it applies on top of any other write. */
  | { readonly kind: "merge"; applyTo(outcome: Outcome<V>): void }
  /** Protects the key: it conflicts as a write does, and changes nothing. */
  | { readonly kind: "ensure" }
  /** Like "merge", but each row conflicts separately, and not the key (RW-3, RW-4). */
  | {
      readonly kind: "rows";
      applyTo(outcome: Outcome<V>): void;
      /** "replaced" if a row wins over another commit. @throws CommitConflict */
      resolveConflicts(check: RowCheck<V>): "none" | "replaced" | "all ignored";
    };

/** The version that the key must have at the commit (compare-and-set). */
export type Expectation =
  | { readonly kind: "version"; readonly timestamp: CommitTimestamp }
  | { readonly kind: "absent" };

export class WriteEntry<V, P> implements Outcome<V> {
  readonly key: string;
  readonly operation: Operation<V>;
  readonly expected: Expectation | undefined;
  /** How a write-write conflict on this key is resolved. Only the `Resolver` interprets it. */
  readonly policy: P;
  /**
   * Under read committed, the newest commit of the key that the write may replace without a conflict. It is
   * set when the write is made, because later reads return the transaction's own value. Undefined: it follows
   * from the reads until the commit.
   */
  baseline: CommitTimestamp | undefined = undefined;
  /** Whether the transaction has read the key after it wrote it. */
  isReadBack = false;
  /** Whether the transaction has dropped or changed the table's definition, so that a put replaces it. */
  ownsDefinition = false;
  /** Set by validation: the old value, the new value, and the newest version of the key if it has a chain. */
  base: V | undefined = undefined;
  result: V | undefined = undefined;
  replaced: Version<V> | undefined = undefined;
  rows: RowWrites | undefined = undefined;
  /** Set by validation: the operation that a resolution has put in the place of `operation`. */
  resolution: Operation<V> | undefined = undefined;
  /** Set by validation: whether `result` was computed from `base`. */
  isDerived = false;
  /**
   * Set by validation: whether there is nothing to install, after an `ensure` or because a resolution dropped
   * the write.
   */
  isDropped = false;
  /** Set by validation: whether a resolution has dropped the write. */
  isIgnored = false;

  constructor(key: string, operation: Operation<V>, expected: Expectation | undefined, policy: P) {
    this.key = key;
    this.operation = operation;
    this.expected = expected;
    this.policy = policy;
  }
}

const SEARCHED_MAX = 8;

export class WriteSet<V, P> {
  /** In the order of the first write of each key. */
  entries: readonly WriteEntry<V, P>[] = NONE;
  #indexByKey: Map<string, number> | undefined = undefined;
  /** Functions that undo the writes since the first open savepoint. */
  #undo: (() => void)[] | undefined = undefined;
  /** Increases when an entry is set, and with each rollback. */
  revision = 0;
  /** The number of open savepoints. Without one, nothing is remembered for a rollback. */
  savepoints = 0;

  get(key: string): WriteEntry<V, P> | undefined {
    const index = this.#indexOf(key);
    return index < 0 ? undefined : this.entries[index];
  }

  set(entry: WriteEntry<V, P>): void {
    const index = this.#indexOf(entry.key);
    this.revision++;
    if (this.savepoints > 0) this.#restoreLater(index);
    if (index >= 0) {
      (this.entries as WriteEntry<V, P>[])[index] = entry;
      return;
    }
    this.#indexByKey?.set(entry.key, this.entries.length);
    this.entries = appended(this.entries, entry);
    if (this.#indexByKey === undefined && this.entries.length > SEARCHED_MAX) {
      this.#indexByKey = new Map(this.entries.map((each, at) => [each.key, at]));
    }
  }

  /** Opens a savepoint, and returns its mark for `rollbackTo`. `release` closes the savepoint. */
  savepoint(): number {
    this.savepoints++;
    this.#undo ??= [];
    return this.#undo.length;
  }

  /** Registers how to undo a write within an entry. A savepoint must be open. */
  onRollback(undo: () => void): void {
    this.#undo!.push(undo);
  }

  /** Undoes all writes since `mark`. The savepoint stays open. */
  rollbackTo(mark: number): void {
    this.revision++;
    while (this.#undo !== undefined && this.#undo.length > mark) this.#undo.pop()!();
  }

  release(): void {
    if (--this.savepoints === 0) this.#undo = undefined;
  }

  /** @param index -1 for an entry that will be added */
  #restoreLater(index: number): void {
    const old = this.entries[index];
    this.onRollback(() => {
      const entries = this.entries as WriteEntry<V, P>[];
      if (old === undefined) {
        const { key } = entries.pop()!;
        this.#indexByKey?.delete(key);
      } else {
        entries[index] = old;
      }
    });
  }

  #indexOf(key: string): number {
    if (this.#indexByKey !== undefined) return this.#indexByKey.get(key) ?? -1;
    const { entries } = this;
    for (let i = 0; i < entries.length; i++) if (entries[i]!.key === key) return i;
    return -1;
  }
}
