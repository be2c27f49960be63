// Bugs in rescues, in replicas that replay their log, and in the rules that keep a shard available.
// `pnpm test:long mutants/recovery` shows that the tests notice each one.

import { type Mutant, type MutantSuite, testTrial, vitestTrial } from "../src/mutants/mutant.ts";

const cluster = (file: string) => `packages/cluster/src/${file}`;
const paxos = (file: string) => `packages/paxos/src/${file}`;
const inCluster = (file: string, name?: string) => testTrial("cluster", file, name);

const DRIVER = testTrial("paxos", "test/driver.test.ts", "PX-2");
const ADVISORY_LOCKS = inCluster("test/simulated/advisory-locks.test.ts", "contend for the same keys");
const REPLAYING = inCluster("test/simulated/rescue.test.ts", "TX-46: reads no copy in the source");
const PARTIAL_COMMITS = inCluster("test/simulated/rescue.test.ts", "every partial commit (seed 2,");
const REPORT = inCluster("src/session/rescue-report.test.ts");
const PROGRESS = inCluster("src/replica/progress.test.ts");
const CLAIMS = inCluster("src/replica/requested-claims.test.ts");
const SLOW = "test/simulated/slow-transactions.test.ts";
const STARVATION = "test/simulated/starvation.long.test.ts";
const LARGE_ENTRIES = "test/simulated/large-entries.long.test.ts";
const TAKEOVER = inCluster("src/replica/sliced-apply.test.ts", "TB-15: a commit takes over the index");

const mutants: readonly Mutant[] = [
  {
    name: "px-22-stalled",
    trial: DRIVER,
    description: "Ticks and elections overtake the entries that a follower has deferred.",
    file: paxos("driver/deferred-entries.ts"),
    search: "if (!isReplication) this.release();",
    replace: "",
  },
  {
    name: "tx-33-same-id",
    trial: ADVISORY_LOCKS,
    description: "All attempts under one advisory lock have the same random id.",
    file: cluster("locks/advisory-lock-client.ts"),
    search: "this.#isTokenUsed = true;",
    replace: "",
  },
  {
    name: "tx-33-kept",
    trial: ADVISORY_LOCKS,
    description: "A commit leaves its advisory lock to the client.",
    file: cluster("replica/certifications.ts"),
    search: "advisoryLocks?.end(id.random)",
    replace: "advisoryLocks?.end(id.birth)",
  },
  {
    name: "px-23-elected",
    trial: DRIVER,
    description: "A replica that is replaying may lead.",
    file: paxos("election/eligibility.ts"),
    search: "!replay.forbidsLeading",
    replace: "!(replay.forbidsLeading && learner.restoring)",
  },
  {
    name: "px-23-fetched",
    trial: DRIVER,
    description: "A candidate that has fetched a backlog continues.",
    file: paxos("replica.ts"),
    search: "this.roles.leadership.onPaused();",
    replace: "",
  },
  {
    name: "px-23-endless",
    trial: DRIVER,
    description: "A replay lasts until the application has nothing to do.",
    file: paxos("replication/replay.ts"),
    search: " && decided - at < this.accumulated",
    replace: "",
  },
  {
    name: "tx-46-served",
    trial: REPLAYING,
    description: "A replica that is replaying serves stale reads.",
    file: cluster("replica/stale-reads.ts"),
    search: "consensus.status().isReplaying === true",
    replace: "false",
  },
  {
    name: "sh-23-replay-skipped",
    trial: REPLAYING,
    description: "A rescue reads an older copy of the keys of a shard that is replaying.",
    file: cluster("session/stale-snapshot.ts"),
    search: "error.message.includes(REPLAYING)",
    replace: "error.message === REPLAYING",
  },
  {
    name: "tx-47-not-completed",
    trial: PARTIAL_COMMITS,
    description: "A rescue leaves out prepared writes that another shard has committed.",
    file: cluster("shard/rescue.ts"),
    search: "} else if (committedAt !== undefined) {",
    replace: "} else if (committedAt === 0) {",
  },
  {
    name: "tx-47-prepared-rows",
    trial: PARTIAL_COMMITS,
    description: "A completed row change hides the changes that were committed since its prepare.",
    file: cluster("shard/rescue.ts"),
    search: "changes === undefined ? whole :",
    replace: "whole !== undefined ? whole :",
  },
  {
    name: "tx-47-no-lease",
    trial: inCluster("test/simulated/rescue.test.ts", "keeps its snapshot while the working shards continue"),
    description: "The working shards purge the snapshot of a rescue.",
    file: cluster("session/lease-renewal.ts"),
    search: "only ?? ",
    replace: "only?.slice(0, 0) ?? ",
  },
  {
    name: "tx-48-partial-unreported",
    trial: REPORT,
    description: "A commit that a survivor never received is not reported.",
    file: cluster("session/rescue-report.ts"),
    search: "if (match >= 0) completed",
    replace: "if (match >= -1) completed",
  },
  {
    name: "tx-48-completed-reported",
    trial: REPORT,
    description: "A commit that the rescue has completed is reported as partial.",
    file: cluster("session/rescue-report.ts"),
    search: "completed.indexOf(timestamp)",
    replace: "-1",
  },
  {
    name: "tx-50-no-hold",
    trial: PROGRESS,
    description: "Rivals are never held back.",
    file: cluster("replica/certifications.ts"),
    search: "const hold = this.#claims.admit(request);",
    replace: "const hold = undefined as Hold | undefined;",
  },
  {
    name: "tx-50-keeps-locks",
    trial: PROGRESS,
    description: "A rival that is held back keeps its locks in other shards.",
    file: cluster("replica/certifications.ts"),
    search: "hasNoLocks ? [released] :",
    replace: "released ? [released] :",
  },
  {
    name: "tx-50-claimants-wait",
    trial: inCluster("src/replica/claims.test.ts"),
    description: "Two claimants hold each other back.",
    file: cluster("replica/claims.ts"),
    search: "each other.\n        return undefined;",
    replace: "each other.",
  },
  {
    name: "tx-50-only-width",
    trial: inCluster(STARVATION, "a row that the table's writers read"),
    description: "A rival that uses as much of a table as the claimant is never held back.",
    file: cluster("replica/claims.ts"),
    search: "return signature === undefined ||",
    replace: "return true ||",
  },
  {
    name: "tb-15-committed-offered",
    trial: inCluster("src/replica/index-builds.test.ts"),
    description: "The indexes of a committed table are offered to another transaction.",
    file: cluster("replica/index-builds.ts"),
    search: "else this.#builds.delete(name);",
    replace: "",
  },
  {
    name: "tx-54-follower-admits",
    trial: inCluster(LARGE_ENTRIES, "builds that do not fit together wait"),
    description: "A follower proposes a large entry, without the leader's reservations.",
    file: cluster("replica/certifications.ts"),
    search: "if (!consensus.status().isLeader)",
    replace: "if (false as boolean)",
  },
  {
    name: "tx-51-not-pinned",
    trial: PROGRESS,
    description: "A read under read committed waits for each new writer.",
    file: cluster("replica/shard-replica.ts"),
    search: "wantsNewest = false;",
    replace: "",
  },
  {
    name: "tx-51-misses-commit",
    trial: inCluster(STARVATION, "read committed sees each acknowledged commit"),
    description: "A read under read committed misses a commit that was acknowledged before it began.",
    file: cluster("replica/shard-replica.ts"),
    search: "if (earlier.length > 0) {",
    replace: "if (earlier.length < 0) {",
  },
  {
    name: "tx-54-not-estimated",
    trial: inCluster(LARGE_ENTRIES, "the deletion of a range that does not fit"),
    description: "Deleted rows are estimated to need no heap.",
    file: cluster("replica/memory-estimate.ts"),
    search: "bytes + rows * rowBytes + ",
    replace: "bytes + ",
  },
  {
    name: "tb-15-stale-entries",
    trial: TAKEOVER,
    description: "An index keeps the entries of rows that were updated during its build.",
    file: "packages/core/src/engine/prebuilt-indexes.ts",
    search: "isShared = column === oldColumn",
    replace: "isShared = column !== undefined",
  },
  {
    name: "tb-15-renumbered",
    trial: TAKEOVER,
    description: "A primary index is taken over although row ids have other keys.",
    file: "packages/core/src/engine/prebuilt-indexes.ts",
    search: "index.layout.isPrimary && [...changed]",
    replace: "index.layout.isPrimary && [...changed].slice(0, 0)",
  },
  {
    name: "tb-15-duplicate-kept",
    trial: TAKEOVER,
    description: "A duplicate that was written during a build is accepted.",
    file: "packages/core/src/engine/prebuilt-indexes.ts",
    search: "index.clear();",
    replace: "",
  },
  {
    name: "tb-13-vote-in-place",
    trial: inCluster("src/replica/sliced-apply.test.ts", "a vote changes no rows in place"),
    description: "A vote makes its changes in the table that other commits change too.",
    file: cluster("shard/state-machine.ts"),
    search: 'this.#precomputing(request, command.kind === "commit")',
    replace: "this.#precomputing(request, true)",
  },
  {
    name: "tb-15-early-version",
    trial: inCluster(LARGE_ENTRIES, "gets no build entry"),
    description: "A build entry reaches nodes that do not know it.",
    file: cluster("replica/index-builds.ts"),
    search: "machine.featureVersion < BUILDS_VERSION",
    replace: "machine.featureVersion < 0",
  },
  {
    name: "tx-56-not-refused",
    trial: CLAIMS,
    description: "A requested claim holds back nobody.",
    file: cluster("replica/certifications.ts"),
    search: "if (claimed !== undefined && ",
    replace: "if (claimed === null && ",
  },
  {
    name: "tx-56-older-refused",
    trial: CLAIMS,
    description: "A claim holds back writers that are older than its transaction.",
    file: cluster("replica/requested-claims.ts"),
    search: " || birth >= transaction.proposed",
    replace: "",
  },
  {
    name: "tx-56-begins-early",
    trial: CLAIMS,
    description: "A claim begins although an earlier writer is still prepared.",
    file: cluster("replica/certifications.ts"),
    search: "await log.until(isUnlocked, runtime, EARLIER_WRITERS_MS);",
    replace: "",
  },
  {
    name: "tx-56-own-claim",
    trial: inCluster(SLOW, "passes its own claim"),
    description: "A claimant waits for its own claim.",
    file: cluster("session/commit.ts"),
    search: "tx.claimToken ?? ",
    replace: "",
  },
  {
    name: "tx-56-futile",
    trial: inCluster(SLOW, "soon requests no claims"),
    description: "A transaction that outlasts its claims keeps requesting them.",
    file: cluster("locks/claim-client.ts"),
    search: " && !isFutile",
    replace: "",
  },
  {
    name: "tx-56-follower",
    trial: inCluster(SLOW, "is held back too"),
    description: "A node without a replica commits through a follower.",
    file: cluster("node/router.ts"),
    search: "found.leader = leader;",
    replace: "",
  },
  {
    name: "tb-15-deleted-entries",
    trial: inCluster("src/replica/index-builds.test.ts"),
    description: "An index keeps the entries of rows that were deleted during its build.",
    file: "packages/core/src/engine/prebuilt-indexes.ts",
    search: "isShared && hasSameSlots",
    replace: "isShared",
  },
];

export const recoveryMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(
    5,
    { root: "paxos", args: "-t PX-2[23] test/driver" },
    { root: "cluster", args: "rescue claims index-builds progress.test sliced-apply" },
    { root: "cluster", args: "simulated/starvation simulated/large-entries simulated/advisory-locks" },
  ),
  mutants,
};
