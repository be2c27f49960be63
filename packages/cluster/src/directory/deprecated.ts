/** The directory's key migrations as releases have named them. */
import { type ShiftRecord, toShift } from "../ports/deprecated.ts";
import { migrationsOf } from "./migration-changes.ts";
import type { DirectoryState } from "./state.ts";

/** @deprecated Use `migrationsOf`. */
export function shiftsOf(state: Pick<DirectoryState, "migrations" | "shifts">): ShiftRecord {
  if (state.migrations === undefined && state.shifts !== undefined) return state.shifts;
  const { done, inFlight, ...others } = migrationsOf(state);
  return { ...others, done: done.map(toShift), underWay: inFlight && toShift(inFlight) };
}

/** Adds `shifts`. It is not enumerable, so that the next state does not copy it. */
export function withShifts(state: DirectoryState): DirectoryState {
  const { migrations } = state;
  if (migrations === undefined || "shifts" in state) return state;
  return Object.defineProperty(state, "shifts", { get: () => shiftsOf({ migrations }) });
}
