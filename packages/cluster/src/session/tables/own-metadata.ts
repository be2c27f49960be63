/** The columns and the definition that a table has for a transaction on a cluster, after its own writes. */
import type { MaybePromise } from "@khonsu/core";
import { andThen } from "@khonsu/core/internal";
import { emptyBatchOf, keyNameAfter, type TableMetadata } from "@khonsu/core/tables";
import { ClientRows } from "../../values/client-rows.ts";
import type { StoredValue } from "../../values/stored-value.ts";
import {
  applyTableChange,
  definitionOf,
  metadataOf,
  replaceRows,
  withDefinition,
} from "../../values/table-writes.ts";
import {
  type Intent,
  type MergeStep,
  onlyRowsOf,
  replacesValue,
  stepsOf,
  type WriteIntent,
} from "../write-intent.ts";
import type { TableReads } from "./table-reads.ts";

/** The part of a transaction's state that is used here. */
interface OwnWrites {
  readonly writes: { get(key: string): WriteIntent | undefined };
  readonly tables: TableReads;
}

const emptyTables = new WeakMap<TableMetadata, StoredValue>();

/** A table without rows. It is the same object for the same metadata. */
export function emptyTableOf(metadata: TableMetadata, key: string): StoredValue {
  let table = emptyTables.get(metadata);
  if (table === undefined) {
    const rows = emptyBatchOf(metadata.schema);
    table = metadata.definition === undefined ? rows : withDefinition(rows, metadata.definition, key);
    emptyTables.set(metadata, table);
  }
  return table;
}

/** The columns and the definition that the key has for the transaction. */
export function ownMetadata(state: OwnWrites, key: string): MaybePromise<TableMetadata | undefined> {
  const written = state.writes.get(key);
  const isReplaced = replacesValue(written?.intent) && written!.ownsDefinition === true;
  const committed = isReplaced ? undefined : state.tables.metadata(key);
  return andThen(committed, (metadata) => metadataAfter(written?.intent, metadata, key, state));
}

/** Like `knownOwnMetadata`. Null if it depends on a committed table that has not been read. */
export function certainOwnMetadata(state: OwnWrites, key: string): TableMetadata | undefined | null {
  const isCertain = state.tables.isKnown(key) || replacesValue(state.writes.get(key)?.intent);
  return isCertain ? knownOwnMetadata(state, key) : null;
}

/** Like `ownMetadata`, as far as earlier reads have shown it. */
function knownOwnMetadata(state: OwnWrites, key: string): TableMetadata | undefined {
  return metadataAfter(state.writes.get(key)?.intent, state.tables.known(key), key, state);
}

/** Like `knownOwnMetadata`, but also with what `TableReads.peek` has shown. */
export function seenOwnMetadata(state: OwnWrites, key: string): TableMetadata | undefined {
  return metadataAfter(state.writes.get(key)?.intent, state.tables.seen(key), key, state);
}

function metadataAfter(
  intent: Intent | undefined,
  committed: TableMetadata | undefined,
  key: string,
  state: OwnWrites,
): TableMetadata | undefined {
  if (intent?.kind === "delete") return undefined;
  if (intent?.kind === "put") {
    const keepsDefinition =
      state.writes.get(key)!.ownsDefinition !== true && committed?.definition !== undefined;
    if (keepsDefinition) return committed;
    return metadataAfterRows(metadataOf(intent.value)!, intent.rows?.onlyRows);
  }
  const rows = onlyRowsOf(intent);
  return rows !== undefined && committed !== undefined
    ? metadataAfterRows(committed, rows)
    : stepsOf(intent).reduce((metadata, step) => metadataAfterStep(metadata, step, key), committed);
}

function metadataAfterRows(
  metadata: TableMetadata,
  rows: Pick<ClientRows, "keyColumn"> | undefined,
): TableMetadata {
  if (rows === undefined || metadata.definition !== undefined || metadata.keyColumn === rows.keyColumn)
    return metadata;
  return { ...metadata, keyColumn: keyNameAfter(metadata.keyColumn, rows.keyColumn) };
}

/** Each operation on a row needs the metadata, and row types are bound to its schema. */
const metadataOfStep = new WeakMap<
  MergeStep,
  readonly [TableMetadata | undefined, TableMetadata | undefined]
>();

function metadataAfterStep(
  before: TableMetadata | undefined,
  step: MergeStep,
  key: string,
): TableMetadata | undefined {
  if (before !== undefined && !("change" in step)) return before;
  const known = metadataOfStep.get(step);
  if (step instanceof ClientRows) {
    // Deletions create no table, so the columns of their row type do not count.
    const schema = step.newTableSchema ?? (step.rows.findLast(({ cells }) => cells) && step.schema);
    if (known?.[1]?.schema === schema && known?.[1]?.keyColumn === step.keyColumn) return known[1];
    const metadata = schema && { schema, definition: undefined, keyColumn: step.keyColumn };
    metadataOfStep.set(step, [before, metadata]);
    return metadata;
  }
  if (known !== undefined && known[0] === before) return known[1];
  const after =
    "change" in step
      ? metadataOf(applyTableChange(before && emptyTableOf(before, key), step.change, key))
      : { schema: step.rows.schema, definition: undefined, keyColumn: step.keyColumn };
  metadataOfStep.set(step, [before, after]);
  return after;
}

/**
 * Rows that the transaction writes as a whole table, under the definition that the key is known to have for
 * it.
 */
export function ownValue(state: OwnWrites, key: string, rows: StoredValue): StoredValue {
  const metadata = knownOwnMetadata(state, key);
  if (metadata?.definition === undefined || definitionOf(rows) !== undefined) return rows;
  if (ownValues.get(rows)?.metadata !== metadata) {
    const value = state.tables.checking(key, () => replaceRows(emptyTableOf(metadata, key), rows, key));
    ownValues.set(rows, { metadata, value });
  }
  return ownValues.get(rows)!.value;
}

/** Each read of a row needs the value, which is indexed once. */
const ownValues = new WeakMap<
  StoredValue,
  { readonly metadata: TableMetadata; readonly value: StoredValue }
>();

/** The transaction's write, in which a whole value has the definition that the key is known to have. */
export function ownIntent(state: OwnWrites, key: string): Intent | undefined {
  const intent = state.writes.get(key)?.intent;
  return intent?.kind === "put" ? { ...intent, value: ownValue(state, key, intent.value) } : intent;
}
