// Mutants that drop the rules of docs/internals/spec/transactions.md one at a time from the product's code.
// `pnpm test:long mutants/cluster` shows which of them the simulation of a whole cluster notices.
//
// The model of `pnpm test:long mutants/shard` runs many more and much smaller histories, and notices every
// mutant. There the rules for clients are dropped from the model's own clients.

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";
import { shardMutants } from "./shard.ts";

const ofProduct = (file: string) => /^packages\/[^/]+\/src\//.test(file);

/** The profile whose histories need a rule, by the beginning of the mutant's name. The first match counts. */
const PROFILES: readonly (readonly [prefix: string, profile: string])[] = [
  ["tx-1-", "doubt"],
  ["tx-2-", "resolved"],
  ["tx-3-", "floors"],
  ["tx-4-", "limit"],
  ["tx-5-range-reads", "ranges"],
  ["tx-5-absent-keys", "contended"],
  ["tx-5-", "skew"],
  ["tx-6-", "snapshot"],
  ["tx-7-write-write", "contended"],
  ["tx-7-read-write", "resolved"],
  ["tx-7-write-range", "ranges"],
  ["tx-7-range-write", "ranges"],
  ["tx-7-", "skew"],
  ["tx-8-not-above-observed", "readers"],
  ["tx-9-", "doubt"],
  ["tx-10-", "forgetful"],
  ["tx-11-", "clocks"],
  ["tx-12-", "doubt"],
  ["tx-16-", "forgetful"],
  ["tx-17-", "forgetful"],
  ["tx-18-below-floor", "aged"],
  ["tx-18-covered", "ranges"],
  ["tx-18-behind", "weak"],
  ["tx-18-expired", "forgetful"],
  ["tx-18-", "readers"],
  ["tx-21-prepared", "gaps"],
  ["tx-21-committed", "gaps"],
  ["tx-21-", "readers"],
  ["tx-22-", "committed"],
  ["tx-24-", "committed"],
  ["tx-26-", "resolved"],
];

/** Only the model notices these. docs/internals/mutants.md says what the simulator lacks. */
const KNOWN_GAPS: readonly string[] = [
  "tx-1-zombie-prepare",
  "tx-7-range-write",
  "tx-18-expired-is-harmless",
  "tx-20-later-version-stands",
];

const cluster = (file: string) => `packages/cluster/src/${file}`;

const NOTES_EVERY_COMMIT = {
  file: cluster("replica/shard-replica.ts"),
  search: 'status.kind === "aborted" || (status.kind === "committed" && status.value.timestamp > at)',
  replace: 'status.kind === "aborted" || status.kind === "committed"',
};

/**
 * Rules that the product enforces in two places, with the second place to change. Without that change such a
 * mutant has no effect.
 *
 * A replica that reads at a timestamp notes only those responses of a home shard that are harmless alone.
 * Validation gives up if the home has committed.
 */
const KEPT_TWICE: Readonly<Record<string, Mutant["also"]>> = {
  "tx-18-undecided-is-harmless": [
    {
      file: cluster("replica/shard-replica.ts"),
      search: "if (isOpen && isNewest) return responses.note(id, status);",
      replace: "if (isOpen) return responses.note(id, status);",
    },
  ],
  "tx-18-committed-is-harmless": [NOTES_EVERY_COMMIT],
  "tx-18-expired-is-harmless": [
    {
      file: cluster("replica/shard-replica.ts"),
      search: 'status.kind === "aborted" || (status.kind === "committed" && status.value.timestamp > at)',
      replace: 'status.kind !== "prepared" && status.kind !== "unknown" && status.kind !== "committed"',
    },
  ],
  "tx-21-committed-is-harmless": [
    {
      file: cluster("replica/shard-replica.ts"),
      search: 'responses.note(id, status);\n        if (status.kind === "committed") {',
      replace:
        'responses.note(id, status);\n        if (status.kind === "committed" && validation.snapshot < 0) {',
    },
  ],
  "tx-24-committed-skipped": [NOTES_EVERY_COMMIT],
};

/**
 * Rules for clients and coordinators. These mutants change the product's clients instead of those of the
 * model.
 */
const CLIENTS: readonly Mutant[] = [
  {
    name: "tx-8-not-above-snapshot",
    description: "A commit may get a timestamp at or below its snapshot.",
    file: cluster("shard/certify.ts"),
    search: "Math.max(proposed, snapshot + 1, observed + 1, clock + 1)",
    replace: "Math.max(proposed, snapshot - snapshot, observed + 1, clock + 1)",
    also: [
      {
        file: cluster("session/cluster-state.ts"),
        search: "    this.observe(at);\n",
        replace: "",
      },
      {
        file: cluster("session/cluster-state.ts"),
        search: "    this.host.clock.merge(at);\n",
        replace: "",
      },
    ],
    profile: "weak",
  },
  {
    name: "tx-11-only-read-skipped",
    description: "A shard that was only read is not a participant of a write transaction.",
    file: cluster("session/shard-transactions.ts"),
    search: "for (const shard of isSerializable ? tx.reads.shards() : [])",
    replace: "for (const shard of isSerializable && tx.writes.entries.length === 0 ? tx.reads.shards() : [])",
    profile: "skew",
  },
  {
    name: "tx-13-told-before-decided",
    description: "The client gets the outcome proposed to the home shard instead of the one in its log.",
    file: "packages/2pc/src/coordinator.ts",
    search:
      '  return enter(task, { phase: "deciding", proposal: { kind: "vote", votes: merged }, doubted: false });',
    replace:
      '  const step = enter<P, V, R>(task, { phase: "deciding", proposal: { kind: "vote", votes: merged }, doubted: false });\n  return { ...step, effects: [{ kind: "report", result: { kind: "committed", value: merged } }, ...step.effects] };',
    profile: "doubt",
  },
  {
    name: "tx-13-not-applied-by-timeout",
    description: "The client gets an abort as soon as a vote times out.",
    file: "packages/2pc/src/coordinator.ts",
    search: 'timedOut: (task) => proposeAbort(task, { kind: "timeout" }),',
    replace: 'timedOut: (task) => conclude(task, { kind: "aborted", reason: { kind: "timeout" } }),',
    profile: "doubt",
  },
  {
    name: "tx-14-decided-elsewhere",
    description: "Participants receive the coordinator's decision before the home shard has recorded it.",
    file: "packages/2pc/src/coordinator.ts",
    search: "return [send(id.home, proposed(task, state.proposal))];",
    replace:
      'return [send(id.home, proposed(task, state.proposal)), ...(state.proposal.kind === "vote" && state.proposal.votes !== undefined ? participants.filter((to) => to !== id.home).map((to) => send(to, { kind: "decide", id, outcome: { kind: "committed", value: (state.proposal as { votes: V }).votes } })) : [])];',
    profile: "doubt",
  },
  {
    name: "tx-15-unknown-believed",
    description:
      "A node that finds a transaction in doubt assumes that the home shard has no outcome, without writing the abort there.",
    file: "packages/2pc/src/coordinator.ts",
    search: 'unknown: (task) => proposeAbort(task, { kind: "recovery" }),',
    replace: 'unknown: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } }),',
    profile: "doubt",
  },
  {
    name: "tx-15-prepared-aborted-elsewhere",
    description:
      "A node that finds a transaction in doubt aborts it locally, without consulting the home shard.",
    file: "packages/2pc/src/coordinator.ts",
    search: 'timedOut: (task) => proposeAbort(task, { kind: "recovery" }),',
    replace: 'timedOut: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } }),',
    profile: "doubt",
  },
  {
    name: "tx-20-below-token",
    description: "A snapshot may be older than the timestamp that its session has seen.",
    file: cluster("session/cluster-state.ts"),
    search: "Math.max(this.observed, this.#options.since) as CommitTimestamp",
    replace: "Math.max(0, this.#options.since) as CommitTimestamp",
    profile: "readers",
  },
  {
    name: "tx-21-not-validated",
    description: "A strict read-only transaction is not validated.",
    file: cluster("session/commit/validate-reads.ts"),
    search: 'if (responses.some(({ kind }) => kind === "outdated")) {',
    replace: 'if (responses.some(({ kind }) => kind !== "outdated" && kind !== "valid")) {',
    profile: "readers",
  },
  {
    name: "tx-22-not-current",
    description: "A read of one shard counts as current although it is stale.",
    file: cluster("replica/shard-replica.ts"),
    search: "isNewest: isFresh && isCurrent(machine, result, request.rows, epoch)",
    replace: "isNewest: isFresh",
    profile: "readers",
  },
  {
    name: "tx-22-two-requests",
    description: "A transaction with two requests is exempt from validation, like one with a single request.",
    file: cluster("session/commit/validate-reads.ts"),
    search: "reads.requests <= 1 && (tx.isFresh",
    replace: "reads.requests <= 2 && (tx.isFresh",
    also: [
      {
        file: cluster("session/cluster-state.ts"),
        search: "    this.isFresh = response.isNewest;",
        replace: "    this.isFresh ||= response.isNewest;",
      },
    ],
    profile: "readers",
  },
  {
    name: "tx-24-asked-too-early",
    description: "Under read committed, a response of the home shard from before the read is trusted.",
    file: cluster("replica/shard-replica.ts"),
    search:
      "    const deadline = runtime.now() + timeouts.readMs;\n    const responses = new PendingResponses();\n    for (;;) {\n      const { machine } = log;",
    replace:
      "    const deadline = runtime.now() + timeouts.readMs;\n    const responses: PendingResponses = (log.early ??= new PendingResponses());\n    for (;;) {\n      const { machine } = log;",
    profile: "committed",
  },
  {
    name: "tx-25-baseline-from-commit",
    description:
      "Under read committed, a write is checked against the version at commit instead of the version read.",
    file: cluster("session/shard-transactions.ts"),
    search: '  if (typeof basis === "number") return basis;',
    replace: '  if (typeof basis === "number" && tx.isolation !== "read-committed") return basis;',
    profile: "updates",
  },
  {
    name: "tx-34-seen-in-part",
    description:
      "A reader without a majority reads each shard at its own safe timestamp, regardless of the others.",
    file: cluster("session/snapshots/stale-snapshot.ts"),
    search: "if (owners.size === 1 || ",
    replace: "if (owners.size >= 1 || ",
    profile: "nearby",
  },
  {
    name: "tx-35-always-young",
    description: "A replica that was once up to date reports its data as current.",
    file: cluster("replica/stale-reads.ts"),
    search: "return Math.max(runtime.now() - began.now, clock.date() - began.date);",
    replace: "return 0;",
    profile: "nearby",
  },
  {
    name: "tx-36-session-goes-back",
    description: "A reader without a majority accepts data older than its session has seen.",
    file: cluster("session/snapshots/stale-snapshot.ts"),
    search: "response.upTo < Math.max(",
    replace: "response.upTo < Math.min(0, ",
    profile: "nearby",
  },
  {
    name: "tx-27-scanned-skipped",
    description: "A shard that was only scanned is not a participant.",
    file: cluster("session/cluster-scan.ts"),
    search: "    reads.addRange(this.#part, covered);\n",
    replace: "    if (isReadOnly) reads.addRange(this.#part, covered);\n",
    profile: "ranges",
  },
];

const NODES: readonly Mutant[] = [
  {
    name: "tx-63-followers-ignored",
    description: "A leader with room accepts data although its followers are full.",
    file: cluster("member/room-monitor.ts"),
    search: "if (shortage !== undefined || this.#isReportedFull) this.#report(shortage);",
    replace: "if (this.#isReportedFull) this.#report(undefined);",
    profile: "full",
  },
  {
    name: "tx-64-full-leader-stays",
    description: "A full node keeps its leaderships.",
    file: cluster("member/room-monitor.ts"),
    search: "if (!isFull(self) || isClosed()) return;",
    replace: "if (self > 0 || isClosed()) return;",
    profile: "full",
  },
  {
    name: "pl-12-logs-stay-stopped",
    description: "Replicas that have found the disk full do not restart.",
    file: cluster("directory/replica-keeper.ts"),
    search: "this.#options.logRecovery?.isDue()",
    replace: "this.#options.logRecovery?.isDue() === null",
    profile: "full",
  },
  {
    name: "pl-11-ready-without-votes",
    description: "A node is ready while its replicas are still being added.",
    file: cluster("member/readiness.ts"),
    search: "return hasReplica(voters, replica) && consensus",
    replace: "return consensus",
    profile: "lost-data",
  },
];

export const clusterMutants: MutantSuite = {
  packages: ["app", "cluster", "2pc", "core", "hash-ring", "paxos", "testkit"],
  trial: {
    kind: "simulator",
    target: "cluster",
    profile: "contended",
    seedsMax: 400,
    minutesMax: 2,
  },
  mutants: [...shardMutants.mutants.filter(isOfProduct).map(forCluster), ...CLIENTS, ...NODES].filter(
    ({ name }) => !KNOWN_GAPS.includes(name),
  ),
};

function isOfProduct({ also = [], file }: Mutant): boolean {
  return [file, ...also.map((other) => other.file)].every(ofProduct);
}

function forCluster(mutant: Mutant): Mutant {
  const profile = PROFILES.find(([prefix]) => mutant.name.startsWith(prefix))?.[1];
  const also = [...(mutant.also ?? []), ...(KEPT_TWICE[mutant.name] ?? [])];
  return { ...mutant, also, ...(profile === undefined ? {} : { profile }) };
}
