/**
 * The coordinator of a two-phase commit. One participant is home, and its log decides the outcome.
 *
 * 1. The coordinator collects the votes of all other participants.
 * 2. It asks home to vote last and to decide.
 * 3. It reports the result to the client.
 * 4. It sends the outcome to the other participants.
 *
 * The coordinator has no log. If it crashes, another coordinator finishes the transaction, starting by
 * querying home for the outcome. Several coordinators may work on one transaction, because home records the
 * first outcome and returns it to all of them.
 *
 * - TP-6 Participants other than home get only an outcome that was read from home's applied state.
 * - TP-7 Home is asked to commit only after all other participants have voted yes, and gets the merged value
 *   of their votes.
 * - TP-8 The client gets only an outcome that is in home's log.
 *
 * The rules have no clock. The inputs `retry` and `timedOut` are safe at any moment; `paced-coordinator.ts`
 * decides when they are delivered.
 */
import type {
  CoordinatorEffect,
  CoordinatorInput,
  CoordinatorState,
  CoordinatorStep,
  Proposal,
  Task,
} from "./coordinator-state.ts";
import { InvariantViolation } from "./errors.ts";
import type { Request } from "./message.ts";
import type { AbortReason, Outcome, Status, StatusKind } from "./status.ts";
import { formatTransactionId, type ParticipantId } from "./transaction-id.ts";

type Phase = CoordinatorState<unknown, unknown>["phase"];
type Event = StatusKind | Exclude<CoordinatorInput<unknown, unknown>["kind"], "answered">;

type StateIn<Ph extends Phase, V, R> = Extract<CoordinatorState<V, R>, { phase: Ph }>;
type InputOf<E extends Event, V, R> = E extends StatusKind
  ? {
      readonly kind: "answered";
      readonly from: ParticipantId;
      readonly status: Extract<Status<V, R>, { kind: E }>;
    }
  : Extract<CoordinatorInput<V, R>, { kind: E }>;

type Rule<Ph extends Phase, E extends Event> = <P, V, R>(
  task: Task<P, V>,
  state: StateIn<Ph, V, R>,
  input: InputOf<E, V, R>,
) => CoordinatorStep<P, V, R>;

/**
 * The rule for each phase and input. The compiler reports a missing one. Responses from participants that the
 * phase is not waiting for are dropped beforehand. Most ignored inputs are late or duplicate responses.
 */
const TRANSITIONS: { readonly [Ph in Phase]: { readonly [E in Event]: Rule<Ph, E> } } = {
  preparing: {
    unknown: ignore,
    prepared: countVote,
    committed: onOutcome,
    aborted: onOutcome,
    expired: onOutcome,
    refused: onRefusal,
    retry: resend,
    timedOut: (task) => proposeAbort(task, { kind: "timeout" }),
    cancelled: (task) => proposeAbort(task, { kind: "cancelled" }),
  },
  inquiring: {
    unknown: (task) => proposeAbort(task, { kind: "recovery" }),
    prepared: ignore,
    committed: onOutcome,
    aborted: onOutcome,
    expired: onOutcome,
    refused: ignore,
    retry: resend,
    timedOut: (task) => proposeAbort(task, { kind: "recovery" }),
    cancelled: ignore,
  },
  deciding: {
    unknown: ignore,
    prepared: ignore,
    committed: onOutcome,
    aborted: onOutcome,
    expired: onOutcome,
    refused: onRefusal,
    retry: resend,
    timedOut: doubt,
    cancelled: ignore,
  },
  completing: {
    unknown: ignore,
    prepared: ignore,
    committed: countApplied,
    aborted: countApplied,
    expired: countApplied,
    refused: ignore,
    retry: resend,
    // Recovery finishes the participants that are still prepared.
    timedOut: () => ({ state: { phase: "done" }, effects: [] }),
    cancelled: ignore,
  },
  done: {
    unknown: ignore,
    prepared: ignore,
    committed: ignore,
    aborted: ignore,
    expired: ignore,
    refused: ignore,
    retry: ignore,
    timedOut: ignore,
    cancelled: ignore,
  },
};

/**
 * Begins a transaction: asks all participants except home to prepare. If home is the only participant, asks
 * it to commit.
 */
export function beginTransaction<P, V, R>(task: Task<P, V>): CoordinatorStep<P, V, R> {
  return enter(task, { phase: "preparing", votes: new Map() });
}

/** Begins the recovery of a transaction that was found in doubt: queries home for the outcome. */
export function beginRecovery<P, V, R>(task: Task<P, V>): CoordinatorStep<P, V, R> {
  return enter(task, { phase: "inquiring" });
}

/** Returns the next state and its effects. The result depends only on the state and the input. */
export function stepCoordinator<P, V, R>(
  task: Task<P, V>,
  state: CoordinatorState<V, R>,
  input: CoordinatorInput<V, R>,
): CoordinatorStep<P, V, R> {
  if (input.kind === "answered" && !expectsResponse(task, state, input.from)) return { state, effects: [] };
  const event = input.kind === "answered" ? input.status.kind : input.kind;
  // The rule matches the state and the event, but the compiler cannot infer that.
  const rule = TRANSITIONS[state.phase][event] as Rule<Phase, Event>;
  return rule<P, V, R>(task, state, input as InputOf<Event, V, R>);
}

/**
 * Responses are accepted from all participants during voting, from home alone until it decides, and from the
 * others afterwards.
 */
function expectsResponse<P, V, R>(
  task: Task<P, V>,
  state: CoordinatorState<V, R>,
  from: ParticipantId,
): boolean {
  if (!task.participants.includes(from)) return false;
  return state.phase === "preparing" || (from === task.id.home) === (state.phase !== "completing");
}

function ignore<P, V, R>(_: Task<P, V>, state: CoordinatorState<V, R>): CoordinatorStep<P, V, R> {
  return { state, effects: [] };
}

function resend<P, V, R>(task: Task<P, V>, state: CoordinatorState<V, R>): CoordinatorStep<P, V, R> {
  return enter(task, state);
}

/** Enters a state and sends the requests whose responses it waits for. */
function enter<P, V, R>(task: Task<P, V>, state: CoordinatorState<V, R>): CoordinatorStep<P, V, R> {
  return { state, effects: requests(task, state) };
}

/** The requests follow from the state alone, so that a retry needs no record of what was sent. */
function requests<P, V, R>(task: Task<P, V>, state: CoordinatorState<V, R>): CoordinatorEffect<P, V, R>[] {
  const { id, participants } = task;
  const send = (to: ParticipantId, request: Request<P, V, R>) => ({ kind: "send", to, request }) as const;
  switch (state.phase) {
    case "preparing":
      if (participants.length === 1)
        return [send(id.home, proposed(task, { kind: "vote", votes: undefined }))];
      return participants
        .filter((participant) => participant !== id.home && !state.votes.has(participant))
        .map((to) => send(to, { kind: "prepare", id, participants, request: task.requests.get(to)! }));
    case "inquiring":
      return [send(id.home, { kind: "inquire", id })];
    case "deciding":
      return [send(id.home, proposed(task, state.proposal))];
    case "completing":
      return state.waiting.map((to) => send(to, { kind: "decide", id, outcome: state.outcome }));
    case "done":
      return [];
  }
}

/** The request that proposes an outcome to home. */
function proposed<P, V, R>(
  { id, participants, requests }: Task<P, V>,
  proposal: Proposal<V, R>,
): Request<P, V, R> {
  if (proposal.kind !== "vote") return { kind: "decide", id, outcome: proposal };
  return { kind: "commit", id, participants, request: requests.get(id.home)!, votes: proposal.votes };
}

function countVote<P, V, R>(
  task: Task<P, V>,
  state: StateIn<"preparing", V, R>,
  { from, status }: InputOf<"prepared", V, R>,
): CoordinatorStep<P, V, R> {
  // Home votes last, so this coordinator has not asked it to prepare.
  if (from === task.id.home) return { state, effects: [] };
  const votes = new Map(state.votes).set(from, status.value);
  const others = task.participants.filter((participant) => participant !== task.id.home);
  if (votes.size < others.length) return { state: { phase: "preparing", votes }, effects: [] };
  const merged = others.map((other) => votes.get(other) as V).reduce((a, b) => task.merge(a, b));
  return enter(task, { phase: "deciding", proposal: { kind: "vote", votes: merged }, doubted: false });
}

/**
 * A participant that refuses records nothing, so the coordinator proposes an abort. Home may already have
 * decided.
 */
function onRefusal<P, V, R>(
  task: Task<P, V>,
  state: StateIn<"preparing" | "deciding", V, R>,
  { from, status }: InputOf<"refused", V, R>,
): CoordinatorStep<P, V, R> {
  if (state.phase === "deciding" && state.proposal.kind !== "vote") return { state, effects: [] };
  const doubted = state.phase === "deciding" && state.doubted;
  return proposeAbort(task, { kind: "refused", participant: from, reason: status.reason }, doubted);
}

function proposeAbort<P, V, R>(
  task: Task<P, V>,
  reason: AbortReason<R>,
  doubted = false,
): CoordinatorStep<P, V, R> {
  return enter(task, { phase: "deciding", proposal: { kind: "aborted", reason }, doubted });
}

/**
 * An outcome from home is final. One from another participant must also be correct, but only home's log is
 * authoritative, so it is proposed to home.
 */
function onOutcome<P, V, R>(
  task: Task<P, V>,
  _: CoordinatorState<V, R>,
  { from, status }: InputOf<"committed" | "aborted" | "expired", V, R>,
): CoordinatorStep<P, V, R> {
  if (from === task.id.home) return conclude(task, status);
  if (status.kind === "expired") return proposeAbort(task, { kind: "expired", participant: from });
  return enter(task, { phase: "deciding", proposal: status, doubted: false });
}

/** Reports the result to the client and sends the outcome to the other participants. */
function conclude<P, V, R>(task: Task<P, V>, outcome: Outcome<V, R>): CoordinatorStep<P, V, R> {
  const waiting = task.participants.filter((participant) => participant !== task.id.home);
  const report: CoordinatorEffect<P, V, R> = { kind: "report", result: outcome };
  if (waiting.length === 0) return { state: { phase: "done" }, effects: [report] };
  const { state, effects } = enter<P, V, R>(task, { phase: "completing", outcome, waiting });
  return { state, effects: [report, ...effects] };
}

/**
 * The first timeout reports to the client that the outcome is in doubt. The second leaves the transaction to
 * recovery.
 */
function doubt<P, V, R>(_: Task<P, V>, state: StateIn<"deciding", V, R>): CoordinatorStep<P, V, R> {
  if (state.doubted) return { state: { phase: "done" }, effects: [] };
  return { state: { ...state, doubted: true }, effects: [{ kind: "report", result: { kind: "inDoubt" } }] };
}

/**
 * Notifies home once all participants have applied a commit (TP-9). If the message is lost, home's recovery
 * queries them again.
 */
function countApplied<P, V, R>(
  task: Task<P, V>,
  state: StateIn<"completing", V, R>,
  { from, status }: InputOf<"committed" | "aborted" | "expired", V, R>,
): CoordinatorStep<P, V, R> {
  const { id, participants } = task;
  const { outcome } = state;
  assertAgreement(task, outcome, from, status);
  const waiting = state.waiting.filter((participant) => participant !== from);
  if (waiting.length > 0) return { state: { phase: "completing", outcome, waiting }, effects: [] };
  if (outcome.kind !== "committed") return { state: { phase: "done" }, effects: [] };
  const others = participants.filter((participant) => participant !== id.home);
  return {
    state: { phase: "done" },
    effects: [{ kind: "send", to: id.home, request: { kind: "acknowledge", id, participants: others } }],
  };
}

/**
 * TP-1: every participant has the same outcome as home. A participant that responds `expired` has applied the
 * outcome and then discarded it: every participant of a commit was prepared, and prepared transactions are
 * never discarded (TP-9).
 */
function assertAgreement<P, V, R>(
  task: Task<P, V>,
  outcome: Outcome<V, R>,
  from: ParticipantId,
  status: Outcome<V, R>,
): void {
  if (status.kind === outcome.kind || status.kind === "expired" || outcome.kind === "expired") return;
  const id = formatTransactionId(task.id);
  throw new InvariantViolation("TP-1", `${id} is ${outcome.kind} at home and ${status.kind} at ${from}`);
}
