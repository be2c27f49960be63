/**
 * Bytes that are kept as their difference from a template. A shard keeps the chunk of each recent commit, and
 * most of such a chunk is the table's schema, at the same position as in the chunk before.
 */

/** A longer chunk is mostly rows, and may be a view of a log entry. */
const LENGTH_MAX = 8192;
/** What differs is kept in the heap. */
const REST_MAX = 1024;
const SHARED_MIN = 64;

/**
 * The bytes without their longest run that `template` has at the same position. The result begins with
 * the start and the end of that run. Undefined if the run is too short.
 */
export function differenceFrom(template: Uint8Array, bytes: Uint8Array): string | undefined {
  if (bytes.length > LENGTH_MAX || template.length > LENGTH_MAX) return undefined;
  const length = Math.min(bytes.length, template.length);
  let [start, end] = [0, 0];
  for (let from = 0, at = 0; at <= length; at++) {
    if (at < length && bytes[at] === template[at]) continue;
    if (at - from > end - start) [start, end] = [from, at];
    from = at + 1;
  }
  const rest = bytes.length - (end - start);
  if (end - start < Math.max(SHARED_MIN, rest / 2) || rest > REST_MAX) return undefined;
  // Each position takes two characters below 256, so that the string has one byte for each character.
  const codes = [start >> 8, start & 255, end >> 8, end & 255];
  for (let at = 0; at < start; at++) codes.push(bytes[at]!);
  for (let at = end; at < bytes.length; at++) codes.push(bytes[at]!);
  return String.fromCharCode.apply(null, codes);
}

/** The opposite of `differenceFrom`. */
export function withDifference(template: Uint8Array, difference: string): Uint8Array {
  const positionAt = (at: number) => (difference.charCodeAt(at) << 8) | difference.charCodeAt(at + 1);
  const [start, end] = [positionAt(0), positionAt(2)];
  const bytes = new Uint8Array(difference.length - 4 + end - start);
  bytes.set(template.subarray(start, end), start);
  for (let at = 0; at < difference.length - 4; at++)
    bytes[at < start ? at : at + end - start] = difference.charCodeAt(at + 4);
  return bytes;
}
