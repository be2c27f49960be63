/**
 * Mutants: deliberate faults, as edits of the source. Each one removes one rule of
 * `docs/internals/spec/2pc.md`, and the exploration has to detect it. The text `find` must occur exactly once
 * in `file`. `mutants.test.ts` runs them.
 */
export interface Mutant {
  readonly rule: string;
  readonly description: string;
  /** The small model that detects it. */
  readonly world: string;
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

const TABLE = "outcome-table.ts";
const TRANSITIONS = "outcome-transitions.ts";
const COORDINATOR = "coordinator.ts";

export const MUTANTS: readonly Mutant[] = [
  {
    rule: "TP-2",
    description: "home lets an abort overwrite a commit",
    world: "one participant, twins",
    file: TRANSITIONS,
    find: 'decideAborted: "respondAtHome"',
    replace: 'decideAborted: "settle"',
  },
  {
    rule: "TP-2",
    description: "home lets a commit overwrite an abort",
    world: "two participants, twins",
    file: TRANSITIONS,
    find: `aborted: {
    prepare: "respond",
    commit: "respond"`,
    replace: `aborted: {
    prepare: "respond",
    commit: "certify"`,
  },
  {
    rule: "TP-2",
    description: "an outcome releases no locks",
    world: "two participants, twins",
    file: TABLE,
    find: '{ kind: "free", request: prepared.request }',
    replace: '{ kind: "none" }',
  },
  {
    rule: "TP-3",
    description: "home commits an expired transaction",
    world: "two participants, home's floor",
    file: TRANSITIONS,
    find: `expired: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "respond"`,
    replace: `expired: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "settle"`,
  },
  {
    rule: "TP-4",
    description: "a second prepare is certified again",
    world: "two participants, twins",
    file: TRANSITIONS,
    find: `prepared: {
    prepare: "respond"`,
    replace: `prepared: {
    prepare: "certify"`,
  },
  {
    rule: "TP-4",
    description: "a prepare after the abort is certified",
    world: "two participants, twins",
    file: TRANSITIONS,
    find: `aborted: {
    prepare: "respond"`,
    replace: `aborted: {
    prepare: "certify"`,
  },
  {
    rule: "TP-4",
    description: "a second one-participant commit is certified again",
    world: "one participant, twins",
    file: TRANSITIONS,
    find: `committed: {
    prepare: "respond",
    commit: "respond"`,
    replace: `committed: {
    prepare: "respond",
    commit: "certify"`,
  },
  {
    rule: "TP-5",
    description: "an expired prepare is certified",
    world: "two participants, the other's floor",
    file: TRANSITIONS,
    find: `expired: {
    prepare: "respond"`,
    replace: `expired: {
    prepare: "certify"`,
  },
  {
    rule: "TP-5",
    description: "an id at the expiry threshold is not expired",
    world: "one participant, twins",
    file: TABLE,
    find: 'entry?.state ?? (id.birth <= this.#threshold ? "expired" : "unknown")',
    replace: 'entry?.state ?? (id.birth < this.#threshold ? "expired" : "unknown")',
  },
  {
    rule: "TP-6",
    description: "participants are told to commit before home has decided",
    world: "two participants, twins",
    file: COORDINATOR,
    find: 'return enter(task, { phase: "deciding", proposal: { kind: "vote", votes: merged }, doubted: false });',
    replace: 'return conclude(task, { kind: "committed", value: merged });',
  },
  {
    rule: "TP-7",
    description: "home is asked to commit with one vote missing",
    world: "three participants",
    file: COORDINATOR,
    find: "votes.size < others.length",
    replace: "votes.size < others.length - 1",
  },
  {
    rule: "TP-7",
    description: "home commits without the value of the other votes",
    world: "two participants, twins",
    file: COORDINATOR,
    find: "votes: merged }, doubted",
    replace: "votes: undefined }, doubted",
  },
  {
    rule: "TP-9",
    description: "home, which votes and commits at once, does not wait for acknowledgements",
    world: "two participants, twins",
    file: TABLE,
    find: "const unacknowledged = participants.filter((other) => other !== this.self);",
    replace: "const unacknowledged = participants.filter((other) => other < 0);",
  },
  {
    rule: "TP-8",
    description: "another participant's outcome is treated as home's",
    world: "two participants, home's floor",
    file: COORDINATOR,
    find: "if (from === task.id.home) return conclude(task, status);",
    replace: "if (from >= 0) return conclude(task, status);",
  },
  {
    rule: "TP-8",
    description: "an abort is reported before home's log holds it",
    world: "one participant, twins",
    file: COORDINATOR,
    find: 'timedOut: (task) => proposeAbort(task, { kind: "timeout" })',
    replace: 'timedOut: (task) => conclude(task, { kind: "aborted", reason: { kind: "timeout" } })',
  },
  {
    rule: "TP-8",
    description: "a refusal is treated as a recorded no vote",
    world: "one participant that refuses, twins",
    file: COORDINATOR,
    find: 'proposeAbort(task, { kind: "refused", participant: from, reason: status.reason }, doubted)',
    replace: 'conclude(task, { kind: "aborted", reason: { kind: "cancelled" } })',
  },
  {
    rule: "TP-8",
    description: "the client gets the proposal instead of the outcome that home recorded",
    world: "one participant, twins",
    file: COORDINATOR,
    find: `deciding: {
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
    rule: "TP-9",
    description: "the expiry threshold discards prepared transactions",
    world: "two participants, home's floor",
    file: TABLE,
    find: "    this.#finished.deleteUpTo(threshold);",
    replace: "    this.#finished.deleteUpTo(threshold);\n    this.#unfinished.deleteUpTo(threshold);",
  },
  {
    rule: "TP-9",
    description: "one acknowledgement counts for all",
    world: "three participants",
    file: COORDINATOR,
    find: "const waiting = state.waiting.filter((participant) => participant !== from);",
    replace:
      "const waiting = state.waiting.filter((participant) => participant < 0 && participant !== from);",
  },
  {
    rule: "TP-10",
    description: "expired undoes a commit",
    world: "two participants, home's floor",
    file: TRANSITIONS,
    find: `decideAborted: "respondAtHome",
    decideExpired: "respond"`,
    replace: `decideAborted: "respondAtHome",
    decideExpired: "settle"`,
  },
  {
    rule: "TP-11",
    description: "recovery waits for a home that never decides",
    world: "two participants, home prepared",
    file: COORDINATOR,
    find: 'timedOut: (task) => proposeAbort(task, { kind: "recovery" })',
    replace: "timedOut: ignore",
  },
  {
    rule: "TP-11",
    description: "a participant stays prepared after learning that the id has expired at home",
    world: "two participants, home's floor",
    file: TRANSITIONS,
    find: `decideAborted: "settle",
    decideExpired: "settle"`,
    replace: `decideAborted: "settle",
    decideExpired: "respond"`,
  },
  {
    rule: "TP-12",
    description: "recovery aborts a transaction unknown at home without logging the abort there",
    world: "two participants, twins",
    file: COORDINATOR,
    find: 'unknown: (task) => proposeAbort(task, { kind: "recovery" })',
    replace: 'unknown: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } })',
  },
  {
    rule: "TP-12",
    description: "recovery treats prepared as aborted",
    world: "two participants, home prepared",
    file: COORDINATOR,
    find: `inquiring: {
    unknown: (task) => proposeAbort(task, { kind: "recovery" }),
    prepared: ignore`,
    replace: `inquiring: {
    unknown: (task) => proposeAbort(task, { kind: "recovery" }),
    prepared: (task) => conclude(task, { kind: "aborted", reason: { kind: "recovery" } })`,
  },
  {
    rule: "TP-13",
    description: "the abort of an unknown transaction is not recorded",
    world: "two participants, twins",
    file: TRANSITIONS,
    find: 'decideAborted: "settle",\n    decideExpired: "respond"',
    replace: 'decideAborted: "respond",\n    decideExpired: "respond"',
  },
];
