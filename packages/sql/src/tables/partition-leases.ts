/** The engine has one copy of each partition, and a statement reads the union of those that it needs. */
import type { PartitionFilter } from "@khonsu/core/tables";
import { type Column, columnsOf, sameColumns } from "./columns.ts";
import { type Lease, unionOf } from "./lease.ts";
import { haveLayout, selectPartitions } from "./partitions.ts";
import type { Snapshot } from "./snapshot.ts";
import type { TableCache } from "./table-cache.ts";
import { readValue } from "./table-value.ts";

/**
 * As `TableCache.follow`, but it also loads the partitions that have no copy.
 *
 * @returns no promise unless the table is known to be partitioned
 */
export function leasePartitions(
  cache: TableCache,
  snapshot: Snapshot,
  key: string,
  { columns, needed }: { readonly columns: readonly Column[]; readonly needed: readonly number[] },
  isQuery: boolean,
  within: PartitionFilter | undefined,
): Promise<Lease | undefined> | undefined {
  const selected = selectPartitions(snapshot, key, within);
  if (selected === undefined) return undefined;
  const leaseOne = async (partition: string) => {
    const followed = await cache.follow(snapshot, partition, columns, needed, isQuery);
    if (followed !== undefined) return followed;
    const value = await readValue(snapshot, { key: partition });
    return value && sameColumns(columnsOf(value.schema), columns)
      ? cache.lease(value, columns, needed)
      : undefined;
  };
  return unionOf(selected.keys.map(leaseOne), needed).then(async (lease) => {
    let isValid = false;
    try {
      isValid = lease !== undefined && (await haveLayout(snapshot, selected));
      return isValid ? lease : undefined;
    } finally {
      if (!isValid) lease?.release();
    }
  });
}
