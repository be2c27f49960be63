/** What becomes of a write that conflicts. Keys and rows of every kind of store follow it (IS-4, TX-6). */

/** "write" applies the write as it is, and "merge" adds its rows to the committed ones. */
export type ConflictDecision = "abort" | "drop" | "write" | "merge";

/**
 * @param operation "merge" computes its result from the committed value, and "ensure" only protects it
 * @param isObserved whether a serializable transaction has read the write back. A blind write can be ordered
 *   after the other transaction, but one whose result was read cannot (IS-5).
 * @internal
 */
export function decideConflict(
  onConflict: "fail" | "ignore" | "replace" | "append",
  operation: "put" | "delete" | "merge" | "rows" | "ensure",
  isObserved: boolean,
): ConflictDecision {
  if (onConflict === "fail" || operation === "ensure" || isObserved) return "abort";
  if (onConflict === "ignore") return "drop";
  if (onConflict === "replace" || operation === "merge" || operation === "rows") return "write";
  // A deletion has no rows that could be merged.
  return operation === "put" ? "merge" : "abort";
}
