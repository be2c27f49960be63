import { RowBuffer } from "../engine/row-buffer.ts";
import { Table } from "../engine/table.ts";
import { differenceAfter } from "../engine/table-difference.ts";
import { batchOfFound } from "../engine/table-reader.ts";
import { batchesOfContents, batchOfContents, definitionOf, type Value } from "../engine/value.ts";
import { keyNameAfter } from "../row-codec/composite-key.ts";
import type { Row } from "../row-codec/row-codec.ts";
import type { SomeRowType } from "../row-codec/row-type.ts";
import {
  definingValue,
  noteDefinitionRead,
  noteDependency,
  noteRefusal,
  readCommitted,
  readContents,
  timestampOf,
} from "../transaction/reads.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { startOf, stepsOf } from "../transaction/writes.ts";
import { differenceSince, type TableVersion } from "../values/table-difference.ts";
import { type BatchAccess, writeRows } from "./batch-table.ts";
import { changeDefinition } from "./definition-writes.ts";
import { rowPolicy } from "./keyed-table.ts";
import { OpenTable, workingKeyOf } from "./open-table.ts";
import type { TableSource } from "./table-access.ts";
import { rowTypeOf, type TableMetadata } from "./table-metadata.ts";

export const EMBEDDED_TABLES: TableSource<TransactionState> = {
  open: OpenTable.of,
  declared(state, name) {
    const value = state.host.hasDefinitions ? definingValue(state, name) : undefined;
    return value instanceof Table && value.definition !== undefined ? value : undefined;
  },
  define: changeDefinition,
  batches(state, scope, name) {
    const contents = readContents(state, scope, name);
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
  const open = (keyColumn: string) => {
    state.checkUsable(scope);
    return OpenTable.of(state, name, keyColumn, readMetadata(state, name)!.schema);
  };
  return {
    defaultKey: state.policy.keyColumn,
    isLocal: true,
    isWritten: () => state.entry(name) !== undefined,
    keepsInferredKeys: () => true,
    metadata: () => readMetadata(state, name),
    noteHeadRead: () => {
      if (state.status === "open") noteDependency(state, name);
    },
    find: (keyColumn, keys, isLookup) => {
      const reader = open(keyColumn);
      return batchOfFound(
        reader,
        keys.map((key) => reader.find(key, isLookup)).filter((found) => found !== undefined),
      );
    },
    select: (keyColumn, query, isLookup) => {
      const reader = open(keyColumn);
      return batchOfFound(reader, reader.select(reader.table.indexNumber(query.index), query, isLookup));
    },
    readAll: (isLookup) => {
      const contents = readContents(state, scope, name, isLookup);
      return contents && batchOfContents(contents);
    },
    verify: () => void readContents(state, scope, name, true),
    changesSince: (since) => changesSince(state, scope, name, since),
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
): TableVersion | undefined {
  state.checkUsable(scope);
  if (state.entry(name) !== undefined) {
    const own = readContents(state, scope, name);
    return own && { version: undefined, schema: own.schema, difference: undefined };
  }
  const committed = readCommitted(state, name);
  const value = committed?.value;
  if (value === undefined) return undefined;
  const version = timestampOf(state, committed)!;
  if (!(value instanceof Table))
    return {
      version,
      schema: value.schema,
      difference: differenceSince(state.host, name, value, version, since),
    };
  const isSameTable = since !== undefined && since >= committed!.timestamp && since < version;
  return {
    version,
    schema: value.schema,
    difference: differenceAfter(value, isSameTable ? since : undefined, state.snapshot),
  };
}
