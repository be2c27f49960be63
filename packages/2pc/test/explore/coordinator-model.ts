/**
 * A coordinator in the model. It either runs the transaction from its first phase, or recovers it, and then
 * starts by querying the home participant for the outcome.
 */
import { beginRecovery, beginTransaction, stepCoordinator } from "../../src/coordinator.ts";
import type {
  CoordinatorInput,
  CoordinatorState,
  CoordinatorStep,
  Task,
} from "../../src/coordinator-state.ts";
import { normalized } from "./participant-model.ts";

export type ModelCoordinator = CoordinatorState<number, string>;
export type ModelInput = CoordinatorInput<number, string>;
export type ModelStep = CoordinatorStep<null, number, string>;

/** Not started or crashed. The two are equivalent because a coordinator has no durable state. */
export const DEAD: ModelCoordinator = { phase: "done" };

export function begin(task: Task<null, number>, how: "transaction" | "recovery"): ModelStep {
  return plain(how === "recovery" ? beginRecovery(task) : beginTransaction(task));
}

export function step(task: Task<null, number>, state: ModelCoordinator, input: ModelInput): ModelStep {
  return plain(stepCoordinator(task, state, input));
}

/** Equal states get equal keys: votes are sorted by participant, regardless of arrival order. */
export function coordinatorKey(state: ModelCoordinator): string {
  if (state.phase !== "preparing") return JSON.stringify(state);
  return `preparing ${JSON.stringify([...state.votes].sort())}`;
}

function plain({ state, effects }: ModelStep): ModelStep {
  const sameVotes = state.phase === "preparing" ? state : normalized(state);
  return { state: sameVotes, effects: normalized(effects) };
}
