/** What tools select and get when they list the tables of a store, or scan its stored keys. */
import type { RecordBatch, Schema } from "apache-arrow";
import type { TableDefinition } from "../table/definition.ts";
import type { PartitionLayout } from "../table/partition-layout.ts";
import type { ScanOptions } from "../transaction/transaction-context.ts";

/** @internal */
export interface TableSummary {
  readonly key: string;
  readonly rows: number;
  /** The approximate memory size of the rows. */
  readonly bytes: number;
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
  /** Only for a partitioned table. The rows and bytes of a copied table are those of one copy. */
  readonly partitions?: readonly PartitionSummary[];
  /** Only for a committed partition in a cluster. */
  readonly shard?: number | undefined;
}

/** @internal */
export interface PartitionSummary extends Pick<TableSummary, "bytes" | "key" | "rows" | "schema" | "shard"> {
  readonly number: number;
}

/** @internal */
export interface ListOptions {
  readonly prefix?: string | undefined;
  /** An alternative to `prefix` that selects only this key. */
  readonly key?: string | undefined;
  /** Smaller values are listed only if they are declared. Default: 0. */
  readonly bytesMin?: number | undefined;
  /** A cluster calls it for each shard of the selection, and does not contact those that it rejects. */
  readonly isListed?: ((shard: number) => boolean) | undefined;
}

/** @internal */
export function selectionOf({ key, prefix }: ListOptions): ScanOptions {
  if (key !== undefined) return { from: key, to: `${key}\u0000` };
  return prefix === undefined ? {} : { prefix };
}

/** A key with its own rows. A marker has none, and is the only kind of key with a layout. @internal */
export type StoredKey = readonly [key: string, rows: RecordBatch, layout: PartitionLayout | undefined];
