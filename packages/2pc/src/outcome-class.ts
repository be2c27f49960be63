/**
 * Classifies results by what the client has to do. Three of the four classes are errors for the client.
 */
import type { Result } from "./coordinator-state.ts";

export type OutcomeClass =
  /** Committed everywhere, with the value of the decision. */
  | "committed"
  /** No participant has applied it, and none will. The client may retry the transaction under a new id. */
  | "not-applied"
  /**
   * The participants have discarded the outcome. The transaction committed long ago or never, and cannot take
   * effect later.
   */
  | "unknown-settled"
  /** It may still take effect. The client may query again or resend the same request under the same id. */
  | "unknown-in-flight";

const CLASSES: Readonly<Record<Result<unknown, unknown>["kind"], OutcomeClass>> = {
  committed: "committed",
  aborted: "not-applied",
  expired: "unknown-settled",
  inDoubt: "unknown-in-flight",
};

export function outcomeClass(result: Result<unknown, unknown>): OutcomeClass {
  return CLASSES[result.kind];
}
