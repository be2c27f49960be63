/**
 * AP-59: the job tables of partitions exist before the first job. A new table has to copy the settings from
 * their shard, so a partition could otherwise add no job while that shard is down.
 */
import { partitionKeys } from "@khonsu/core/tables";
import { type AppStore, SERIALIZABLE } from "../execution/call.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { partsOfRoute } from "../route.ts";
import { openJobTable, readMarker } from "./job-settings.ts";
import { READING } from "./job-table.ts";

/** Those of each table that the route of a function names. */
export function partitionRoutesOf({ defined, partitions }: RoutedApp): string[] {
  const functions = Object.values(defined).filter(({ kind }) => kind !== "query");
  const tables = new Set(functions.flatMap(({ route }) => partsOfRoute(route)?.table ?? []));
  return [...tables].flatMap((table) => partitionKeys(table, partitions.get(table) ?? 0));
}

export async function openPartitionJobs(app: RoutedApp, store: AppStore): Promise<void> {
  const routes = store.shardOf === undefined ? [] : partitionRoutesOf(app);
  if (routes.length === 0) return;
  const markers = await store.transact(
    (tx) => Promise.all(routes.map((route) => readMarker(tx, route))),
    READING,
  );
  const missing = routes.filter((_, i) => markers[i]?.isCurrent !== true);
  if (missing.length === 0) return;
  await store.transact((tx) => Promise.all(missing.map((route) => openJobTable(tx, route))), SERIALIZABLE);
}
