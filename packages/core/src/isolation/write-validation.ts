/**
 * Validates the writes of a transaction at its commit, and computes the new values. If another transaction
 * has committed a key first, the write conflicts, and is resolved or rejected (IS-4). A serializable
 * transaction with a resolved conflict must find all its reads current (IS-5). Validation changes only the
 * entries of the write set (IS-3). The invariants are in docs/internals/spec/isolation.md.
 */
import { KhonsuError } from "../errors.ts";
import { CommitConflict, writeConflict } from "./commit-conflict.ts";
import { firstOutdatedRead } from "./dangerous-structure.ts";
import type { ActiveTransaction } from "./open-transactions.ts";
import { contains } from "./predicate.ts";
import type { RangeTracker } from "./range-tracker.ts";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "./timestamp.ts";
import type { Version, VersionChain } from "./version-chain.ts";
import type { VersionStore } from "./version-store.ts";
import type { Expectation, WriteEntry, WriteOperation } from "./write-set.ts";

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
      if (operation.kind === "rows") return resolveRows(transaction, entry, operation, replacedAt);
      if (writtenAt > (entry.baseline ?? baselineOf(transaction, entry.key)))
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
    const { ensuredAt, ensuredAfter } = newest.chain;
    // A commit that only protects is not part of any snapshot, so the start order determines concurrency.
    return transaction.sequence > ensuredAfter ? newest.timestamp : Math.max(newest.timestamp, ensuredAt);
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
  let readAt = transaction.reads?.lastReadAt?.get(key);
  for (const range of transaction.reads?.ranges ?? []) {
    const isRead = contains(range, key) && !range.hidden.includes(key);
    if (isRead && (readAt === undefined || range.asOf > readAt)) readAt = range.asOf;
  }
  return readAt ?? ANY_COMMIT;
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
