// Each mutant removes one rule of `docs/internals/spec/2pc.md`. Its profile is the small model whose
// exploration detects it.

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";

const TABLE = "packages/2pc/src/outcome-table.ts";
const TRANSITIONS = "packages/2pc/src/outcome-transitions.ts";
const COORDINATOR = "packages/2pc/src/coordinator.ts";

const mutants: readonly Mutant[] = [
  {
    name: "tp-2-abort-overwrites-commit",
    description: "Home lets an abort overwrite a commit.",
    profile: "one participant, twins",
    file: TRANSITIONS,
    search: 'decideAborted: "respondAtHome"',
    replace: 'decideAborted: "settle"',
  },
  {
    name: "tp-2-commit-overwrites-abort",
    description: "Home lets a commit overwrite an abort.",
    profile: "two participants, twins",
    file: TRANSITIONS,
    search: `aborted: {
    prepare: "respond",
    commit: "respond"`,
    replace: `aborted: {
    prepare: "respond",
    commit: "certify"`,
  },
  {
    name: "tp-2-locks-kept",
    description: "An outcome releases no locks.",
    profile: "two participants, twins",
    file: TABLE,
    search: '{ kind: "free", request: prepared.request }',
    replace: '{ kind: "none" }',
  },
  {
    name: "tp-3-expired-committed",
    description: "Home commits an expired transaction.",
    profile: "two participants, home's floor",
    file: TRANSITIONS,
    search: `expired: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "respond"`,
    replace: `expired: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "settle"`,
  },
  {
    name: "tp-4-prepare-certified-twice",
    description: "A second prepare is certified again.",
    profile: "two participants, twins",
    file: TRANSITIONS,
    search: `prepared: {
    prepare: "respond"`,
    replace: `prepared: {
    prepare: "certify"`,
  },
  {
    name: "tp-4-prepare-after-abort",
    description: "A prepare after the abort is certified.",
    profile: "two participants, twins",
    file: TRANSITIONS,
    search: `aborted: {
    prepare: "respond"`,
    replace: `aborted: {
    prepare: "certify"`,
  },
  {
    name: "tp-4-commit-certified-twice",
    description: "A second one-participant commit is certified again.",
    profile: "one participant, twins",
    file: TRANSITIONS,
    search: `committed: {
    prepare: "respond",
    commit: "respond"`,
    replace: `committed: {
    prepare: "respond",
    commit: "certify"`,
  },
  {
    name: "tp-5-expired-certified",
    description: "An expired prepare is certified.",
    profile: "two participants, the other's floor",
    file: TRANSITIONS,
    search: `expired: {
    prepare: "respond"`,
    replace: `expired: {
    prepare: "certify"`,
  },
  {
    name: "tp-5-threshold-exclusive",
    description: "An id at the expiry threshold is not expired.",
    profile: "one participant, twins",
    file: TABLE,
    search: 'entry?.state ?? (id.birth <= this.#threshold ? "expired" : "unknown")',
    replace: 'entry?.state ?? (id.birth < this.#threshold ? "expired" : "unknown")',
  },
  {
    name: "tp-6-commit-before-decision",
    description: "Participants are told to commit before home has decided.",
    profile: "two participants, twins",
    file: COORDINATOR,
    search:
      'return enter(task, { phase: "deciding", proposal: { kind: "vote", votes: merged }, doubted: false });',
    replace: 'return conclude(task, { kind: "committed", value: merged });',
  },
  {
    name: "tp-7-vote-missing",
    description: "Home is asked to commit with one vote missing.",
    profile: "three participants",
    file: COORDINATOR,
    search: "votes.size < others.length",
    replace: "votes.size < others.length - 1",
  },
  {
    name: "tp-7-value-missing",
    description: "Home commits without the value of the other votes.",
    profile: "two participants, twins",
    file: COORDINATOR,
    search: "votes: merged }, doubted",
    replace: "votes: undefined }, doubted",
  },
  {
    name: "tp-9-acknowledgements-skipped",
    description: "Home, which votes and commits at once, does not wait for acknowledgements.",
    profile: "two participants, twins",
    file: TABLE,
    search: "const unacknowledged = participants.filter((other) => other !== this.self);",
    replace: "const unacknowledged = participants.filter((other) => other < 0);",
  },
  {
    name: "tp-8-outcome-of-another",
    description: "Another participant's outcome is treated as home's.",
    profile: "two participants, home's floor",
    file: COORDINATOR,
    search: "if (from === task.id.home) return conclude(task, status);",
    replace: "if (from >= 0) return conclude(task, status);",
  },
  {
    name: "tp-8-abort-reported-early",
    description: "An abort is reported before home's log holds it.",
    profile: "one participant, twins",
    file: COORDINATOR,
    search: 'timedOut: (task) => proposeAbort(task, { kind: "timeout" })',
    replace: 'timedOut: (task) => conclude(task, { kind: "aborted", reason: { kind: "timeout" } })',
  },
  {
    name: "tp-8-refusal-as-vote",
    description: "A refusal is treated as a recorded no vote.",
    profile: "one participant that refuses, twins",
    file: COORDINATOR,
    search: 'proposeAbort(task, { kind: "refused", participant: from, reason: status.reason }, doubted)',
    replace: 'conclude(task, { kind: "aborted", reason: { kind: "cancelled" } })',
  },
  {
    name: "tp-8-proposal-reported",
    description: "The client gets the proposal instead of the outcome that home recorded.",
    profile: "one participant, twins",
    file: COORDINATOR,
    search: `deciding: {
    unknown: ignore,
    prepared: ignore,
    committed: onOutcome,
    aborted: onOutcome`,
    replace: `deciding: {
    unknown: ignore,
    prepared: ignore,
    committed: (task, state) => conclude(task, state.proposal as { kind: "aborted"; reason: never }),
    aborted: (task, state) => conclude(task, state.proposal as { kind: "aborted"; reason: never })`,
  },
  {
    name: "tp-9-prepared-discarded",
    description: "The expiry threshold discards prepared transactions.",
    profile: "two participants, home's floor",
    file: TABLE,
    search: "    this.#finished.deleteUpTo(threshold);",
    replace: "    this.#finished.deleteUpTo(threshold);\n    this.#unfinished.deleteUpTo(threshold);",
  },
  {
    name: "tp-9-one-acknowledgement",
    description: "One acknowledgement counts for all.",
    profile: "three participants",
    file: COORDINATOR,
    search: "const waiting = state.waiting.filter((participant) => participant !== from);",
    replace:
      "const waiting = state.waiting.filter((participant) => participant < 0 && participant !== from);",
  },
  {
    name: "tp-10-expired-undoes-commit",
    description: "Expired undoes a commit.",
    profile: "two participants, home's floor",
    file: TRANSITIONS,
    search: `decideAborted: "respondAtHome",
    decideExpired: "respond"`,
    replace: `decideAborted: "respondAtHome",
    decideExpired: "settle"`,
  },
  {
    name: "tp-11-recovery-waits",
    description: "Recovery waits for a home that never decides.",
    profile: "two participants, home prepared",
    file: COORDINATOR,
    search: 'timedOut: (task) => proposeAbort(task, { kind: "recovery" })',
    replace: "timedOut: ignore",
  },
  {
    name: "tp-11-prepared-after-expiry",
    description: "A participant stays prepared after learning that the id has expired at home.",
    profile: "two participants, home's floor",
    file: TRANSITIONS,
    search: `decideAborted: "settle",
    decideExpired: "settle"`,
    replace: `decideAborted: "settle",
    decideExpired: "respond"`,
  },
  {
    name: "tp-12-abort-not-logged",
    description: "Recovery aborts a transaction unknown at home without logging the abort there.",
    profile: "two participants, twins",
    file: COORDINATOR,
    search: 'unknown: (task) => proposeAbort(task, { kind: "recovery" })',
    replace: 'unknown: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } })',
  },
  {
    name: "tp-12-prepared-as-aborted",
    description: "Recovery treats prepared as aborted.",
    profile: "two participants, home prepared",
    file: COORDINATOR,
    search: `inquiring: {
    unknown: (task) => proposeAbort(task, { kind: "recovery" }),
    prepared: ignore`,
    replace: `inquiring: {
    unknown: (task) => proposeAbort(task, { kind: "recovery" }),
    prepared: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } })`,
  },
  {
    name: "tp-13-unknown-abort-forgotten",
    description: "The abort of an unknown transaction is not recorded.",
    profile: "two participants, twins",
    file: TRANSITIONS,
    search: 'decideAborted: "settle",\n    decideExpired: "respond"',
    replace: 'decideAborted: "respond",\n    decideExpired: "respond"',
  },
];

export const twoPhaseMutants: MutantSuite = {
  packages: ["2pc"],
  trial: { kind: "command", command: [process.execPath, "packages/2pc/test/explore/main.ts"], minutesMax: 2 },
  mutants,
};
