/**
 * Sorts the rows of a table into an index. It yields every few milliseconds, so a caller can pause (TB-13).
 */
import type { IndexEntries } from "./index-entries.ts";
import { compareValues, type SortValue } from "./sort-value.ts";

const SLICE_ROWS = 1 << 14;
const RUN_ROWS = 8;

/**
 * The places that have rows, in the order of their entries.
 *
 * @param parts how many values an entry has
 */
export function* sortedPlaces(
  entries: IndexEntries,
  parts: number,
  table: { readonly places: number; readonly numRows: number; has(place: number): boolean },
): Generator<void, Int32Array, void> {
  let order = new Int32Array(table.numRows);
  const columns = Array.from({ length: parts }, (): SortValue[] => []);
  for (let place = 0, row = 0; place < table.places; place++) {
    const isThere = table.has(place);
    if (isThere) order[row++] = place;
    for (let part = 0; part < parts; part++) columns[part]!.push(isThere ? entries.valueAt(place, part) : 0);
    if (place % SLICE_ROWS === SLICE_ROWS - 1) yield;
  }
  const isInOrder = (a: number, b: number): boolean => {
    for (let part = 0; part < parts; part++) {
      const sign = compareValues(columns[part]![a]!, columns[part]![b]!);
      if (sign !== 0) return sign < 0;
    }
    return true;
  };
  for (let row = 1; row < order.length; row++) {
    const place = order[row]!;
    let at = row;
    for (; at % RUN_ROWS > 0 && !isInOrder(order[at - 1]!, place); at--) order[at] = order[at - 1]!;
    order[at] = place;
    if (row % SLICE_ROWS === 0) yield;
  }
  let merged = new Int32Array(order.length);
  for (let width = RUN_ROWS; width < order.length; width *= 2) {
    const step = Math.max(SLICE_ROWS, 2 * width);
    for (let start = 0; start < order.length; start += step) {
      yield* mergeRuns(order, merged, start, step, width, isInOrder);
    }
    [order, merged] = [merged, order];
  }
  return order;
}

/** Merges the pairs of sorted runs of `width` places among the `length` places from `start` on. */
function* mergeRuns(
  from: Int32Array,
  to: Int32Array,
  start: number,
  length: number,
  width: number,
  isInOrder: (a: number, b: number) => boolean,
): Generator<void, void, void> {
  for (let low = start; low < Math.min(start + length, from.length); low += 2 * width) {
    const middle = Math.min(low + width, from.length);
    const high = Math.min(middle + width, from.length);
    let [left, right, at] = [low, middle, low];
    const isSorted = middle === high || isInOrder(from[middle - 1]!, from[middle]!);
    while (!isSorted && left < middle && right < high) {
      to[at++] = isInOrder(from[left]!, from[right]!) ? from[left++]! : from[right++]!;
      if (at % SLICE_ROWS === 0) yield;
    }
    while (left < middle) to[at++] = from[left++]!;
    while (right < high) to[at++] = from[right++]!;
  }
  yield;
}
