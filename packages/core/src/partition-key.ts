/**
 * The reserved keys under which the partitions of a table are stored (PT-1). This module must not load Arrow,
 * because errors use it.
 */

/** All reserved keys begin with this, and so sort before ordinary names. @internal */
export const PARTITION_PREFIX = "\u0000khonsu\u0000";
/** The first key after those with that prefix. @internal */
export const PARTITIONS_END = "\u0000khonsu\u0001";

/** @internal */
export interface PartitionName {
  readonly table: string;
  readonly count: number;
  /** From 0 to `count - 1`. */
  readonly number: number;
  /** Whether it holds all rows of a copied table. */
  readonly isCopy: boolean;
}

/** @internal */
export function partitionKey({ table, count, number, isCopy }: PartitionName): string {
  return `${PARTITION_PREFIX}${table}\u0000${count}${isCopy ? "*" : "."}${number}`;
}

/** The keys of all partitions of a table, by their numbers. @internal */
export function partitionKeys(table: string, count: number, isCopy = false): string[] {
  return Array.from({ length: count }, (_, number) => partitionKey({ table, count, number, isCopy }));
}

/** @internal */
export function isPartitionKey(key: string): boolean {
  return key.charCodeAt(0) === 0 && partitionNameOf(key) !== undefined;
}

const NAMES_MAX = 16_384;
/** Each read and write of a partition asks for its name. */
const names = new Map<string, PartitionName>();
const SUFFIX = /^([1-9]\d{0,2})([.*])(0|[1-9]\d{0,2})$/;

/** Undefined for an ordinary key. @internal */
export function partitionNameOf(key: string): PartitionName | undefined {
  return key.charCodeAt(0) === 0 ? (names.get(key) ?? parse(key)) : undefined;
}

function parse(key: string): PartitionName | undefined {
  const end = key.lastIndexOf("\u0000");
  const [, count, kind, number] = SUFFIX.exec(key.slice(end + 1)) ?? [];
  if (
    !key.startsWith(PARTITION_PREFIX) ||
    end <= PARTITION_PREFIX.length ||
    !(Number(number) < Number(count))
  )
    return undefined;
  const table = key.slice(PARTITION_PREFIX.length, end);
  const name = { table, count: Number(count), number: Number(number), isCopy: kind === "*" };
  if (names.size === NAMES_MAX) names.clear();
  names.set(key, name);
  return name;
}

/** The table of a partition, or else the key itself. @internal */
export function tableOfKey(key: string): string {
  return partitionNameOf(key)?.table ?? key;
}

/**
 * A scan shows partitions only if its whole range has their prefix (PT-8). Its beginning cannot decide that,
 * because a later page may begin at an ordinary key with the prefix.
 *
 * @internal
 */
export function isHiddenFrom(
  { low, high }: { readonly low: string; readonly high: string | undefined },
  key: string,
): boolean {
  return isPartitionKey(key) && (low < PARTITION_PREFIX || high === undefined || high > PARTITIONS_END);
}

const QUOTED_KEY = /"\\u0000khonsu\\u0000((?:[^"\\]|\\.)+?)\\u0000\d+[.*]\d+"/g;

/** A message that names tables in place of their partitions, which programs do not know. */
export function withTableNames(message: string): string {
  return message.includes("\\u0000") ? message.replace(QUOTED_KEY, '"$1"') : message;
}
