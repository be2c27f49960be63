/** The keys of a table's partitions, and which of them a row or a range belongs to. */

import type { RecordBatch } from "apache-arrow";
import { gatherRows } from "../arrow/concat.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { type KeyValue, keyReader } from "../arrow/key-value.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { KhonsuError } from "../errors.ts";
import { isPartitionKey, partitionKeys } from "../partition-key.ts";
import { columnsOfKey, splitKey } from "../row-codec/composite-key.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import { isSamePartitioning, type Partitioning } from "../schema/partitioning.ts";
import { constraintViolated, PRIMARY_KEY, type TableDefinition } from "./definition.ts";
import type { IndexRange } from "./index-range.ts";
import { keyColumnIndex } from "./key-column.ts";
import { hashOfPartitionValue, partitionOfHash } from "./partition-hash.ts";

/** The numbers of the partitions that may have the wanted rows. Undefined: all of them. @internal */
export type PartitionFilter = (layout: PartitionLayout) => readonly number[] | undefined;

const layouts = new WeakMap<Partitioning, { last: PartitionLayout; byTable: Map<string, PartitionLayout> }>();

/**
 * The layout of a table. Undefined if it is not partitioned, or if the key is that of a partition.
 *
 * @internal
 */
export function layoutOf(key: string, definition: TableDefinition | undefined): PartitionLayout | undefined {
  const partitioning = definition?.partitioning;
  return partitioning === undefined || isPartitionKey(key)
    ? undefined
    : PartitionLayout.of(key, partitioning);
}

/** @internal */
export class PartitionLayout {
  readonly table: string;
  readonly partitioning: Partitioning;
  /** Whether each partition has all rows. */
  readonly isCopied: boolean;
  /** By the numbers of the partitions. */
  readonly keys: readonly string[];
  /** The last result of `routerOf`. Most tables are used with one row type. */
  router: object | undefined = undefined;

  static of(table: string, partitioning: Partitioning): PartitionLayout {
    const known = layouts.get(partitioning);
    let layout = known?.last.table === table ? known.last : known?.byTable.get(table);
    if (layout !== undefined) return layout;
    layout = new PartitionLayout(table, partitioning);
    layouts.set(partitioning, { last: layout, byTable: (known?.byTable ?? new Map()).set(table, layout) });
    return layout;
  }

  private constructor(table: string, partitioning: Partitioning) {
    const { by, count } = partitioning;
    const isCopy = by.length === 0;
    this.table = table;
    this.partitioning = partitioning;
    this.isCopied = isCopy;
    const keys = partitionKeys(table, count, isCopy);
    // V8 compares the names of properties by their addresses, and other strings by their characters.
    this.keys = Object.keys(Object.fromEntries(keys.map((key) => [key, true])));
  }

  /** Whether a table or partition with this definition has the layout. */
  fits(definition: Pick<TableDefinition, "partitioning"> | undefined): boolean {
    return isSamePartitioning(definition?.partitioning, this.partitioning);
  }

  /**
   * The partition of a row, or undefined if each partition may have it.
   *
   * @param columns the names of the values
   */
  numberOf(columns: readonly string[], values: readonly (KeyValue | null)[]): number | undefined {
    const { by, count } = this.partitioning;
    let hash = 0;
    for (let i = 0; i < by.length; i++) {
      const value = values[columns.indexOf(by[i]!)];
      if (value === undefined || value === null) return undefined;
      hash = hashOfPartitionValue(value, hash);
    }
    return this.isCopied ? undefined : partitionOfHash(hash, count);
  }

  /** As `numberOf`. The parts of a composite key are text, which hashes like the integers themselves. */
  numberOfKey(keyColumn: string, key: RowKey): number | undefined {
    const columns = columnsOfKey(keyColumn);
    if (typeof key === "object") return this.numberOf(columns, key.parts.map(String));
    return this.numberOf(columns, columns.length === 1 ? [key] : splitKey(key as string));
  }

  /** As `numberOf`, for all rows in a range of an index on these columns. */
  numberOfRange(columns: readonly string[], { low, high }: IndexRange): number | undefined {
    return this.numberOf(columns, commonPrefix(low.values, high.values));
  }

  /**
   * The rows of each partition that gets some, in their order.
   *
   * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`; `KHONSU_CONSTRAINT_VIOLATED` for a null
   */
  split(rows: RecordBatch): Map<number, RecordBatch> {
    if (rows.numRows === 0) return new Map();
    if (this.isCopied) return new Map(this.keys.map((_, number) => [number, rows]));
    const numberAt = this.numberReader(rows);
    const ranges = this.keys.map((): RowRange[] => []);
    for (let row = 0; row < rows.numRows; row++) pushRange(ranges[numberAt(row)]!, 0, row, 1);
    const model = { schema: declaredSchema(rows.schema), metadata: rows.metadata };
    const parts = new Map<number, RecordBatch>();
    for (const [number, some] of ranges.entries()) {
      if (some.length > 0)
        parts.set(number, some[0]!.length === rows.numRows ? rows : gatherRows(model, [rows], some, "used"));
    }
    return parts;
  }

  /** Returns the partition of each row of a batch. The table must not be copied. @throws as `split` */
  numberReader({ data, schema }: RecordBatch): (row: number) => number {
    const { by, count } = this.partitioning;
    const readers = by.map((name) =>
      keyReader(data.children[keyColumnIndex(schema, name, this.table) as number]!),
    );
    return (row) => {
      let hash = 0;
      for (let i = 0; i < readers.length; i++) {
        const value = readers[i]!(row);
        if (value === null) throw constraintViolated(this.table, PRIMARY_KEY, undefined);
        hash = hashOfPartitionValue(value, hash);
      }
      return partitionOfHash(hash, count);
    };
  }
}

export function commonPrefix<T>(a: readonly T[], b: readonly T[]): readonly T[] {
  const end = a.findIndex((value, i) => value !== b[i]);
  return end < 0 ? a : a.slice(0, end);
}

/** PT-9: the error for an operation that treats a partitioned table as one value. @internal */
export function notForPartitions(table: string, what: string): KhonsuError {
  const message = `Cannot use ${what} with ${JSON.stringify(table)}: the table is partitioned`;
  return new KhonsuError("KHONSU_INVALID_OPTION", message);
}

/** Only a restore that has not ended, or a rescue, leaves a table without one of its partitions. @internal */
export function missingPartition({ table, keys }: PartitionLayout, key: string): KhonsuError {
  const why = `its partition ${keys.indexOf(key)} of ${keys.length} is missing. Restore the table, or delete it`;
  return new KhonsuError("KHONSU_STORAGE_CORRUPT", `Cannot use ${JSON.stringify(table)}: ${why}`);
}
