/**
 * A shard evaluates no rule. It certifies that a writer has checked its rows under the table's definition,
 * and that what the writer read for that still holds (TB-19, TB-23).
 */
import { isKhonsuError } from "@khonsu/core";
import { isSystemTable, memoize, type Partitioning } from "@khonsu/core/internal";
import {
  decodeDefinition,
  decodeQuery,
  isGuardedText,
  isPartitionKey,
  isTextWithPartitioning,
} from "@khonsu/core/tables";
import { xxHash32 } from "@khonsu/core/values";
import type { Rows } from "../../values/rows.ts";
import { isOutdated, sinceVersion } from "../row-conflicts.ts";
import type { RuleGuard, ShardTransaction, Write } from "../transaction.ts";
import type { Versions } from "../versions.ts";

const HASHES_MAX = 1024;
const hashes = new Map<string, number>();

/**
 * Identifies an encoded definition in 52 bits. Without rules only its partitioning counts, so that a writer
 * need not read it. It is 0 for all that have neither.
 */
export function hashOfRules(definition: string | undefined): number {
  if (definition === undefined || !isGuardedText(definition)) return 0;
  let hash = hashes.get(definition);
  if (hash === undefined) {
    const decoded = isTextWithPartitioning(definition) ? decodeDefinition(definition) : undefined;
    hash = decoded && !decoded.rules ? hashOfPartitioning(decoded.partitioning!) : hashOfText(definition);
    if (hashes.size === HASHES_MAX) hashes.clear();
    hashes.set(definition, hash);
  }
  return hash;
}

export const hashOfPartitioning: (partitioning: Partitioning) => number = memoize(({ by, count }) =>
  hashOfText(JSON.stringify([by, count])),
);

function hashOfText(text: string): number {
  const bytes = new TextEncoder().encode(text);
  return 1 + (xxHash32(bytes, 1) >>> 12) * 2 ** 32 + (xxHash32(bytes, 2) >>> 0);
}

/** The first table whose rules are not those that the transaction names. Clients before 0.4.0 name none. */
export function tableWithOtherRules(
  { guards, writes }: ShardTransaction,
  versions: Versions,
): string | undefined {
  const hashOf = (key: string) => hashOfRules(versions.newest(key)?.value?.definition);
  for (const write of writes) {
    const { key } = write;
    const needsGuard = hashOf(key) !== 0 || (isPartitionKey(key) && !isSystemTable(key));
    if (write.operation.kind === "ensure" || !needsGuard) continue;
    if (!guards?.some((guard) => guard.key === key) || addsToMarker(write, versions)) return key;
  }
  return guards?.find(({ key, definition }) => hashOf(key) !== definition)?.key;
}

/** PT-2: a marker has no rows. */
function addsToMarker({ key, operation }: Write, versions: Versions): boolean {
  if (isPartitionKey(key) || !isTextWithPartitioning(versions.newest(key)?.value?.definition)) return false;
  return (
    operation.kind === "rows" || (operation.kind === "merge" && operation.steps.some(({ change }) => !change))
  );
}

/** The first table in which a range has changed, or a parent is gone. */
export function tableWithBrokenGuard(
  { guards, snapshot }: ShardTransaction,
  versions: Versions,
): string | undefined {
  return guards?.find((guard) => {
    const { key, ranges } = guard;
    const since = guard.since === undefined ? snapshot : sinceVersion(versions, key, guard.since);
    const keyColumn = versions.newest(key)?.value?.keyColumn ?? "";
    const hasChanged = (query: string) =>
      since === undefined || isOutdated(versions, { key, keyColumn, rows: [], query }, since);
    return ranges.some(hasChanged) || !hasParents(guard, versions);
  })?.key;
}

function hasParents({ key, parents }: RuleGuard, versions: Versions): boolean {
  if (parents.length === 0) return true;
  const value = versions.newest(key)?.value;
  if (value?.definition === undefined) return false;
  try {
    const table = value.decode() as Rows;
    return parents.every((query) => table.selectCells({ ...decodeQuery(query), limit: 1 }, key).length > 0);
  } catch (error) {
    // A query that does not match the table finds no row on any replica.
    if (isKhonsuError(error)) return false;
    throw error;
  }
}
