/** Combines what the nodes report of their tables and partitions. */
import type { ClusterReport, ShardReport, TableReport } from "./cluster-report.ts";
import { largest } from "./largest-tables.ts";
import type { NodeDigest, PartitionDigest } from "./node-digest.ts";

export function tablesOf(
  digests: readonly NodeDigest[],
  shards: readonly ShardReport[],
): Pick<ClusterReport, "partitions" | "tables"> {
  const leaders = new Map(shards.map(({ leader, shard }) => [shard, leader]));
  // Leaders come first, because followers may lag.
  const collect = <T extends { readonly shard: number }>(
    of: (digest: NodeDigest) => readonly T[] | undefined,
  ) =>
    digests
      .flatMap((digest) =>
        (of(digest) ?? []).map((item) => ({ item, isLed: leaders.get(item.shard) === digest.node })),
      )
      .sort((a, b) => Number(b.isLed) - Number(a.isLed))
      .map(({ item }) => item);
  const byTable = Map.groupBy(
    collect(({ partitions }) => partitions),
    ({ table }) => table,
  );
  const partitioned = [...byTable.keys()].sort().map((name) => distinct(byTable.get(name)!));
  const tables = largest([...partitioned.map(tableOf), ...collect(({ tables }) => tables)]);
  const partitions = partitioned.flat().map(({ primaryKey: _, indexes: __, ...partition }) => partition);
  return partitions.length === 0 ? { tables } : { tables, partitions };
}

/** The first report of each partition. A replica that lags may still have those from before a conversion. */
function distinct(all: readonly PartitionDigest[]): PartitionDigest[] {
  const current = all.filter(({ count, isCopy }) => count === all[0]!.count && isCopy === all[0]!.isCopy);
  return [...new Map(current.toReversed().map((each) => [each.number, each])).values()].sort(
    (a, b) => a.number - b.number,
  );
}

function tableOf(partitions: readonly PartitionDigest[]): TableReport {
  const { table: name, count, isCopy, shard, primaryKey, indexes } = partitions[0]!;
  const counted = isCopy ? partitions.slice(0, 1) : partitions;
  const sum = (field: "rows" | "bytes") => counted.reduce((total, each) => total + each[field], 0);
  return { name, shard, partitions: count, rows: sum("rows"), bytes: sum("bytes"), primaryKey, indexes };
}
