/** The partitioned tables of an embedded transaction, which finds each layout in the table's marker. */
import { Table } from "../../engine/table.ts";
import { batchesOfContents, type Contents, definitionOf } from "../../engine/value.ts";
import { keysToRead } from "../../partitions/partition-keys.ts";
import { joinPartitions } from "../../partitions/partitioned-values.ts";
import type { TransactionRules } from "../../rules/transaction-rules.ts";
import { layoutOf, missingPartition, type PartitionLayout } from "../../table/partition-layout.ts";
import { definingValue, readContents } from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";

/** Its methods return no promises. */
export function rulesOf(state: TransactionState): TransactionRules {
  state.rules ??= state.host.newRules(state);
  return state.rules as TransactionRules;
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
  if (layout !== undefined && state.active.isReadCommitted && !state.isReadOnly)
    rulesOf(state).store.guards.guardRules(name);
  return layout;
}

/** All copies are equally near. */
export function keyOfPartition({ keys }: PartitionLayout, number = 0): string {
  return keys[number]!;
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
  const parts = keysToRead({ partition: keyOfPartition }, layout, undefined).map((key) => {
    const part = readContents(state, scope, key, isLookup);
    if (part === undefined) throw missingPartition(layout, key);
    return part;
  });
  return parts.length === 1 ? parts[0]! : joinPartitions(parts.flatMap(batchesOfContents));
}
