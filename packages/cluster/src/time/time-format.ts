/**
 * `@khonsu/cluster/time-format`: what timestamps and ages mean. It has no imports, so that a command loads it
 * quickly. Only the packages of Khonsu use it, and it may change in any release.
 */

/** The unit of timestamps. */
export const UNITS_PER_MILLISECOND = 2048;

/** Stands for an age that is not known. It exceeds any limit, and clients can still make a date of it. */
export const UNKNOWN_AGE_MS: number = 10 ** 12;
export const UNKNOWN_AGE_TEXT = "of unknown age, because a clock is or was wrong";
