/** The data of the suite `calls`, which Khonsu and PostgreSQL share. */

export const ACCOUNTS = 100_000;
/** No run can overdraw an account, so every transfer writes. */
export const OPENING_BALANCE = 1_000_000_000;
