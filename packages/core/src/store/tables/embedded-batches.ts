/** What `BatchTable` needs from an embedded transaction beyond its `TableStore`. */
import type { RecordBatch } from "apache-arrow";
import { appendedDifference, writtenDifference, writtenKeys } from "../../access/own-difference.ts";
import { differenceSince, type TableVersion } from "../../engine/seen-versions.ts";
import { Table } from "../../engine/table.ts";
import { differenceAfter, positionsOfRows, type TableDifference } from "../../engine/table-difference.ts";
import { cellsOf } from "../../engine/table-reader.ts";
import {
  batchesOfContents,
  batchOfContents,
  contentsOf,
  NEWEST,
  tableBy,
  type Value,
} from "../../engine/value.ts";
import type { BatchAccess, FindRows, WholeTable } from "../../row-api/batch-access.ts";
import { continueHistory } from "../../table/change-history.ts";
import type { MergeOperation } from "../../transaction/merge-operation.ts";
import { noteDependency, readCommitted, readContents, timestampOf } from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { startOf, stepsOf } from "../../transaction/writes.ts";
import { ownLayout, readRows } from "./embedded-partitions.ts";

import { readMetadata } from "./embedded-tables.ts";

export function embeddedBatches(state: TransactionState, scope: number, name: string): BatchAccess {
  return {
    isWritten: () =>
      [name, ...(ownLayout(state, name)?.keys ?? [])].some((key) => state.entry(key) !== undefined),
    metadata: () => readMetadata(state, name),
    schema: () => readMetadata(state, name)!.schema,
    noteMetadataRead: () => {
      if (state.status === "open") noteDependency(state, name);
    },
    readValue: (isLookup) => {
      const contents = readRows(state, scope, name, isLookup);
      return contents && wholeTable(batchOfContents(contents), name);
    },
    verify: () => void readRows(state, scope, name, true),
    changesSince: (since, find) => changesSince(state, scope, name, since, find),
    read: (start) => {
      state.checkUsable(scope);
      return start();
    },
    write: (apply) => {
      state.checkWritable(scope);
      apply();
    },
    modify: (start) => {
      state.checkWritable(scope);
      return start();
    },
  };
}

function wholeTable(batch: RecordBatch, name: string): WholeTable {
  return {
    schema: batch.schema,
    find: (keyColumn, keys) => {
      const table = tableBy(batch, keyColumn, name, NEWEST);
      const found = keys.map((key) => table.rowAt(key, NEWEST)).filter((row) => row !== undefined);
      return table.rows.batchOfRows(
        found.map((row) => cellsOf(table, row)),
        table.rows.ordered,
      );
    },
  };
}

function changesSince(
  state: TransactionState,
  scope: number,
  name: string,
  since: number | undefined,
  find: FindRows,
): TableVersion | undefined {
  state.checkUsable(scope);
  // Positions are those within one key, so a caller has to ask for each partition.
  if (ownLayout(state, name) !== undefined) return undefined;
  const entry = state.entry(name);
  const steps = startOf(entry) === undefined ? stepsOf(entry) : undefined;
  if (entry !== undefined && steps === undefined) return undefined;
  const read = readCommitted(state, name, entry !== undefined);
  const value = read?.value;
  if (value === undefined) return undefined;
  const { snapshot } = state;
  const own = steps && ownDifference(steps, value, snapshot, find);
  if (steps !== undefined && own === undefined) return undefined;
  const version = timestampOf(state, read)!;
  const isSameTable = since !== undefined && since >= read!.timestamp && since < version;
  const difference =
    value instanceof Table
      ? differenceAfter(value, isSameTable ? since : undefined, snapshot)
      : differenceSince(state.host, name, value, version, since);
  // This counts as the read, and reports what the transaction's rows violate.
  const written = entry && readContents(state, scope, name);
  // The rows may have been appended before the history began, and the commit will install this result.
  if (written !== undefined && !(value instanceof Table))
    continueHistory(value, written, written.numRows, { changed: [] });
  const committed = async () => {
    state.checkUsable(scope);
    const isCurrent = timestampOf(state, readCommitted(state, name, true)) === version;
    return isCurrent ? batchesOfContents(contentsOf(value, state.snapshot)) : undefined;
  };
  return { version, schema: value.schema, difference, own, committed };
}

function ownDifference(
  steps: MergeOperation,
  value: Value,
  snapshot: number,
  find: FindRows,
): TableDifference | undefined {
  if (!(value instanceof Table))
    return appendedDifference(steps, { keyColumn: undefined, schema: value.schema });
  const keys = steps.onlyRows?.table === value ? writtenKeys(steps, value) : undefined;
  if (keys === undefined) return undefined;
  const rowIds = keys.map((key) => value.rowIdAt(key, snapshot));
  const positions = positionsOfRows(value.rowsAt(snapshot), rowIds);
  // The rows of this store are found at once.
  return writtenDifference(keys, positions, value, (some) => find(value.keyColumn, some)) as TableDifference;
}
