/**
 * A route may take parts from the arguments, as in `shop-{shop}/orders`. It is text rather than code, so that
 * a node can evaluate the route of another version of the app (AP-15), and needs no validator to forward.
 *
 * A route such as `orders({shop})` names the partition of a table that has these values (AP-47). Its stored
 * form also has the number of partitions, and it is filled in to the key of that partition.
 */
import {
  cellOfText,
  hashOfPartitionValue,
  isPartitionKey,
  PARTITION_PREFIX,
  partitionKey,
  partitionNameOf,
  partitionOfHash,
} from "@khonsu/core/tables";

const PLACEHOLDER = /\{(\w+)\}/g;
const VALUE_LENGTH_MAX = 128;
/** Leaves room in a key for the name of the outcomes' table. */
export const ROUTE_LENGTH_MAX = 512;

const PARTITION_ROUTE = /^([^(]+)\((.*)\)$/s;
const ARGUMENT = /^\{(\w+)\}$/;

/** The table and the values of a route of the form `table(value, …)`. */
export function partsOfRoute(
  route: string,
): { readonly table: string; readonly values: string[] } | undefined {
  const [, table, values] = PARTITION_ROUTE.exec(route) ?? [];
  return table === undefined ? undefined : { table, values: values!.split(",").map((value) => value.trim()) };
}

/** The stored form of a route that names a partition. */
export function withPartitionCount(route: string, count: number): string {
  const stored = `${PARTITION_PREFIX}${count} ${route}`;
  return hasPlaceholders(route) ? stored : routeFor(stored, undefined);
}

export function isPartitionRoute(route: string): boolean {
  return route.startsWith(PARTITION_PREFIX);
}

export function hasPlaceholders(route: string): boolean {
  return route.search(PLACEHOLDER) >= 0;
}

export function placeholdersOf(route: string): string[] {
  return Array.from(route.matchAll(PLACEHOLDER), ([, name]) => name!);
}

/** The values with which a route of the form `table(value, …)` names a partition. */
export function valuesOfRoute(route: string, text: string | undefined): string[] {
  const args = parsed(text ?? "null");
  return partsOfRoute(route)!.values.map((value) => {
    const name = ARGUMENT.exec(value)?.[1];
    return name === undefined ? value : textOf(args?.[name]);
  });
}

/** Like `valuesOfRoute`, for a stored route. There are none unless its arguments name a partition. */
export function valuesOfCall(stored: string, text: string | undefined): string[] {
  if (!isPartitionRoute(stored) || isPartitionKey(stored)) return [];
  return valuesOfRoute(withoutPartitionCount(stored).route, text);
}

/** The arguments that a placeholder can stand for. */
export function routableArguments(text: string | undefined): Map<string, unknown> {
  const args = text?.startsWith("{") ? parsed(text) : null;
  const isRoutable = ([, value]: [string, unknown]) =>
    textOf(value) !== "" && textOf(value).length <= ROUTE_LENGTH_MAX;
  return new Map(Object.entries(args ?? {}).filter(isRoutable));
}

/** Whether some arguments and some number of partitions fill the route in to this one. */
export function mayFillTo(route: string, filled: string): boolean {
  const partition = partitionNameOf(filled);
  if (partition !== undefined) return partsOfRoute(route)?.table === partition.table;
  const parts = route.split(/\{\w+\}/);
  if (parts.length === 1) return route === filled;
  return (
    filled.startsWith(parts[0]!) &&
    filled.endsWith(parts.at(-1)!) &&
    parts.every((part) => filled.includes(part))
  );
}

/** The inverse of `withPartitionCount`, for a route with placeholders. An ordinary route has the count 0. */
export function withoutPartitionCount(stored: string): { readonly route: string; readonly count: number } {
  if (!isPartitionRoute(stored)) return { route: stored, count: 0 };
  const space = stored.indexOf(" ");
  return { route: stored.slice(space + 1), count: Number(stored.slice(PARTITION_PREFIX.length, space)) };
}

/**
 * Any arguments have a route. A value that cannot be part of a key leaves its placeholder as it is.
 * @param text the arguments as JSON
 */
export function routeFor(route: string, text: string | undefined): string {
  if (isPartitionRoute(route)) return isPartitionKey(route) ? route : partitionFor(route, text);
  if (text === undefined || !route.includes("{")) return route;
  const args = parsed(text);
  const filled = route.replace(PLACEHOLDER, (placeholder, name) => {
    const value = args?.[name];
    const isText = typeof value === "string" && value !== "" && value.length <= VALUE_LENGTH_MAX;
    return isText || typeof value === "number" ? String(value) : placeholder;
  });
  const isKey = filled.length <= ROUTE_LENGTH_MAX && !/\p{Surrogate}/u.test(filled);
  return isKey && !isPartitionRoute(filled) ? filled : route;
}

/** A call asks several times on its way through a node. */
let last: { readonly route: string; readonly text: string | undefined; readonly key: string } | undefined;

/** An argument that is no integer or text counts as empty text. */
function partitionFor(route: string, text: string | undefined): string {
  if (last?.route === route && last.text === text) return last.key;
  const { count, route: named } = withoutPartitionCount(route);
  const { table } = partsOfRoute(named)!;
  let hash = 0;
  for (const value of valuesOfRoute(named, text)) hash = hashOfPartitionValue(cellOfText(value) ?? "", hash);
  last = {
    route,
    text,
    key: partitionKey({ table, count, number: partitionOfHash(hash, count), isCopy: false }),
  };
  return last.key;
}

function textOf(value: unknown): string {
  const plain = typeof value === "object" ? (value as { $bigint?: unknown } | null)?.$bigint : value;
  return typeof plain === "string" || typeof plain === "number" ? String(plain) : "";
}

/**
 * The key of one of Khonsu's own tables of a route. It is in the shard of a partition, and with the delimiter
 * "/" in that of any other route.
 */
export function tableOfRoute(route: string, name: string): string {
  const partition = partitionNameOf(route);
  return partition === undefined
    ? `${route}/${name}`
    : partitionKey({ ...partition, table: `${partition.table}/${name}` });
}

/** The inverse of `tableOfRoute`. Undefined for the key of any other table. */
export function routeOfTable(key: string, name: string): string | undefined {
  const partition = partitionNameOf(key);
  const own = partition?.table ?? key;
  if (!own.endsWith(name) || own.at(-name.length - 1) !== "/") return undefined;
  const table = own.slice(0, -name.length - 1);
  return partition === undefined ? table : partitionKey({ ...partition, table });
}

/** A route as an operator sees it. */
export function describeRoute(route: string): string {
  const partition = partitionNameOf(route);
  return partition === undefined
    ? route
    : `${partition.table}, partition ${partition.number} of ${partition.count}`;
}

function parsed(text: string): Record<string, unknown> | null {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
