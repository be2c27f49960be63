/** How a watch selects and names the keys of partitions, in every kind of store (PT-15). */
import { contains, type KeyRange } from "../isolation/predicate.ts";
import { partitionNameOf } from "../partition-key.ts";

/** What a change applies to: a key, or one partition of a table. */
export interface ChangedPart {
  readonly key: string;
  /**
   * Only for a partitioned table: the number of the partition, to which the rest of the change refers. The
   * table has the rows of all its partitions, and those of the last change without one.
   */
  readonly partition?: number | undefined;
  /**
   * With `partition`: how many there are, which tells the old partitions of a conversion from the new ones.
   * A copied table appears as one partition.
   */
  readonly partitions?: number | undefined;
}

/** Whether a watch of the range reports a stored key. @internal */
export function isWatched(range: KeyRange, key: string): boolean {
  const name = partitionNameOf(key);
  if (name === undefined) return contains(range, key);
  return contains(range, name.table) && (!name.isCopy || name.number === 0);
}

/** @internal */
export function changedPartOf(key: string): ChangedPart {
  const name = partitionNameOf(key);
  if (name === undefined) return { key };
  return { key: name.table, partition: name.number, partitions: name.isCopy ? 1 : name.count };
}

/**
 * A conversion may replace the only partition that a watch sees by one with another stored key. Both are in
 * one shard (PT-6), and the event keeps just the new one.
 *
 * @internal
 */
export function withoutReplaced<T extends ChangedPart & { readonly kind: "put" | "delete" }>(
  changes: T[],
): T[] {
  const only = changes.filter(({ kind, partitions }) => partitions === 1 && kind === "put");
  if (only.length === 0) return changes;
  const written = new Set(only.map(({ key }) => key));
  return changes.filter(
    ({ key, kind, partitions }) => partitions !== 1 || kind === "put" || !written.has(key),
  );
}
