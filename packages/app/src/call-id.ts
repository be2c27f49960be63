/**
 * The id that makes a call safe to repeat: the time of its first attempt in milliseconds since 1970, a dash,
 * and random characters. The time has a fixed width, so ids sort by age.
 */

const TIME_DIGITS = 13;
const CALL_ID = /^\d{13}-[\w-]{16,64}$/;

/** Random numbers cost more than a small call, so the ids of this many calls differ only in a counter. */
const COUNT_MAX = 36 ** 3;
let random = "";
let count = COUNT_MAX;

/** `crypto.randomUUID` would exclude pages that are not served over HTTPS. */
export function newCallId(wallClockMs: number): string {
  if (count === COUNT_MAX) {
    const words = crypto.getRandomValues(new Uint32Array(3));
    random = Array.from(words, (word) => word.toString(36).padStart(7, "0")).join("");
    count = 0;
  }
  return `${idPrefixAt(wallClockMs)}-${random}${(count++).toString(36).padStart(3, "0")}`;
}

/** Sorts after the ids of all earlier times, and before the others. */
export function idPrefixAt(wallClockMs: number): string {
  return String(Math.max(0, Math.floor(wallClockMs))).padStart(TIME_DIGITS, "0");
}

/** The time in an id, in milliseconds since 1970. */
export function timeOfId(id: string): number {
  return Number(id.slice(0, TIME_DIGITS));
}

export function isCallId(text: string): boolean {
  return CALL_ID.test(text);
}
