/** Which stored keys an operation on a partitioned table concerns, given the partition that it names. */
import type { TableStore } from "../access/table-store.ts";
import type { PartitionLayout } from "../table/partition-layout.ts";

type Partitions = Pick<TableStore, "partition">;

/**
 * The only key that the operation concerns. Undefined if there may be several: any copy serves a read, while
 * a write changes all of them.
 *
 * @param number undefined if the operation names no partition
 */
export function onlyKeyOf(
  store: Partitions,
  layout: PartitionLayout,
  number: number | undefined,
  isWrite: boolean,
): string | undefined {
  return number !== undefined || (layout.isCopied && !isWrite) ? store.partition(layout, number) : undefined;
}

/** @param number as for `onlyKeyOf` @internal */
export function keysToRead(
  store: Partitions,
  layout: PartitionLayout,
  number: number | undefined,
): readonly string[] {
  const key = onlyKeyOf(store, layout, number, false);
  return key === undefined ? layout.keys : [key];
}
