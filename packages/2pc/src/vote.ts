/**
 * Votes. The caller chooses three types: `P` is the request that a participant certifies, `V` is the value of
 * a yes, such as a timestamp, and `R` is the reason for a no. The values of all votes are merged into the
 * value of the decision.
 */

export type Vote<V, R> =
  /**
   * The participant can commit, and holds its locks until it learns the outcome. Home, which votes last,
   * commits immediately.
   */
  | { readonly kind: "yes"; readonly value: V }
  /** The participant cannot commit. The vote is recorded and is also returned for later requests. */
  | { readonly kind: "no"; readonly reason: R }
  /** The participant may not certify this request at all. Nothing is recorded. */
  | { readonly kind: "refused"; readonly reason: R };

/**
 * Merges the values of two votes. It must be associative, commutative and idempotent, such as the maximum, so
 * that the value of a decision does not depend on the order of the votes.
 */
export type Merge<V> = (a: V, b: V) => V;
