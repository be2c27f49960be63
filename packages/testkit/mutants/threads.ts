// Bugs in the store that threads share. Each is named after the invariant of docs/internals/spec/threads.md
// it breaks.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const threads = (file: string) => `packages/threads/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "th-1-swap-is-a-store",
    description: "A writer takes its slot even if another one was first.",
    file: threads("log/ring.ts"),
    search: "slot[0]) !== before) return false;",
    replace: "slot[0]) !== before) Atomics.store(slots, index, slot[0]);",
  },
  {
    name: "th-2-any-lap",
    description: "The swap accepts the word of any lap.",
    file: threads("log/ring.ts"),
    search: "if (halves[LAP] !== this.#lapBefore(position)) return false;",
    replace: "halves[LAP] = this.#lapBefore(position);",
  },
  {
    name: "th-3-stale-reads-commit",
    description: "A serializable writer commits although something that it read has changed.",
    file: core("isolation/transaction-manager.ts"),
    search: 'if (stale) throw new CommitConflict("KHONSU_SERIALIZATION_FAILURE", stale);',
    replace: "void stale;",
  },
  {
    name: "th-4-attachments-after-swap",
    description: "Attachments are sent after the swap, so a writer can die in between.",
    file: threads("log/shared-log.ts"),
    search: `position: this.position, buffers }, this.#attachedBytes);
    return this.#ring.claim();`,
    replace: "position: this.position - 1, buffers }, this.#attachedBytes);\n    return true;",
    also: [
      {
        file: threads("log/shared-log.ts"),
        search: "    // TH-4:",
        replace: "    if (!this.#ring.claim()) return false;\n    //",
      },
    ],
  },
  {
    name: "th-5-copy-not-validated",
    description: "A reader uses an entry that may have been overwritten.",
    file: threads("log/ring.ts"),
    search: 'if (this.#loadHorizon() <= position) return "entry";',
    replace: 'return "entry";',
  },
  {
    name: "th-6-nothing-spilled",
    description: "Entries are overwritten without being sent to members that still need them.",
    file: threads("log/ring.ts"),
    search: "if (this.#membersBefore(to).length > 0) {",
    replace: "if (this.#membersBefore(to).length < 0) {",
  },
  {
    name: "th-6-owner-evicted",
    description: "The owner of the storage is evicted like any other member.",
    file: threads("log/shared-log.ts"),
    search: "new Ring(memory, this.#mailbox, member, hasStorage)",
    replace: "new Ring(memory, this.#mailbox, member, false)",
  },
  {
    name: "th-7-no-fence",
    description: "A member is admitted without making a swap in progress fail.",
    file: threads("replica/replica.ts"),
    search: 'if (this.#appendMarker("fence")) log.sendCheckpoint',
    replace: 'if (log.position > 3 || this.#appendMarker("fence")) log.sendCheckpoint',
  },
  {
    name: "th-7-old-transactions-certified",
    description: "A transaction from before a reload commits, although commits are unknown.",
    file: threads("replica/replica.ts"),
    search: "this.#reloadedAfter = this.manager.transactions.lastSequence;",
    replace: "",
  },
  {
    name: "th-8-begin-does-not-replay",
    description: "A transaction misses commits that other threads have acknowledged.",
    file: core("replication/replica-host.ts"),
    search: "this.catchUp();\n    return super.admit(",
    replace: "return super.admit(",
  },
  {
    name: "th-8-no-poll",
    description: "A waiting member relies on the notification of a writer that may have died.",
    file: threads("log/wakeups.ts"),
    search: "      this.#run();\n      if (!this.#isStopped) this.#sleeper.poll();",
    replace: "      if (!this.#isStopped) this.#sleeper.poll();",
  },
  {
    name: "th-10-no-priority",
    description: "A commit that keeps losing never takes the priority.",
    file: threads("log/priority.ts"),
    search: "if (this.#lostMs > LOST_MS_MIN) this.#take(attemptMs);",
    replace: "void attemptMs;",
  },
  {
    name: "th-11-writer-keeps-its-copy",
    description: "The writer installs the caller's buffers, so they exist twice.",
    file: threads("replica/replica.ts"),
    search: "if (attached !== undefined) return this.#replayCommit(attached);",
    replace: "void attached;",
  },
  {
    name: "th-12-acknowledged-before-durable",
    description: "A member does not wait for the owner of the storage.",
    file: threads("replica/storages.ts"),
    search: "if (timestamp <= this.#memory.durable) return undefined;",
    replace: "if (timestamp > 0) return undefined;",
  },
  {
    name: "th-13-checkpoint-renumbers-rows",
    description: "A replica numbers the rows of a checkpoint without the gaps of deleted rows.",
    file: threads("codec/values.ts"),
    search: "new Int32Array(reader.blob().buffer)",
    replace: "new Int32Array(reader.blob().buffer).map((_, i) => i)",
  },
  {
    name: "th-13-checkpoint-reuses-row-ids",
    description: "After a checkpoint, a replica reuses the ids of the last rows that were deleted.",
    file: threads("codec/values.ts"),
    search: "rows.nextRowId = nextRowId;",
    replace: "",
  },
  {
    name: "th-13-bytes-of-changed-row",
    description: "A loser keeps its bytes, which omit cells that the winner has changed.",
    file: core("engine/row-buffer.ts"),
    search: "if (key !== null && table.log.newestAfter(key, snapshot) !== undefined) return false;",
    replace: "void key;",
  },
  {
    name: "th-13-bytes-after-fence",
    description: "A loser appends the fence that has replaced its bytes.",
    file: threads("replica/replica.ts"),
    search: "log.hasStagedCommit ? effects : undefined",
    replace: "effects",
  },
  {
    name: "th-16-conflict-ignored",
    description: "A commit stays certified although a replayed entry has changed one of its rows.",
    file: core("replication/replica-host.ts"),
    search: "if (keepsUndo) this.#mayHaveConflict = true;",
    replace: "",
  },
  {
    name: "th-16-constraints-ignored",
    description: "A commit stays certified although another row may have taken its unique value.",
    file: core("replication/replica-host.ts"),
    search: " && holdAfterOtherRows(effects);",
    replace: ";",
  },
  {
    name: "th-16-early-refusal",
    description: "A commit is refused by a state that the log has passed.",
    file: threads("replica/replica.ts"),
    search: "} catch {\n",
    replace: "} catch (error) {\n      if (error) throw error;\n",
  },
  {
    name: "th-15-other-snapshots-ignored",
    description: "Replay leaves no undo records although another transaction is open.",
    file: core("replication/replica-host.ts"),
    search: "!isAlone || mayConflict",
    replace: "committing === undefined || mayConflict",
  },
  {
    name: "th-15-writes-ignored",
    description: "Replay leaves no undo record of a row that the committing transaction writes.",
    file: core("replication/effects.ts"),
    search: " || buffer?.find(key) !== undefined",
    replace: "",
  },
  {
    name: "th-15-protection-as-rows",
    description: "Replay takes the protection of a table for a buffer of rows.",
    file: core("replication/effects.ts"),
    search: "if (buffer !== undefined && !(buffer instanceof BufferedRows)) return true;",
    replace: "",
  },
  {
    name: "th-15-ranges-ignored",
    description: "Replay leaves no undo records although the committing transaction has read a range.",
    file: core("replication/effects.ts"),
    search: " || reads.ranges.length > 0",
    replace: "",
  },
  {
    name: "th-15-long-reads-ignored",
    description: "Reads beyond the limit of comparisons count as unaffected.",
    file: core("replication/effects.ts"),
    search: 'COMPARED_READS_MAX) return "any";',
    replace: "COMPARED_READS_MAX) return undefined;",
  },
  {
    name: "th-15-third-read-ignored",
    description: "Replay compares a row only with the first two that the committing transaction has read.",
    file: core("engine/table-reads.ts"),
    search: "return this.moreKeys?.keys.includes(key) === true;",
    replace: "return false;",
  },
];

export const threadsMutants: MutantSuite = {
  packages: [
    "2pc",
    "cluster",
    "core",
    "files",
    "flight",
    "hash-ring",
    "paxos",
    "sql",
    "storage-level",
    "testkit",
    "threads",
  ],
  // The quick files come first.
  trial: vitestTrial(
    5,
    { root: "threads", args: "races lost-swaps limits replicas row-ids" },
    { root: "threads", args: "histories threads.test transaction-suite memory" },
  ),
  mutants,
};
