/**
 * Jobs of format 1 were stored without the routes and partitions under which they were added. The first
 * deployment takes those from the table in which the outcomes of calls record their routes (AP-49).
 */
import type { TransactionContext } from "@khonsu/core";
import { partitionNameOf } from "@khonsu/core/tables";
import type { App } from "../../definition.ts";
import { lastRoutes } from "../../execution/outcome-routes.ts";
import { partsOfRoute, withoutPartitionCount } from "../../route.ts";
import { lookUp, type SchedulerState } from "../job-settings.ts";
import { namedRoutes } from "../route-history.ts";

/** Returns the state itself if a deployment has already recorded its routes. */
export async function withStoredRoutes(
  tx: TransactionContext,
  state: SchedulerState,
  app: App,
): Promise<SchedulerState> {
  if (state.routes.length > 0) return state;
  const [routes, partitions] = [new Map<string, string>(), new Map<string, number>()];
  for (const [name, stored] of await lastRoutes(tx)) {
    // The stored form of a route with constant values is the key of their partition, which lacks them.
    const constant = partitionNameOf(stored);
    const { count, route } = constant
      ? { ...constant, route: lookUp(namedRoutes(app), name) }
      : withoutPartitionCount(stored);
    const table = constant?.table ?? partsOfRoute(route!)?.table;
    if (route !== undefined) routes.set(name, route);
    // The row of a function that was removed long ago may have an older number.
    if (table !== undefined && (!partitions.has(table) || Object.hasOwn(app.functions, name)))
      partitions.set(table, count);
  }
  return { ...state, routes: [...routes], partitions: [...partitions] };
}
