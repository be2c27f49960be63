// Typical bugs of a multi-version store with serializable snapshot isolation, planted in `@khonsu/core` one
// at a time. `pnpm test:long mutants/core` shows that the tests of core notice each one.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const source = (file: string) => `packages/core/src/${file}`;

const dangerousStructureMutants: readonly Mutant[] = [
  {
    name: "no-pivot-check",
    description: "A pivot commits although another transaction has read a version that it overwrites.",
    file: source("isolation/dangerous-structure.ts"),
    search: "danger: isPivot(writes, ranges, rows, earliestOut) ? nearest : undefined",
    replace: "danger: undefined",
  },
  {
    name: "no-check-as-first",
    description:
      "A writer may commit although a version that it read was overwritten by a transaction with an out-conflict.",
    file: source("isolation/dangerous-structure.ts"),
    search: "if (overwriterOut !== 0) {",
    replace: "if (overwriterOut < 0) {",
  },
  {
    name: "readers-never-checked",
    description: "A read-only transaction commits regardless of its reads.",
    file: source("isolation/dangerous-structure.ts"),
    search: "if (overwriterOut === 0 || overwriterOut > snapshot) return true;",
    replace: "if (overwriterOut >= 0) return true;",
  },
  {
    name: "reader-rule-excludes-its-snapshot",
    description: "A reader ignores a third transaction whose commit is the last one in its snapshot.",
    file: source("isolation/dangerous-structure.ts"),
    search: "overwriterOut > snapshot) return true;",
    replace: "overwriterOut >= snapshot) return true;",
  },
  {
    name: "reader-rule-forgotten",
    description: "A reader is aborted because of a third transaction that committed after its snapshot.",
    file: source("isolation/dangerous-structure.ts"),
    search: "if (overwriterOut === 0 || overwriterOut > snapshot) return true;",
    replace: "if (overwriterOut === 0) return true;",
  },
  {
    name: "stamp-compared-strictly",
    description: "A pivot overlooks that the third transaction itself has read a version that it overwrites.",
    file: source("isolation/dangerous-structure.ts"),
    search: "overwritten.readStamp >= earliestOut",
    replace: "overwritten.readStamp > earliestOut",
  },
  {
    name: "latest-out-conflict",
    description: "The latest of the out-conflicts is kept instead of the earliest.",
    file: source("isolation/dangerous-structure.ts"),
    search: "overwrittenAt < earliestOut",
    replace: "overwrittenAt > earliestOut",
  },
  {
    name: "inserts-are-no-writes",
    description: "A pivot overlooks that its insert falls into a range that was read.",
    file: source("isolation/dangerous-structure.ts"),
    search: "if (isInsert && ranges.wasReadSince(entry.key, earliestOut)) return true;",
    replace: "void isInsert;",
  },
  {
    name: "scans-see-no-inserts",
    description: "A scan does not count the keys that were inserted into its range.",
    file: source("isolation/dangerous-structure.ts"),
    search: "return reads?.ranges === undefined || eachPhantom(",
    replace: "return true || eachPhantom(",
  },
];

const readsMutants: readonly Mutant[] = [
  {
    name: "read-stamps-forgotten",
    description: "Committed transactions leave no trace of the versions that they read.",
    file: source("isolation/transaction-manager.ts"),
    search: "if (version.readStamp < stamp) version.readStamp = stamp;",
    replace: "",
  },
  {
    name: "range-stamps-forgotten",
    description: "Committed transactions leave no trace of the ranges that they read.",
    file: source("isolation/transaction-manager.ts"),
    search: "for (const range of reads.ranges ?? []) this.ranges.recordRead(range, stamp);",
    replace: "",
  },
  {
    name: "readers-stamp-their-commit",
    description: "A read-only transaction records its commit timestamp instead of its snapshot timestamp.",
    file: source("isolation/transaction-manager.ts"),
    search: "this.#leaveStamps(transaction, transaction.snapshotAt);",
    replace: "this.#leaveStamps(transaction, this.lastCommit);",
  },
  {
    name: "inserts-not-recorded",
    description: "An insert leaves no trace for transactions that have scanned its range.",
    file: source("isolation/transaction-manager.ts"),
    search: "this.ranges.recordInsert(entry.key, mark);",
    replace: "",
  },
  {
    name: "first-insert-overlooked",
    description: "A scan overlooks the first insert after its snapshot.",
    file: source("isolation/range-tracker.ts"),
    search: "if (mark.timestamp <= range.asOf) return;",
    replace: "if (mark.timestamp <= range.asOf + 1) return;",
  },
  {
    name: "insert-counted-too-early",
    description: "A scan counts an insert that its snapshot contains.",
    file: source("isolation/range-tracker.ts"),
    search: "if (mark.timestamp <= range.asOf) return;",
    replace: "if (mark.timestamp < range.asOf) return;",
  },
  {
    name: "inserts-pruned-too-early",
    description: "An insert is forgotten while a transaction that began just before it is open.",
    file: source("isolation/range-tracker.ts"),
    search: "inserts[old]!.mark.timestamp <= oldestSnapshot",
    replace: "inserts[old]!.mark.timestamp <= oldestSnapshot + 1",
  },
  {
    name: "range-reads-pruned-too-early",
    description: "A range read is forgotten while a transaction that began just before it is open.",
    file: source("isolation/range-tracker.ts"),
    search: "reads[old]!.stamp <= oldestSnapshot",
    replace: "reads[old]!.stamp <= oldestSnapshot + 1",
  },
  {
    name: "absent-keys-untracked",
    description: "A read of an absent key is not tracked.",
    file: source("isolation/tracked-reads.ts"),
    search: "if (transaction.isTracked) this.track(transaction, this.#store.obtain(key).newest, isLookup);",
    replace: "",
  },
  {
    name: "exhausted-scan-forgets-its-end",
    description: "A complete scan is tracked only up to the last key that it found.",
    file: source("transaction/scan.ts"),
    search: "else Object.assign(seen, range);",
    replace: "",
  },
  {
    name: "limited-scan-claims-first-key",
    description: "A scan that stopped early is tracked only up to its first key.",
    file: source("transaction/scan.ts"),
    search: "else seen.high = key;",
    replace: "",
  },
  {
    name: "limited-reverse-scan-claims-first-key",
    description: "A reverse scan that stopped early is tracked only down to its first key.",
    file: source("transaction/scan.ts"),
    search: "else if (isReverse) seen.low = key;",
    replace: "else if (isReverse) void key;",
  },
  {
    name: "limited-scan-claims-all",
    description: "A scan that stopped early counts as having read its whole range.",
    file: source("transaction/scan.ts"),
    search: "{ ...range, low: key } : { low: range.low, high: key, isHighIncluded: true };",
    replace: "range : range;",
  },
  {
    name: "tombstones-forgotten-early",
    description: "A deleted key is forgotten while a transaction that could observe it is open.",
    file: source("isolation/open-transactions.ts"),
    search: "    if (newest === undefined) {\n      chain.retireAfter",
    replace: "    if (newest !== null) {\n      chain.retireAfter",
  },
];

const writesMutants: readonly Mutant[] = [
  {
    name: "no-first-committer",
    description: "A write overwrites a concurrent commit.",
    file: source("isolation/write-set.ts"),
    search: "if (writtenAt > transaction.snapshotAt) {",
    replace: "if (writtenAt > Number.MAX_SAFE_INTEGER) {",
  },
  {
    name: "conflict-with-what-was-seen",
    description: "A write conflicts with the last commit that its own snapshot contains.",
    file: source("isolation/write-set.ts"),
    search: "const writtenAt = Math.max(replacedAt,",
    replace: "const writtenAt = Math.max(replacedAt + 1,",
  },
  {
    name: "resolved-conflict-not-validated",
    description:
      "A transaction that resolved a write-write conflict does not check that its reads are current.",
    file: source("isolation/write-set.ts"),
    search: 'if (!hasResolved || transaction.level !== "serializable")',
    replace: 'if (!hasResolved || transaction.level !== "repeatable-read")',
  },
  {
    name: "own-write-read-back",
    description: "A write that was read back is resolved like a blind one.",
    file: source("isolation/write-set.ts"),
    search: 'const isObserved = entry.isReadBack && transaction.level === "serializable";',
    replace: "const isObserved = false;",
  },
  {
    name: "lost-update-under-read-committed",
    description: "Under read committed a write replaces any version, without a conflict check.",
    file: source("isolation/write-set.ts"),
    search: "return lastSeenAt(transaction, key, false) ?? ANY_COMMIT;",
    replace: "return ANY_COMMIT;",
  },
  {
    name: "unread-write-conflicts",
    description:
      "Under read committed, a write of a key that was not read conflicts with commits since the transaction began.",
    file: source("isolation/write-set.ts"),
    search: "return lastSeenAt(transaction, key, false) ?? ANY_COMMIT;",
    replace: "return lastSeenAt(transaction, key, false) ?? transaction.snapshot.timestamp;",
  },
  {
    name: "baseline-moves",
    description: "Under read committed, reads after a write change the version that it may replace.",
    file: source("isolation/write-set.ts"),
    search: "(entry.baseline ?? baselineAtCommit(transaction, entry))",
    replace: "baselineOf(transaction, entry.key)",
  },
  {
    name: "ensure-protects-nothing",
    description: "A key that was ensured can be changed by a concurrent transaction.",
    file: source("isolation/write-set.ts"),
    search: "    chain.ensuredAt = timestamp;\n",
    replace: "",
  },
  {
    name: "ensure-overlooked",
    description: "A key that was ensured after the snapshot counts as untouched.",
    file: source("isolation/write-set.ts"),
    search: "    this.#lastEnsure = timestamp;\n",
    replace: "",
  },
  {
    name: "outdated-read-overwritten",
    description: "A write of a key whose version was read treats that version as the newest.",
    file: source("isolation/write-set.ts"),
    search: "read.overwrittenAt === 0 ? read : read.chain.newest;",
    replace: "read;",
  },
  {
    name: "expectation-unchecked-at-commit",
    description: "Compare-and-set checks only when the write is made.",
    file: source("isolation/write-set.ts"),
    search: "if (entry.expected !== undefined) checkExpectation(entry, entry.expected, newest);",
    replace: "",
  },
  {
    name: "ignored-write-installed",
    description: "A write that ignore dropped is installed.",
    file: source("isolation/write-set.ts"),
    search: '    if (resolution.kind === "drop") return false;',
    replace:
      '    if (resolution.kind === "drop") entry.isDropped = false;\n    if (resolution.kind === "drop") return false;',
  },
  {
    name: "append-lets-deletes-win",
    description: "Under append, a delete wins over a concurrent write.",
    file: source("isolation/conflict-decision.ts"),
    search: 'return operation === "put" ? "merge" : "abort";',
    replace: 'return operation === "put" ? "merge" : "write";',
  },
  {
    name: "installed-in-forgotten-chain",
    description: "A key that was read as absent is written to a chain that the store has forgotten.",
    file: source("isolation/transaction-manager.ts"),
    search: "known === undefined || (known.value === undefined && known.chain.isForgotten);",
    replace: "known === undefined;",
  },
  {
    name: "savepoint-keeps-replaced",
    description: "Rolling back to a savepoint does not restore the earlier writes.",
    file: source("isolation/write-set.ts"),
    search: "entries[index] = old;",
    replace: "",
  },
  {
    name: "failed-branch-keeps-writes",
    description: "A nested transaction that fails keeps its writes.",
    file: source("transaction/scopes.ts"),
    search: "    state.undo(scope);",
    replace: "    state.leave(scope);",
  },
  {
    name: "commit-within-resolver",
    description: "A conflict resolver may commit another transaction.",
    file: source("isolation/write-set.ts"),
    search: "if (this.#isResolving) throw commitWithinResolver();",
    replace: "",
  },
];

const snapshotsMutants: readonly Mutant[] = [
  {
    name: "snapshot-sees-the-next-commit",
    description: "A snapshot shows the commit after it.",
    file: source("isolation/tracked-reads.ts"),
    search: "newest.timestamp <= transaction.snapshotAt)",
    replace: "newest.timestamp <= transaction.snapshotAt + 1)",
  },
  {
    name: "collected-under-a-snapshot",
    description: "A version is collected although the newest snapshot was taken just when it was committed.",
    file: source("isolation/open-transactions.ts"),
    search: "newest.timestamp < version.timestamp",
    replace: "newest.timestamp <= version.timestamp",
  },
  {
    name: "changed-under-a-reader",
    description:
      "A version that a transaction under read committed has read is overwritten in place by the next one.",
    file: source("isolation/transaction-manager.ts"),
    search: "this.transactions.readCommittedCount === 0 && this.snapshots.isUnseen(old)",
    replace: "this.snapshots.isUnseen(old)",
  },
  {
    name: "not-passed-to-older-snapshot",
    description: "A version is collected although an older snapshot was taken just when it was committed.",
    file: source("isolation/open-transactions.ts"),
    search: "older.timestamp >= version.timestamp",
    replace: "older.timestamp > version.timestamp",
  },
  {
    name: "kept-too-long",
    description: "A version is kept for snapshots that do not see it.",
    file: source("isolation/open-transactions.ts"),
    search: "older !== undefined && older.timestamp >= version.timestamp",
    replace: "older !== undefined",
  },
  {
    name: "absent-keys-stay",
    description: "Keys that were inserted and deleted are never forgotten.",
    file: source("isolation/open-transactions.ts"),
    search: "    chain.isForgotten = true;\n    this.#store.remove(chain);\n",
    replace: "",
  },
  {
    name: "unsafe-snapshot-not-marked",
    description: "A snapshot counts as safe though a pivot has committed.",
    file: source("isolation/transaction-manager.ts"),
    search: "if (earliestOut !== 0) this.snapshots.markUnsafe(earliestOut);",
    replace: "",
  },
  {
    name: "deferrable-does-not-wait",
    description: "A deferrable transaction does not wait for the writers in progress.",
    file: source("isolation/open-transactions.ts"),
    search: "if (this.#writers > 0) {",
    replace: "if (this.#writers < 0) {",
  },
  {
    name: "safe-although-writers-run",
    description: "A read-only transaction is not tracked although writers are in progress.",
    file: source("isolation/open-transactions.ts"),
    search: '(level !== "serializable" || this.#writers === 0)',
    replace: '(level !== "serializable" || this.#writers >= 0)',
  },
];

const waitingMutants: readonly Mutant[] = [
  {
    name: "parked-without-looking",
    description: "A transaction parks although its read set has already changed.",
    file: source("isolation/transaction-manager.ts"),
    search: "isCurrent ? this.#parking.park(transaction, wake) : undefined",
    replace: "this.#parking.park(transaction, wake)",
  },
  {
    name: "ranges-wake-nobody",
    description: "A change in a range does not wake the transactions that wait for the range.",
    file: source("isolation/parking.ts"),
    search: "this.#ranges.eachContaining(key, call);",
    replace: "",
  },
  {
    name: "keys-wake-nobody",
    description: "A change of a key does not wake the transactions that wait for the key.",
    file: source("isolation/parking.ts"),
    search: "if (chain?.waiters !== undefined) for (const wake of chain.waiters) wake();",
    replace: "",
  },
  {
    name: "pins-kept",
    description: "A transaction that has stopped waiting keeps its absent keys pinned.",
    file: source("isolation/parking.ts"),
    search: "this.#snapshots.unpin(chain);",
    replace: "",
  },
];

/** The rules of docs/internals/spec/isolation.md for single rows of a table, each left out. */
const durabilityMutants: readonly Mutant[] = [
  {
    name: "acknowledged-before-durable",
    description: "A commit is acknowledged before it is on disk.",
    file: source("storage/commit-log.ts"),
    search: "await this.#storage.write(",
    replace: "void this.#storage.write(",
  },
  {
    name: "reader-does-not-wait-for-disk",
    description: "A read-only commit does not wait until the data that it read is on disk.",
    file: source("store/store.ts"),
    search: "if (this.publication.isDurable(timestamp)) return",
    replace: "if (state.writes.entries.length === 0 || this.publication.isDurable(timestamp)) return",
  },
  {
    name: "history-lists-forgotten-commit",
    description: "The history lists a commit that it reports as forgotten.",
    file: source("store/commit-history.ts"),
    search: "if (committed.timestamp > forgottenUpTo) yield",
    replace: "if (committed.timestamp >= forgottenUpTo) yield",
  },
  {
    name: "shown-before-durable",
    description: "A watch shows a commit that is not yet on disk.",
    file: source("store/publication.ts"),
    search: "this.#unpublished.push(committed);",
    replace: "this.#publish(committed);",
  },
  {
    name: "served-after-failure",
    description: "After a storage failure reads continue.",
    file: source("transaction/transaction-state.ts"),
    search: " || this.host.stopped !== undefined)",
    replace: ")",
  },
];

const SLOW = ["arrow/**", "smallbank*", "interleavings*"].map((name) => `--exclude 'test/${name}'`).join(" ");

export const coreMutants: MutantSuite = {
  packages: ["core", "testkit"],
  // The quick tests run first. The test of all interleavings runs only if they find nothing.
  trial: vitestTrial(
    10,
    { root: "core", args: `test ${SLOW}` },
    { root: "core", args: "test/interleavings", isLong: true },
  ),
  mutants: [
    ...dangerousStructureMutants,
    ...readsMutants,
    ...writesMutants,
    ...snapshotsMutants,
    ...waitingMutants,
    ...durabilityMutants,
  ],
};
