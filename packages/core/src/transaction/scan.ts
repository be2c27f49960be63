/**
 * Scans a range: merges the committed keys that the transaction sees with the keys that it has written, in
 * order. Only the part scanned so far counts as read, so a scan that stops early conflicts with fewer writes.
 */

import type { Contents, Value } from "../engine/value.ts";
import { contains, type KeyRange } from "../isolation/predicate.ts";
import type { RangeRead } from "../isolation/range-tracker.ts";
import type { VersionChain } from "../isolation/version-chain.ts";
import { isHiddenFrom } from "../partition-key.ts";
import { type ScanPlan, scanPlan } from "./options.ts";
import { readAllOf, readOwn } from "./reads.ts";
import type { ScanOptions } from "./transaction-context.ts";
import type { TransactionState } from "./transaction-state.ts";

/**
 * The options are checked at once, and the keys are read as the caller iterates. `TrackedReads.track`
 * describes `isLookup`.
 */
export function scan<T>(
  state: TransactionState,
  scope: number,
  options: ScanOptions,
  present: (contents: Contents, key: string) => T,
  isLookup = false,
): IterableIterator<readonly [string, T]> {
  state.checkUsable(scope);
  return scanRange(state, scope, scanPlan(options), present, isLookup);
}

function* scanRange<T>(
  state: TransactionState,
  scope: number,
  { range, isReverse, limit }: ScanPlan,
  present: (contents: Contents, key: string) => T,
  isLookup: boolean,
): Generator<readonly [string, T], void, undefined> {
  const { reads } = state.host.manager;
  const own = ownKeys(state, range, isReverse);
  const committed = committedKeys(state, range, isReverse);
  const hidden: string[] = [];
  const track = (part: KeyRange) => reads.trackRange(state.active, part, hidden, isLookup);
  let seen: RangeRead | undefined;
  let nextCommitted = committed.next();
  let nextOwn = 0;
  let count = 0;
  while (count < limit) {
    const chain = nextCommitted;
    const ownKey = own[nextOwn];
    if (chain === undefined && ownKey === undefined) break;
    const isOwn = ownKey !== undefined && (chain === undefined || isBefore(ownKey, chain.key, isReverse));
    const isBoth = chain !== undefined && ownKey === chain.key;
    const key = isOwn || isBoth ? ownKey! : chain!.key;
    if (isOwn || isBoth) nextOwn++;
    const entry = state.entry(key);
    let value: Contents | undefined;
    if (entry !== undefined && entry.operation.kind !== "ensure") {
      value = readOwn(state, entry, isLookup);
      hidden.push(key);
    } else if (chain !== undefined && !isOwn) {
      const version = reads.visible(state.active, chain.newest);
      value = readAllOf(state, version);
      if (value !== undefined) reads.track(state.active, version, isLookup);
    }
    if (value === undefined) {
      if (!isOwn) nextCommitted = committed.next();
      continue;
    }
    count++;
    if (seen === undefined) seen = track(partUpTo(range, key, isReverse));
    else if (isReverse) seen.low = key;
    else seen.high = key;
    yield [key, present(value, key)];
    state.checkUsable(scope);
    // The next key is looked up only now, because keys may be added or removed while the consumer handles
    // this one.
    if (!isOwn) nextCommitted = committed.next();
  }
  if (count < limit) {
    if (seen === undefined) track(range);
    else Object.assign(seen, range);
  }
}

function partUpTo(range: KeyRange, key: string, isReverse: boolean): KeyRange {
  return isReverse ? { ...range, low: key } : { low: range.low, high: key, isHighIncluded: true };
}

function isBefore(a: string, b: string, isReverse: boolean): boolean {
  return isReverse ? a > b : a < b;
}

/** The keys that the transaction has written so far, within `range`, in order. */
function ownKeys(state: TransactionState, range: KeyRange, isReverse: boolean): string[] {
  const keys: string[] = [];
  for (const { key, operation } of state.writes.entries) {
    if (operation.kind !== "ensure" && contains(range, key) && !isHiddenFrom(range, key)) keys.push(key);
  }
  keys.sort((a, b) => (isBefore(a, b, isReverse) ? -1 : 1));
  return keys;
}

function committedKeys(state: TransactionState, range: KeyRange, isReverse: boolean) {
  const { store } = state.host.manager;
  // `descend` excludes its bound, so an included bound becomes the next larger string, which ends in a zero
  // unit.
  const above = range.isHighIncluded ? `${range.high}\0` : range.high;
  const cursor = isReverse ? store.descend(above) : store.ascend(range.low);
  const next = (): VersionChain<Value> | undefined => {
    let chain = cursor.next();
    while (chain !== undefined && isHiddenFrom(range, chain.key)) chain = cursor.next();
    return chain !== undefined && contains(range, chain.key) ? chain : undefined;
  };
  return { next };
}
