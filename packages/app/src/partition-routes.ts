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
  /** The number of partitions of each table, which is 0 for an ordinary one. */
  readonly partitions: ReadonlyMap<string, number>;
}

export async function routeApp(tx: TransactionContext, app: App): Promise<RoutedApp> {
  const partitions = new Map<string, number>();
  for (const name of Object.keys(app.tables)) {
    const isPartitioned = partitionColumnsOf(app.tables, name).length > 0;
    const metadata = isPartitioned ? await internalsOf(tx).batchTable(name).metadata() : undefined;
    partitions.set(name, metadata?.definition?.partitioning?.count ?? 0);
  }
  return routedBy(app, partitions);
}

export function routedBy(app: App, partitions: RoutedApp["partitions"]): RoutedApp {
  const storedRoute = (route: string): string => {
    const count = partitions.get(partsOfRoute(route)?.table ?? "");
    return count ? withPartitionCount(route, count) : route;
  };
  const functions = Object.entries(app.functions).map(([name, each]) => {
    const route = storedRoute(each.route);
    return [name, route === each.route ? each : { ...each, route }];
  });
  return { ...app, functions: Object.fromEntries(functions), defined: app.functions, partitions };
}
