/**
 * Copies the arrays of an index. That takes one step, because the index changes in place. Most of its time
 * goes into the first write to each page of new memory, which can be done in steps beforehand (TB-15).
 */
import type { Steps } from "../../table/steps.ts";

export type IndexArray = Int32Array | Float64Array;

const ITEMS_PER_STEP = 2 ** 17;

/** Weak, so that memory which no copy has used is freed. */
const prepared = new WeakMap<IndexArray, WeakRef<IndexArray>>();

/** Prepares the memory for `copyOf` calls that follow the last step at once. */
export function* preparingCopies(arrays: readonly IndexArray[]): Steps<void> {
  const targets: IndexArray[] = [];
  for (const array of arrays) {
    const target =
      array instanceof Int32Array ? new Int32Array(array.length) : new Float64Array(array.length);
    targets.push(target);
    for (let start = 0; start < target.length; start += ITEMS_PER_STEP) {
      target.fill(1, start, start + ITEMS_PER_STEP);
      if (start + ITEMS_PER_STEP < target.length) yield;
    }
  }
  for (const [i, array] of arrays.entries()) prepared.set(array, new WeakRef(targets[i]!));
}

export function copyOf<A extends IndexArray>(array: A): A {
  const target = prepared.get(array)?.deref();
  if (target === undefined) return array.slice() as A;
  prepared.delete(array);
  target.set(array);
  return target as A;
}
