/** How `KeyedTable` opens the tables of a kind of store, and reaches their rules. */
import type { RecordBatch, Schema } from "apache-arrow";
import type { TableRules } from "../row-codec/rules.ts";
import type { Define } from "../table/table-change.ts";
import type { RuleKeeper } from "./rule-keeper.ts";
import type { TableAccess, UsableState } from "./table-access.ts";
import type { TableMetadata } from "./table-metadata.ts";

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
  /** @param rules those of the row type */
  define(state: S, name: string, change: Define, rules: TableRules | undefined): void;
  rules(state: S): RuleKeeper;
  /** All rows; undefined if the key is absent. */
  batches(state: S, scope: number, name: string): readonly RecordBatch[] | undefined;
}
