/** How `KeyedTable` opens the tables of a kind of store, and reaches their rules. */
import type { RecordBatch, Schema } from "apache-arrow";
import type { TableAccess, UsableState } from "../access/table-access.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import type { PartitionLayout } from "../table/partition-layout.ts";
import type { Define, Wanted } from "../table/table-change.ts";
import type { RuleKeeper } from "./rule-keeper.ts";

/**
 * The tables of a kind of store. The functions take the transaction, so that it needs no further object.
 *
 * @internal
 */
export interface TableSource<S extends UsableState = UsableState> {
  /** @param schema the columns of the table if the key is absent */
  open(state: S, name: string, keyColumn: string, schema: Schema): TableAccess;
  /** Undefined unless the table is declared. */
  declared(state: S, name: string): TableMetadata | undefined;
  /** @param wanted by the row type */
  define(state: S, name: string, change: Define, wanted: Wanted | undefined): void;
  /** Undefined unless the table is partitioned. A client may go by the row type until it knows better. */
  layout(state: S, name: string, type: SomeRowType): PartitionLayout | undefined;
  /**
   * The key of a partition that an operation goes to. `open` and `declared` take it in place of the table.
   *
   * @param number undefined for the copy that is nearest to the transaction's other partitions
   */
  partition(state: S, layout: PartitionLayout, number: number | undefined): string;
  /** A `SpreadTable`. @param keyColumn default: the key of the table */
  spread(state: S, layout: PartitionLayout, keyColumn?: string): TableAccess;
  rules(state: S): RuleKeeper;
  /** All rows; undefined if the key is absent. */
  batches(state: S, scope: number, name: string): readonly RecordBatch[] | undefined;
}
