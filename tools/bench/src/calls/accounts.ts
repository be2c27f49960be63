/** The data of the suite `calls`, which Khonsu and PostgreSQL share. */

export const ACCOUNTS = 100_000;
/** No run can overdraw an account, so every transfer writes. */
export const OPENING_BALANCE = 1_000_000_000;

/** A run of transfers that has lasted for a given time. */
export interface Transfers {
  readonly count: number;
  readonly seconds: number;
  /** Of a sample of the transfers, in microseconds. */
  readonly latencies: readonly number[];
}
