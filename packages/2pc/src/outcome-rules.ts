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
 * - `answer`: respond with the recorded status.
 * - `certify`: certify the request, and record the vote.
 * - `settle`: record the outcome that the record carries.
 * - `answerHome`: like `answer` at home. Elsewhere the record is an error, because other participants get
 *   only home's outcome.
 * - `note`: record which participants have applied the commit.
 */
export interface Rules {
  readonly prepare: "answer" | "certify";
  readonly commit: "answer" | "certify";
  readonly decideCommitted: "answer" | "answerHome" | "settle";
  readonly decideAborted: "answer" | "answerHome" | "settle";
  readonly decideExpired: "answer" | "settle";
  readonly acknowledge: "answer" | "note";
}

/** A row for each state, and a cell for each kind of record. The compiler reports a missing one. */
export const RULES: Readonly<Record<State, Rules>> = {
  unknown: {
    prepare: "certify",
    commit: "certify",
    decideCommitted: "answerHome",
    // The abort is recorded although nothing is prepared, so that a late prepare finds it (TP-13).
    decideAborted: "settle",
    decideExpired: "answer",
    acknowledge: "answer",
  },
  expired: {
    prepare: "answer",
    commit: "answer",
    decideCommitted: "answer",
    decideAborted: "answer",
    decideExpired: "answer",
    acknowledge: "answer",
  },
  prepared: {
    prepare: "answer",
    commit: "answer",
    decideCommitted: "settle",
    decideAborted: "settle",
    decideExpired: "settle",
    acknowledge: "answer",
  },
  committed: {
    prepare: "answer",
    commit: "answer",
    decideCommitted: "answer",
    decideAborted: "answerHome",
    decideExpired: "answer",
    acknowledge: "note",
  },
  aborted: {
    prepare: "answer",
    commit: "answer",
    decideCommitted: "answerHome",
    decideAborted: "answer",
    decideExpired: "answer",
    acknowledge: "answer",
  },
};

/** The cell for a decision, by its outcome. */
export const DECIDE = {
  committed: "decideCommitted",
  aborted: "decideAborted",
  expired: "decideExpired",
} as const satisfies Record<Outcome<unknown, unknown>["kind"], keyof Rules>;
