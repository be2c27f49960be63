/** Work that is done in steps of a few milliseconds, between which the caller may pause (TB-13). */

/** Work that yields regularly. @internal */
export type Steps<T> = Generator<void, T, void>;

/** Runs all steps without a pause. @internal */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
