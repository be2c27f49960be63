/**
 * The writes of a transaction, one entry for each key, and how its commit turns them into new values. The
 * invariants are in docs/internals/spec/isolation.md.
 */

import { KhonsuError } from "../errors.ts";
import { CommitConflict, writeConflict } from "./commit-conflict.ts";
import { firstOutdatedRead } from "./dangerous-structure.ts";
import { appended, NONE } from "./growing-list.ts";
import type { ActiveTransaction } from "./open-transactions.ts";
import { contains } from "./predicate.ts";
import type { RangeTracker } from "./range-tracker.ts";
import type { RowWrites } from "./row-tracker.ts";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "./timestamp.ts";
import type { Version, VersionChain } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";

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
  | { readonly kind: "merge"; readonly replacesRows?: boolean; applyTo(outcome: WriteResult<V>): void }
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
  { readonly kind: "version"; readonly timestamp: CommitTimestamp } | { readonly kind: "absent" };

/** What has accepted the writes of a key (RW-23). */
export interface WriteBasis<V> {
  /** The committed value that the transaction saw. */
  readonly seen: V | undefined;
  /**
   * The steps that were applied to that value, if a put or a deletion has discarded them. "put" if the first
   * write was a put, which has met only the definition.
   */
  readonly earlier: WriteOperation<V> | "put" | undefined;
}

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
  /** The committed value whose definition a put has taken over. Null if it has taken over none. */
  declare inheritsFrom: V | undefined | null;
  /** Set if a serializable transaction has written the key more than once. */
  declare basis: WriteBasis<V> | undefined;
  /** Whether the key is protected as a whole. A write of rows or a merge may accompany that. */
  declare isEnsured: boolean;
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
    this.inheritsFrom = null;
    this.basis = undefined;
    this.isEnsured = operation.kind === "ensure";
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

/** Learns of each change of a write set, and again when a rollback undoes it. */
export interface WriteListener {
  noteEntry(entry: { readonly key: string }, former: object | undefined): void;
  noteRow(buffer: object, row: object): void;
  noteUndone(key: string): void;
}

const SEARCHED_MAX = 8;

/**
 * A second write of a key replaces its entry. A savepoint is a position in the list of steps that undo the
 * writes. A small set is an array that is searched linearly.
 */
export class WriteSet<E extends { readonly key: string; isReadBack: boolean }> {
  /** In the order of the first write of each key. */
  declare entries: readonly E[];
  declare private indexByKey: Map<string, number> | undefined;
  /** Functions that undo the writes since the first open savepoint. */
  declare private undo: (() => void)[] | undefined;
  /** Increases when an entry is set, and with each rollback. */
  declare revision: number;
  /** The number of open savepoints. Without one, nothing is remembered for a rollback. */
  declare savepoints: number;
  /** One for each open `WriteWatch`. @internal */
  declare watches: readonly WriteListener[] | undefined;

  constructor() {
    this.entries = NONE;
    this.indexByKey = undefined;
    this.undo = undefined;
    this.revision = 0;
    this.savepoints = 0;
    this.watches = undefined;
  }

  get(key: string): E | undefined {
    if (this.entries === NONE) return undefined;
    const index = this.indexOf(key);
    return index < 0 ? undefined : this.entries[index];
  }

  /** @param isContinued whether a read of the new write also returns rows of the one that it replaces */
  set(entry: E, isContinued = true): void {
    const index = this.indexOf(entry.key);
    if (index < 0) {
      this.add(entry);
      return;
    }
    this.revision++;
    if (this.watches !== undefined) this.noteEntry(entry, this.entries[index]);
    if (this.savepoints > 0) this.restoreLater(index, isContinued);
    (this.entries as E[])[index] = entry;
  }

  /** Like `set`, for a key without an entry. */
  add(entry: E): void {
    if (this.watches !== undefined) this.noteEntry(entry, undefined);
    this.revision++;
    if (this.savepoints > 0) this.restoreLater(-1, false);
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

  noteRow(buffer: object, row: object): void {
    if (this.watches !== undefined) for (const watch of this.watches) watch.noteRow(buffer, row);
  }

  noteUndone(key: string): void {
    if (this.watches !== undefined) for (const watch of this.watches) watch.noteUndone(key);
  }

  private noteEntry(entry: E, former: E | undefined): void {
    for (const watch of this.watches!) watch.noteEntry(entry, former);
  }

  private indexLast(): void {
    const { entries } = this;
    this.indexByKey ??= new Map(entries.map(({ key }, at) => [key, at]));
    this.indexByKey.set(entries.at(-1)!.key, entries.length - 1);
  }

  /** @param index -1 for an entry that will be added */
  private restoreLater(index: number, isContinued: boolean): void {
    const old = this.entries[index];
    this.onRollback(() => {
      const entries = this.entries as E[];
      if (this.watches !== undefined) this.noteUndone(entries.at(index)!.key);
      if (old === undefined) {
        const { key } = entries.pop()!;
        this.indexByKey?.delete(key);
      } else {
        // IS-5: a rollback does not undo reads.
        if (isContinued) old.isReadBack ||= entries[index]!.isReadBack;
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

/** The baseline of a write that replaces whatever is committed. */
export const ANY_COMMIT = TIMESTAMP_MAX;

/** What to do with a write that conflicts. */
export type Resolution<V> =
  | { readonly kind: "write"; readonly operation: WriteOperation<V> }
  | { readonly kind: "drop" }
  | { readonly kind: "abort" };

/** Resolves a write-write conflict. `committed` is undefined if the key is absent. */
export type Resolver<V, P> = (
  entry: WriteEntry<V, P>,
  committed: V | undefined,
  committedAt: CommitTimestamp,
) => Resolution<V>;

/**
 * Validates the writes of a transaction at its commit, and computes the new values. If another transaction
 * has committed a key first, the write conflicts, and is resolved or rejected (IS-4). A serializable
 * transaction with a resolved conflict must find all its reads current (IS-5). Validation changes only the
 * entries of the write set (IS-3).
 */
export class WriteValidation<V, P> {
  readonly #store: VersionStore<V>;
  readonly #ranges: RangeTracker;
  readonly #resolve: Resolver<V, P>;
  /**
   * The largest `VersionChain.ensuredAt`. Chains need not be checked if it is older than the transaction's
   * snapshot.
   */
  #lastEnsure: CommitTimestamp = BEFORE_ANY;
  #isResolving = false;

  constructor(store: VersionStore<V>, ranges: RangeTracker, resolve: Resolver<V, P>) {
    this.#store = store;
    this.#ranges = ranges;
    this.#resolve = resolve;
  }

  /**
   * Computes the result of each write, and returns whether the transaction needs a commit timestamp: it has a
   * write to install, or one that follows a concurrent commit. Even if that write then changes nothing, the
   * transaction is not ordered at its snapshot (IS-5).
   *
   * @throws CommitConflict `KHONSU_WRITE_CONFLICT`, `KHONSU_SERIALIZATION_FAILURE`; KhonsuError
   * `KHONSU_VERSION_MISMATCH`, `KHONSU_TRANSACTION_BUSY`; any error of a merge or a resolver.
   */
  validate(
    transaction: ActiveTransaction<V>,
    writes: readonly WriteEntry<V, P>[],
    lastCommit: CommitTimestamp,
  ): boolean {
    if (this.#isResolving) throw commitWithinResolver();
    const snapshot = transaction.snapshotAt;
    const isAnyNewer = lastCommit > snapshot || this.#lastEnsure > snapshot;
    let hasInstalls = false;
    let hasResolved = false;
    for (let i = 0; i < writes.length; i++) {
      const entry = writes[i]!;
      const newest = isStillNewest(entry) ? entry.replaced : this.#findBase(transaction, entry);
      entry.resolution = undefined;
      if (entry.expected !== undefined) checkExpectation(entry, entry.expected, newest);
      if (!isAnyNewer) applyOperation(entry, entry.operation);
      else if (this.#validateAgainst(newest, transaction, entry)) hasResolved = true;
      if (!entry.isDropped) hasInstalls = true;
    }
    if (!hasResolved || transaction.level !== "serializable") return hasInstalls;
    const outdated = firstOutdatedRead(transaction, this.#ranges);
    if (outdated !== undefined) throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", outdated);
    return true;
  }

  /** Returns whether a conflict was resolved in favour of the write. */
  #validateAgainst(
    newest: Version<V> | undefined,
    transaction: ActiveTransaction<V>,
    entry: WriteEntry<V, P>,
  ): boolean {
    const replacedAt = newest === undefined ? BEFORE_ANY : this.#replacedAt(transaction, newest);
    const writtenAt = Math.max(replacedAt, newest?.rowCommits?.writtenAt ?? BEFORE_ANY);
    const { operation } = entry;
    if (writtenAt > transaction.snapshotAt) {
      if (operation.kind === "rows") {
        if (entry.isEnsured && writtenAt > baselineOf(transaction, entry.key)) throw writeConflict(entry.key);
        return resolveRows(transaction, entry, operation, replacedAt);
      }
      if (writtenAt > (entry.baseline ?? baselineAtCommit(transaction, entry)))
        return this.#resolveConflict(transaction, entry, newest);
    }
    applyOperation(entry, operation);
    return false;
  }

  /** Records that the commit at `timestamp` has protected `chain`. */
  ensured(chain: VersionChain<V>, timestamp: CommitTimestamp, lastSequence: number): void {
    chain.ensuredAfter = lastSequence;
    chain.ensuredAt = timestamp;
    this.#lastEnsure = timestamp;
  }

  /**
   * Sets the newest version of the key. If the transaction has read the key, the version is found through its
   * read set, which is faster than the store. Both lead to the same version, because the store keeps a chain
   * that an open transaction has read.
   */
  #findBase(transaction: ActiveTransaction<V>, entry: WriteEntry<V, P>): Version<V> | undefined {
    const read = transaction.reads?.find(entry.key);
    const newest =
      read === undefined ? this.#store.find(entry.key) : read.overwrittenAt === 0 ? read : read.chain.newest;
    entry.replaced = newest;
    entry.base = newest?.value;
    return newest;
  }

  /**
   * The last commit that has written the whole key of `newest`, or has protected it since the snapshot of
   * `transaction`.
   */
  #replacedAt(transaction: ActiveTransaction<V>, newest: Version<V>): number {
    if (this.#lastEnsure <= transaction.snapshotAt) return newest.timestamp;
    return Math.max(newest.timestamp, ensuredAt(transaction, newest.chain));
  }

  /** Resolves a conflict, and returns whether the write will be installed. */
  #resolveConflict(
    transaction: ActiveTransaction<V>,
    entry: WriteEntry<V, P>,
    newest: Version<V> | undefined,
  ): boolean {
    const isObserved = entry.isReadBack && transaction.level === "serializable";
    if (entry.operation.kind === "ensure" || isObserved) throw writeConflict(entry.key);
    const resolution = this.#callResolver(entry, newest);
    if (resolution.kind === "abort") throw writeConflict(entry.key);
    entry.isDropped = resolution.kind === "drop";
    entry.isIgnored = entry.isDropped;
    entry.rows = undefined;
    if (resolution.kind === "drop") return false;
    entry.resolution = resolution.operation;
    applyOperation(entry, resolution.operation);
    return true;
  }

  /**
   * Calls the resolver. No transaction may commit inside it, because that could invalidate the entries
   * validated so far.
   */
  #callResolver(entry: WriteEntry<V, P>, newest: Version<V> | undefined): Resolution<V> {
    this.#isResolving = true;
    try {
      return this.#resolve(entry, newest?.value, newest === undefined ? BEFORE_ANY : changedAt(newest));
    } finally {
      this.#isResolving = false;
    }
  }
}

/**
 * The newest commit of `key` that `transaction` may replace without a conflict. Under read committed this
 * is the last one at the moment at which the transaction last read the key, or `ANY_COMMIT` if it has not
 * read the key.
 */
export function baselineOf<V>(transaction: ActiveTransaction<V>, key: string): CommitTimestamp {
  if (!transaction.isReadCommitted) return transaction.snapshotAt;
  return lastSeenAt(transaction, key, false) ?? ANY_COMMIT;
}

/** Under read committed, the last commit at the moment of the last lookup of `key`, or of its last read. */
export function lastSeenAt<V>(
  { isReadCommitted, reads }: ActiveTransaction<V>,
  key: string,
  isLookup: boolean,
): CommitTimestamp | undefined {
  if (!isReadCommitted || reads === undefined) return undefined;
  let seenAt = (isLookup ? reads.lastLookupAt : reads.lastReadAt)?.get(key);
  for (const range of reads.ranges ?? []) {
    const isSeen =
      (range.isLookup === true) === isLookup && contains(range, key) && !range.hidden.includes(key);
    if (isSeen && (seenAt === undefined || range.asOf > seenAt)) seenAt = range.asOf;
  }
  return seenAt;
}

/** A write that replaces no rows cannot lose an update, so a lookup serves as well as a read. */
function baselineAtCommit<V, P>(
  transaction: ActiveTransaction<V>,
  { key, isEnsured }: WriteEntry<V, P>,
): number {
  return laterRead(isEnsured ? undefined : lastSeenAt(transaction, key, true), baselineOf(transaction, key));
}

/** The later of two reads. `ANY_COMMIT` and undefined stand for none. */
export function laterRead(a: number | undefined, b: number): number {
  return a === undefined ? b : b === ANY_COMMIT ? a : Math.max(a, b);
}

/** The last commit that has protected a key, if it was concurrent with `transaction`. */
export function ensuredAt<V>(transaction: ActiveTransaction<V>, chain: VersionChain<V>): number {
  // A commit that only protects is not part of any snapshot, so the start order determines concurrency.
  return transaction.sequence > chain.ensuredAfter ? BEFORE_ANY : chain.ensuredAt;
}

/** Whether the entry has the newest version already. An absent key may have got another chain. */
function isStillNewest<V, P>({ replaced, base }: WriteEntry<V, P>): boolean {
  return base !== undefined && replaced!.overwrittenAt === 0 && replaced!.value === base;
}

/** Returns whether a row replaces what another transaction has committed. */
function resolveRows<V, P>(
  { snapshotAt, level }: ActiveTransaction<V>,
  entry: WriteEntry<V, P>,
  operation: Extract<WriteOperation<V>, { kind: "rows" }>,
  replacedAt: number,
): boolean {
  const { base, isReadBack } = entry;
  const isSerializable = level === "serializable";
  const outcome = operation.resolveConflicts({
    base,
    replacedAt,
    snapshot: snapshotAt,
    isSerializable,
    isReadBack,
  });
  entry.isIgnored = outcome === "all ignored";
  applyOperation(entry, operation);
  return outcome === "replaced";
}

/** Computes the outcome of an entry from its `base`. */
export function applyOperation<V, P>(entry: WriteEntry<V, P>, operation: WriteOperation<V>): void {
  entry.rows = entry.result = undefined;
  entry.isDropped = entry.isDerived = false;
  if (operation.kind === "rows" || operation.kind === "merge") {
    entry.isDerived = true;
    operation.applyTo(entry);
  } else if (operation.kind === "put") entry.result = operation.value;
  else if (operation.kind === "ensure") entry.isDropped = true;
}

/**
 * Whether a validated write protects its key without a new version. This includes a write that has deleted
 * only absent rows, and not by the key of a table: a concurrent write may have added them.
 */
export function protectsKey<V, P>({
  operation,
  rows,
  isEnsured,
  isDropped,
  isIgnored,
}: WriteEntry<V, P>): boolean {
  if (rows !== undefined) return isEnsured;
  if (!isDropped || isIgnored) return false;
  return isEnsured || operation.kind !== "merge" || operation.replacesRows === true;
}

/** The last commit that has changed the value of a version. */
export function changedAt<V>(version: Version<V>): CommitTimestamp {
  return version.rowCommits?.changedAt ?? version.timestamp;
}

function checkExpectation<V, P>(
  entry: WriteEntry<V, P>,
  expected: Expectation,
  newest: Version<V> | undefined,
): void {
  const holds =
    expected.kind === "absent"
      ? newest?.value === undefined
      : newest?.value !== undefined && changedAt(newest) === expected.timestamp;
  if (holds) return;
  const found = newest?.value === undefined ? undefined : changedAt(newest);
  throw versionMismatch(entry.key, expected.kind === "absent" ? undefined : expected.timestamp, found);
}

/** Undefined stands for an absent key. */
export function versionMismatch(
  key: string,
  expected: CommitTimestamp | undefined,
  actual: CommitTimestamp | undefined,
): KhonsuError {
  const [wanted, found] = [expected, actual].map((at) => (at === undefined ? "absent" : `at version ${at}`));
  return new KhonsuError(
    "KHONSU_VERSION_MISMATCH",
    `Cannot write ${JSON.stringify(key)}: expected it ${wanted}, found it ${found}`,
    { conflicts: [{ kind: "version", key }] },
  );
}

export function commitWithinResolver(): KhonsuError {
  return new KhonsuError("KHONSU_TRANSACTION_BUSY", "Cannot commit from within a conflict resolver");
}
