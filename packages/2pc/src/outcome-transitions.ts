/**
 * The transition table of a participant: what each log record does in each state of its transaction.
 * `outcome-table.ts` executes it and lists the invariants.
 */
import type { Entry } from "./outcome-entry.ts";
import type { Outcome } from "./status.ts";

/** The state of a transaction at a participant. */
export type State = Entry<unknown, unknown, unknown>["state"] | "unknown" | "expired";

/**
 * The action for each kind of record:
 * - `respond`: respond with the recorded status.
 * - `certify`: certify the request, and record the vote.
 * - `settle`: record the outcome that the record carries.
 * - `respondAtHome`: like `respond` at home. Elsewhere the record is an error, because other participants get
 *   only home's outcome.
 * - `note`: record which participants have applied the commit.
 */
export interface Transitions {
  readonly prepare: "respond" | "certify";
  readonly commit: "respond" | "certify";
  readonly decideCommitted: "respond" | "respondAtHome" | "settle";
  readonly decideAborted: "respond" | "respondAtHome" | "settle";
  readonly decideExpired: "respond" | "settle";
  readonly acknowledge: "respond" | "note";
}

/** A row for each state, and a cell for each kind of record. The compiler reports a missing one. */
export const TRANSITIONS: Readonly<Record<State, Transitions>> = {
  unknown: {
    prepare: "certify",
    commit: "certify",
    decideCommitted: "respondAtHome",
    // The abort is recorded although nothing is prepared, so that a late prepare finds it (TP-13).
    decideAborted: "settle",
    decideExpired: "respond",
    acknowledge: "respond",
  },
  expired: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "respond",
    decideAborted: "respond",
    decideExpired: "respond",
    acknowledge: "respond",
  },
  prepared: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "settle",
    decideAborted: "settle",
    decideExpired: "settle",
    acknowledge: "respond",
  },
  committed: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "respond",
    decideAborted: "respondAtHome",
    decideExpired: "respond",
    acknowledge: "note",
  },
  aborted: {
    prepare: "respond",
    commit: "respond",
    decideCommitted: "respondAtHome",
    decideAborted: "respond",
    decideExpired: "respond",
    acknowledge: "respond",
  },
};

/** The cell for a decision, by its outcome. */
export const DECIDE = {
  committed: "decideCommitted",
  aborted: "decideAborted",
  expired: "decideExpired",
} as const satisfies Record<Outcome<unknown, unknown>["kind"], keyof Transitions>;
