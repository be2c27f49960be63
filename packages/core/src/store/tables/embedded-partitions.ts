/** The partitioned tables of an embedded transaction, which finds each layout in the table's marker. */
import { Table } from "../../engine/table.ts";
import { batchesOfContents, type Contents, definitionOf } from "../../engine/value.ts";
import { joinPartitions } from "../../partitions/partitioned-values.ts";
import { type PartitionOpener, SpreadTable } from "../../partitions/spread-table.ts";
import type { RuleKeeper } from "../../row-api/rule-keeper.ts";
import type { PlainValue } from "../../table/chunked-value.ts";
import { layoutOf, missingPartition, type PartitionLayout } from "../../table/partition-layout.ts";
import { definingValue, noteRefusal, readContents } from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { OpenTable } from "./open-table.ts";

/** Its methods return no promises. */
export function rulesOf(state: TransactionState): RuleKeeper {
  state.rules ??= state.host.newRules(state);
  return state.rules as RuleKeeper;
}

/** The layout that a table has for the transaction. That is no read of the marker (PT-3). */
export function ownLayout(state: TransactionState, name: string): PartitionLayout | undefined {
  const visible = state.visible(name)?.value;
  let layout = visible instanceof Table ? visible.partitions : undefined;
  const kind = state.hasWholeWrites ? state.entry(name)?.operation.kind : undefined;
  // Only a put makes a marker. Finding the definition after other steps may fail.
  if (kind === "put" || (kind !== undefined && layout !== undefined))
    layout = layoutOf(name, definitionOf(definingValue(state, name)));
  // The commit could not tell which layout the writes were made for.
  if (layout !== undefined && state.active.isReadCommitted && !state.isReadOnly) rulesOf(state).guard(name);
  return layout;
}

/** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if the partition is absent */
export function openPartition(
  state: TransactionState,
  layout: PartitionLayout,
  key: string,
  { keyColumn, schema }: Pick<Table, "keyColumn" | "schema">,
): OpenTable {
  const open = OpenTable.of(state, key, keyColumn, schema);
  if (!open.exists) throw open.noteRefusal(missingPartition(layout, key));
  return open;
}

/** @param beforeOpening is told each partition that the operation uses */
export function spreadTable(
  state: TransactionState,
  layout: PartitionLayout,
  keyColumn?: string,
  beforeOpening?: (key: string) => void,
): SpreadTable {
  const opener: PartitionOpener = {
    heap: undefined,
    keyOf: (number) => layout.keys[number ?? 0]!,
    open(key, table) {
      beforeOpening?.(key);
      return openPartition(state, layout, key, table);
    },
    together: (keys, step) => keys.map(step),
    noteRefusal: (error) => noteRefusal(state, layout.table, error),
  };
  return new SpreadTable(layout, definingValue(state, layout.table) as Table, opener, keyColumn);
}

/** Like `readContents`, but the rows of a partitioned table come from its partitions. */
export function readRows(
  state: TransactionState,
  scope: number,
  name: string,
  isLookup = false,
): Contents | undefined {
  const contents = readContents(state, scope, name, isLookup);
  return contents && withPartitionRows(state, scope, name, contents, isLookup);
}

/** @param contents those of the key itself */
export function withPartitionRows(
  state: TransactionState,
  scope: number,
  name: string,
  contents: Contents,
  isLookup = false,
): Contents {
  const layout = state.host.hasDefinitions && contents.numRows === 0 ? ownLayout(state, name) : undefined;
  if (layout === undefined) return contents;
  const parts = (layout.isCopied ? layout.keys.slice(0, 1) : layout.keys).map((key) => {
    const part = readContents(state, scope, key, isLookup);
    if (part === undefined) throw missingPartition(layout, key);
    return part;
  });
  return parts.length === 1 ? parts[0]! : (joinPartitions(parts.flatMap(batchesOfContents)) as PlainValue);
}
