/** Checks keys, and turns the key, prefix or range of a scan or watch into a range. */
import { KhonsuError } from "./errors.ts";
import { type KeyRange, prefixRange } from "./isolation/predicate.ts";
import { isPartitionKey } from "./partition-key.ts";
import { isSystemTable } from "./system-tables.ts";
import { isOptions } from "./unknown-options.ts";

/** The longest key, in UTF-16 code units. */
export const KEY_LENGTH_MAX = 4096;

/** Most writes follow a read of the same key. */
let lastValidKey = "a";

/**
 * @throws KhonsuError `KHONSU_INVALID_KEY` unless `key` is a well-formed string of 1 to {@link
 *   KEY_LENGTH_MAX} code units.
 */
export function checkKey(key: unknown): asserts key is string {
  if (typeof key !== "string" || key !== lastValidKey) checkOtherKey(key);
}

/**
 * Like `checkKey`, for a key that rows may be written to. Only its table may write a partition (PT-1).
 *
 * @internal
 */
export function checkTableKey(key: unknown): asserts key is string {
  checkKey(key);
  if (isPartitionKey(key) && !isSystemTable(key)) throw invalidKey("it is reserved for a partition");
}

function checkOtherKey(key: unknown): void {
  if (typeof key !== "string") throw invalidKey(`keys are strings, this is ${typeof key}`);
  if (key.length === 0) throw invalidKey("it is empty");
  if (key.length > KEY_LENGTH_MAX) {
    throw invalidKey(`it has ${key.length} code units, at most ${KEY_LENGTH_MAX} are allowed`);
  }
  if (!key.isWellFormed()) throw invalidKey(`it is not well-formed UTF-16: ${JSON.stringify(key)}`);
  lastValidKey = key;
}

function invalidKey(why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_KEY", `Cannot use the key: ${why}`);
}

/** Selects one key, all keys with a prefix, or a range in the order of UTF-16 code units. */
export type KeySelection =
  | { readonly key: string; readonly prefix?: undefined; readonly from?: undefined; readonly to?: undefined }
  | { readonly prefix: string; readonly key?: undefined; readonly from?: undefined; readonly to?: undefined }
  | {
      /** Inclusive. Default: from the first key. */
      readonly from?: string | undefined;
      /** Exclusive. Default: to the last key. */
      readonly to?: string | undefined;
      readonly key?: undefined;
      readonly prefix?: undefined;
    };

/**
 * @throws KhonsuError `KHONSU_INVALID_RANGE` if the selection contradicts itself, a bound is not a string, or
 *   it has the name of another store's bound, such as `start`.
 */
export function toRange(selection: KeySelection): KeyRange {
  if (!isOptions(selection, BOUNDS)) {
    throw invalidRange("expected an object such as { prefix }, { key } or { from, to }", selection);
  }
  const { key, prefix, from, to } = selection;
  for (const bound of [key, prefix, from, to]) {
    if (bound !== undefined && typeof bound !== "string") throw invalidRange("bounds are strings", selection);
  }
  const foreign = FOREIGN_BOUNDS.find((name) => (selection as Record<string, unknown>)[name] !== undefined);
  if (foreign !== undefined) throw unknownOption(foreign, BOUNDS);
  const forms = [key !== undefined, prefix !== undefined, from !== undefined || to !== undefined];
  if (forms.filter(Boolean).length > 1) throw invalidRange("give a key, a prefix, or from and to", selection);
  if (key !== undefined) return { low: key, high: key, isHighIncluded: true };
  if (prefix !== undefined) return prefixRange(prefix);
  if (from !== undefined && to !== undefined && from > to) throw invalidRange("from is above to", selection);
  return { low: from ?? "", high: to, isHighIncluded: false };
}

const BOUNDS: readonly string[] = ["key", "prefix", "from", "to"];

/** What other stores call the bounds of a range. */
const FOREIGN_BOUNDS: readonly string[] = ["start", "end", "gt", "gte", "lt", "lte", "after", "before"];

/**
 * Ignoring a mistyped bound would select all keys.
 *
 * @param known the options of the method
 * @throws KhonsuError `KHONSU_INVALID_RANGE` for an unknown option of a selection without bounds
 */
export function refuseUnknownBounds(selection: KeySelection, known: readonly string[]): void {
  const { key, prefix, from, to } = selection;
  if ((key ?? prefix ?? from ?? to) !== undefined) return;
  for (const [name, value] of Object.entries(selection))
    if (value !== undefined && !known.includes(name)) throw unknownOption(name, known);
}

function unknownOption(name: string, known: readonly string[]): KhonsuError {
  const why = `there is no option ${JSON.stringify(name)}, only ${known.join(", ")}`;
  return new KhonsuError("KHONSU_INVALID_RANGE", `Cannot select keys: ${why}`);
}

function invalidRange(why: string, selection: KeySelection): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_RANGE", `Cannot select keys: ${why}: ${JSON.stringify(selection)}`);
}
