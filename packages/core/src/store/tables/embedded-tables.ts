import { appendedDifference, writtenDifference, writtenKeys } from "../../access/own-difference.ts";
import type { TableAccess } from "../../access/table-access.ts";
import { rowTypeOf, type TableMetadata } from "../../access/table-metadata.ts";
import { RowBuffer } from "../../engine/row-buffer.ts";
import { Table } from "../../engine/table.ts";
import { differenceAfter, positionsOfRows, type TableDifference } from "../../engine/table-difference.ts";
import { batchOfFound } from "../../engine/table-reader.ts";
import {
  batchesOfContents,
  batchOfContents,
  contentsOf,
  definitionOf,
  type Value,
} from "../../engine/value.ts";
import { type BatchAccess, writeRows } from "../../row-api/batch-table.ts";
import { rowPolicy } from "../../row-api/keyed-table.ts";
import type { TableSource } from "../../row-api/table-source.ts";
import { keyNameAfter } from "../../row-codec/composite-key.ts";
import type { Row } from "../../row-codec/row-codec.ts";
import type { SomeRowType } from "../../row-codec/row-type.ts";
import { continueHistory } from "../../table/change-history.ts";
import { missingPartition } from "../../table/partition-layout.ts";
import type { MergeOperation } from "../../transaction/merge-operation.ts";
import {
  definingValue,
  noteDefinitionRead,
  noteDependency,
  noteRefusal,
  readCommitted,
  readContents,
  timestampOf,
} from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { startOf, stepsOf } from "../../transaction/writes.ts";
import { differenceSince, type TableVersion } from "../../values/table-difference.ts";
import { changeDefinition } from "./definition-writes.ts";
import { ownLayout, readRows, rulesOf, spreadTable } from "./embedded-partitions.ts";
import { OpenTable, workingKeyOf } from "./open-table.ts";

export const EMBEDDED_TABLES: TableSource<TransactionState> = {
  open: OpenTable.of,
  declared(state, name) {
    const value = state.host.hasDefinitions ? definingValue(state, name) : undefined;
    return value instanceof Table && value.definition !== undefined ? value : undefined;
  },
  define(state, name, change, wanted) {
    if (wanted === undefined) changeDefinition(state, name, change);
    else rulesOf(state).define(name, change, wanted);
  },
  layout: ownLayout,
  partition(state, layout, number = 0) {
    const key = layout.keys[number]!;
    if (state.visible(key)?.value === undefined && state.entry(key) === undefined)
      throw missingPartition(layout, key);
    return key;
  },
  spread: spreadTable,
  rules: rulesOf,
  batches(state, scope, name) {
    const contents = readRows(state, scope, name);
    return contents && batchesOfContents(contents);
  },
};

/** The columns and the key that a value has for the transaction. It reads rows only if they decide these. */
export function readMetadata(state: TransactionState, name: string): TableMetadata | undefined {
  let value: Value | undefined = definingValue(state, name);
  noteDefinitionRead(state, name);
  const entry = state.entry(name);
  const steps = stepsOf(entry);
  const definition = definitionOf(value);
  const committed = () => readCommitted(state, name, true)?.value;
  // Added rows can create a value, or give it a working key.
  if (
    definition === undefined &&
    steps !== undefined &&
    entry!.operation.kind !== "rows" &&
    !steps.onlyRows
  ) {
    entry!.isReadBack = true;
    // The last buffer still grows, so each call would apply all its rows again. It can change only the key.
    const buffer = steps.step instanceof RowBuffer ? steps.step : undefined;
    const below = buffer === undefined ? steps : steps.previous!;
    value = below.resultOver(startOf(entry) ?? committed(), state.snapshot);
    const former = value instanceof Table ? value.keyColumn : undefined;
    const keyColumn = buffer === undefined ? former : keyNameAfter(former, buffer.keyColumn);
    const schema = (value ?? buffer)?.schema;
    return schema && { schema, definition, keyColumn };
  }
  if (value === undefined && entry?.operation.kind !== "delete") committed();
  const schema = value?.schema ?? steps?.onlyRows?.schema;
  return schema && { schema, definition, keyColumn: workingKeyOf(state, name) };
}

/** @throws KhonsuError as `rowTypeOf` */
export function storedRowType(state: TransactionState, name: string): SomeRowType<Row> {
  try {
    return rowTypeOf(name, readMetadata(state, name), state.policy.keyColumn);
  } catch (error) {
    throw noteRefusal(state, name, error);
  }
}

export function embeddedBatches(state: TransactionState, scope: number, name: string): BatchAccess {
  const open = (keyColumn: string): TableAccess => {
    state.checkUsable(scope);
    const layout = ownLayout(state, name);
    if (layout !== undefined) return spreadTable(state, layout, keyColumn);
    return OpenTable.of(state, name, keyColumn, readMetadata(state, name)!.schema);
  };
  const find: BatchAccess["find"] = (keyColumn, keys, isLookup) => {
    const reader = open(keyColumn);
    return batchOfFound(
      reader,
      keys.map((key) => reader.find(key, isLookup)).filter((found) => found !== undefined),
    );
  };
  return {
    defaultKey: state.policy.keyColumn,
    isLocal: true,
    isWritten: () =>
      [name, ...(ownLayout(state, name)?.keys ?? [])].some((key) => state.entry(key) !== undefined),
    layout: () => (state.host.hasDefinitions ? ownLayout(state, name) : undefined),
    partition: (layout, number = 0) => layout.keys[number]!,
    keepsInferredKeys: () => true,
    metadata: () => readMetadata(state, name),
    noteHeadRead: () => {
      if (state.status === "open") noteDependency(state, name);
    },
    find,
    select: (keyColumn, query, isLookup, within) => {
      const reader = open(keyColumn);
      return batchOfFound(
        reader,
        reader.select(reader.table.indexNumber(query.index), query, isLookup, within),
      );
    },
    readAll: (isLookup) => {
      const contents = readRows(state, scope, name, isLookup);
      return contents && batchOfContents(contents);
    },
    verify: () => void readRows(state, scope, name, true),
    changesSince: (since) => changesSince(state, scope, name, since, find),
    write: (keyColumn, schema, changes) => {
      state.checkWritable(scope);
      const writer = OpenTable.of(state, name, keyColumn, schema);
      writeRows(writer, changes, rowPolicy(state.policy, undefined), state.writes);
    },
  };
}

function changesSince(
  state: TransactionState,
  scope: number,
  name: string,
  since: number | undefined,
  find: BatchAccess["find"],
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
  find: BatchAccess["find"],
): TableDifference | undefined {
  if (!(value instanceof Table))
    return appendedDifference(steps, { keyColumn: undefined, schema: value.schema });
  const keys = steps.onlyRows?.table === value ? writtenKeys(steps, value) : undefined;
  if (keys === undefined) return undefined;
  const rowIds = keys.map((key) => value.rowIdAt(key, snapshot));
  const positions = positionsOfRows(value.rowsAt(snapshot), rowIds);
  // The rows of this store are found at once.
  return writtenDifference(keys, positions, value, (some) =>
    find(value.keyColumn, some, true),
  ) as TableDifference;
}
