/**
 * Thrown when an invariant of `docs/internals/spec/2pc.md` is violated. The cause is a bug in this package or
 * a caller that breaks its contract, such as a log that lost records or a decision that was not read from
 * home. The caller must stop the participant, because stopping is safer than applying half a
 * transaction.
 */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation";
  readonly code = "KHONSU_INVARIANT_VIOLATED";
  readonly retryable = false;
  /** The invariant's id in `docs/internals/spec/2pc.md`, such as "TP-1". */
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(`${invariant} violated: ${message}`);
    this.invariant = invariant;
  }
}
