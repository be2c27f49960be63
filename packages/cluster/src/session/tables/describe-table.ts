/** `describeTable` in a transaction on a cluster. */
import type { TableDescription } from "@khonsu/core";
import { describeTable, layoutOf, type TableMetadata } from "@khonsu/core/tables";
import type { ClusterState } from "../cluster-state.ts";
import { ownMetadata } from "./own-metadata.ts";
import { ownRowCount } from "./shard-table.ts";

export async function describeOwnTable(
  state: ClusterState,
  name: string,
): Promise<TableDescription | undefined> {
  const table = await countRows(state, name);
  const layout = layoutOf(name, table?.metadata.definition);
  if (layout === undefined) return table && describeTable(table.metadata, table.rows);
  const { layouts } = state;
  const keys = layout.isCopied ? [layouts.partition(layout, undefined)] : layout.keys;
  const counts = keys.map(async (key) => {
    const partition = await countRows(state, key);
    if (!layout.fits(partition?.metadata.definition)) throw layouts.misplaced(layout, key);
    return partition!.rows;
  });
  return describeTable(
    table!.metadata,
    (await Promise.all(counts)).reduce((sum, rows) => sum + rows),
  );
}

async function countRows(
  state: ClusterState,
  key: string,
): Promise<{ readonly metadata: TableMetadata; readonly rows: number } | undefined> {
  // Under read committed the count brings the newest metadata.
  const counted = state.writes.get(key) === undefined ? await state.tables.count(key) : undefined;
  const metadata = await ownMetadata(state, key);
  const isMarker = layoutOf(key, metadata?.definition) !== undefined;
  const rows = counted ?? (isMarker ? 0 : await ownRowCount(state, key, metadata));
  return rows === undefined || metadata === undefined ? undefined : { metadata, rows };
}
