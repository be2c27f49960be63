/** How the rows of a table are divided among its partitions, as plain data. It is part of the definition. */

import { DataType, type Schema } from "apache-arrow";
import { holdsText } from "../arrow/text-types.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";

/** The options that partition a table. */
export interface PartitionOptions<N extends string = string> {
  /**
   * Columns of the primary key, with integers or text. Rows with equal values in them are stored in one
   * shard, also if they belong to different tables. An empty array copies the whole table to every partition.
   */
  readonly partitionBy?: readonly N[] | undefined;
  /** The number of partitions: a power of two up to 256. Default for a new table: 16. */
  readonly partitions?: number | undefined;
}

/** The partitioning in a table's definition. */
export interface Partitioning {
  /** Empty for a copied table. */
  readonly by: readonly string[];
  readonly count: number;
}

/** The partitioning that a row type asks for. Without a count, any count that the table has will do. */
export interface WantedPartitioning {
  readonly by: readonly string[];
  readonly count: number | undefined;
}

/** @internal */
export const PARTITIONS_DEFAULT = 16;
const PARTITIONS_MAX = 256;

export function isPartitionCount(count: unknown): count is number {
  if (typeof count !== "number" || !Number.isInteger(count)) return false;
  return count >= 1 && count <= PARTITIONS_MAX && (count & (count - 1)) === 0;
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` @internal */
export function checkPartitionOptions(by: unknown, count: unknown): void {
  const isNames = Array.isArray(by) && by.every((name) => typeof name === "string");
  if (by !== undefined && (!isNames || new Set(by).size < by.length))
    throw invalid("partitionBy must be an array of distinct columns");
  if (count !== undefined && !isPartitionCount(count))
    throw invalid(
      `the number of partitions must be a power of two up to ${PARTITIONS_MAX}, not ${String(count)}`,
    );
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` */
export function partitioningOfOptions(options: PartitionOptions): WantedPartitioning | undefined {
  const { partitionBy: by, partitions: count } = options;
  checkPartitionOptions(by, count);
  if (by === undefined && count !== undefined) throw invalid("partitions needs partitionBy");
  return by && { by: [...by], count };
}

/** @internal */
export function withCount({ by, count = PARTITIONS_DEFAULT }: WantedPartitioning): Partitioning {
  return { by, count };
}

/** @internal */
export function isSamePartitioning(a: Partitioning | undefined, b: Partitioning | undefined): boolean {
  if (a === b || a === undefined || b === undefined) return a === b;
  return a.count === b.count && a.by.length === b.by.length && a.by.every((name, i) => name === b.by[i]);
}

/** For messages, after "it is". @internal */
export function describePartitioning(partitioning: WantedPartitioning | undefined): string {
  if (partitioning === undefined) return "not partitioned";
  const { by, count } = partitioning;
  if (by.length === 0) return `copied to ${count === undefined ? "every partition" : `${count} partitions`}`;
  return `partitioned by (${by.join(", ")})${count === undefined ? "" : ` into ${count} partitions`}`;
}

interface Index {
  readonly name: string;
  readonly on: readonly string[];
  readonly unique: boolean;
}

/**
 * PT-5: a partition enforces its key and unique indexes alone, so each has to contain the partition columns.
 *
 * @throws KhonsuError `KHONSU_INVALID_OPTION`, `KHONSU_UNSUPPORTED_TYPE`
 * @internal
 */
export function checkPartitionColumns(
  { fields }: Schema,
  key: readonly string[],
  indexes: readonly Index[],
  by: readonly string[],
): void {
  for (const column of by) {
    const name = JSON.stringify(column);
    const field = fields.find((each) => each.name === column);
    if (field === undefined) throw invalid(`there is no column ${name}`);
    if (!key.includes(column))
      throw invalid(`the primary key (${key.join(", ")}) must contain the partition column ${name}`);
    const values = DataType.isDictionary(field.type) ? field.type.dictionary : field.type;
    if (!DataType.isInt(values) && !holdsText(field)) {
      const why = `the partition column ${name} must hold integers or text, not ${typeText(field.type)}`;
      throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", `Cannot partition the table: ${why}`);
    }
    const index = indexes.find(({ on, unique }) => unique && !on.includes(column));
    if (index === undefined) continue;
    throw invalid(
      `the unique index ${JSON.stringify(index.name)} must contain the partition column ${name}. To keep ` +
        `(${index.on.join(", ")}) unique in all partitions, store it as the key of a second table`,
    );
  }
}

function invalid(why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `Cannot partition the table: ${why}`);
}
