/**
 * AP-47: the routes of one version of an app that name partitions. They go by the number of partitions that
 * each table has at the deployment, which a row type need not state.
 */
import type { TransactionContext } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { type App, partitionColumnsOf } from "./definition.ts";
import { partsOfRoute, withPartitionCount } from "./route.ts";

/** An app whose functions have their routes in the stored form. */
export interface RoutedApp extends App {
  /** The functions as they were defined, which is how `jobs.add` gets them. */
  readonly defined: App["functions"];
  /** The stored form of any route. */
  readonly storedRoute: (route: string) => string;
}

export async function routeApp(tx: TransactionContext, app: App): Promise<RoutedApp> {
  const counts = new Map<string, number | undefined>();
  for (const name of Object.keys(app.tables)) {
    if (partitionColumnsOf(app.tables, name).length > 0)
      counts.set(name, (await internalsOf(tx).batchTable!(name).metadata())?.definition?.partitioning?.count);
  }
  const storedRoute = (route: string): string => {
    const count = counts.get(partsOfRoute(route)?.table ?? "");
    return count === undefined ? route : withPartitionCount(route, count);
  };
  const functions = Object.entries(app.functions).map(([name, each]) => {
    const route = storedRoute(each.route);
    return [name, route === each.route ? each : { ...each, route }];
  });
  return { ...app, functions: Object.fromEntries(functions), defined: app.functions, storedRoute };
}
