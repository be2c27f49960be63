/** Retry delays and timeouts, in ticks. The driver defines the length of a tick. */
export interface PaceOptions {
  /** The initial delay before a request is resent. Each further delay is twice as long. Default: 4. */
  readonly retryTicks: number;
  /** The longest retry delay. Default: 64. */
  readonly retryTicksMax: number;
  /** How long a coordinator waits for votes before it proposes an abort. Default: 100. */
  readonly prepareTimeoutTicks: number;
  /**
   * How long it waits for home's decision before it reports to the client that the outcome is in doubt.
   * Default: 200.
   */
  readonly decideTimeoutTicks: number;
  /**
   * How long recovery queries home for an outcome before it proposes an abort there. It does not wait if home
   * does not know the transaction. Default: 100.
   */
  readonly inquireTimeoutTicks: number;
  /**
   * How long a coordinator continues after it has reported to the client, before it leaves the rest to
   * recovery. Default: 1000.
   */
  readonly completeTimeoutTicks: number;
}

export const DEFAULT_PACE: PaceOptions = {
  retryTicks: 4,
  retryTicksMax: 64,
  prepareTimeoutTicks: 100,
  decideTimeoutTicks: 200,
  inquireTimeoutTicks: 100,
  completeTimeoutTicks: 1000,
};

/** @throws RangeError if an option is not an integer of 1 or more */
export function paceOptions(
  given: { readonly [K in keyof PaceOptions]?: number | undefined } = {},
): PaceOptions {
  const options = { ...DEFAULT_PACE };
  for (const [name, ticks] of Object.entries(given)) {
    if (ticks !== undefined) options[name as keyof PaceOptions] = checkedTicks(name, ticks);
  }
  return options;
}

/** @throws RangeError if `ticks` is not an integer of 1 or more */
export function checkedTicks(name: string, ticks: number): number {
  if (Number.isSafeInteger(ticks) && ticks >= 1) return ticks;
  throw new RangeError(`${name} must be an integer of 1 or more, but is ${ticks}`);
}
