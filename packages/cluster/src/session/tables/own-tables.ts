/** The writes of a transaction on a cluster that depend on the definition of their table, or change it. */
import type { MaybePromise } from "@khonsu/core";
import { andThen, MergeOperation, rowsOfBatch, type Table } from "@khonsu/core/internal";
import {
  applyTableChange,
  ClientRows,
  changesNullability,
  definitionOf,
  emptyBatchOf,
  emptyTable,
  headOf,
  keyNameAfter,
  replaceRows,
  type TableChange,
  type TableMetadata,
  withDefinition,
} from "@khonsu/core/tables";
import { type StoredValue, toBatch } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import { NULLABILITY_VERSION } from "../../shard/transaction.ts";
import type { ClusterState } from "../cluster-state.ts";
import {
  applyIntent,
  type Intent,
  type MergeStep,
  mergeOf,
  onlyRowsOf,
  replacesValue,
  rowStepOf,
  stepsOf,
} from "../write-intent.ts";

const emptyTables = new WeakMap<TableMetadata, StoredValue>();

/** A table without rows. It is the same object for the same head. */
function emptyTableOf(head: TableMetadata, key: string): StoredValue {
  let table = emptyTables.get(head);
  if (table === undefined) {
    const rows = emptyBatchOf(head.schema);
    table = head.definition === undefined ? rows : withDefinition(rows, head.definition, key);
    emptyTables.set(head, table);
  }
  return table;
}

/** The columns and the definition that the key has for the transaction. */
export function ownHead(state: ClusterState, key: string): MaybePromise<TableMetadata | undefined> {
  const written = state.writes.get(key);
  const isReplaced = replacesValue(written?.intent) && written!.ownsDefinition === true;
  const committed = isReplaced ? undefined : state.tables.head(key);
  return andThen(committed, (head) => headAfter(written?.intent, head, key, state));
}

/** Like `knownOwnHead`. Null if it depends on a committed table that has not been read. */
export function certainOwnHead(state: ClusterState, key: string): TableMetadata | undefined | null {
  const isCertain = state.tables.isKnown(key) || replacesValue(state.writes.get(key)?.intent);
  return isCertain ? knownOwnHead(state, key) : null;
}

/** Like `ownHead`, as far as earlier reads have shown it. */
function knownOwnHead(state: ClusterState, key: string): TableMetadata | undefined {
  return headAfter(state.writes.get(key)?.intent, state.tables.known(key), key, state);
}

/** Like `knownOwnHead`, but also with what `TableReads.peek` has shown. */
export function seenOwnHead(state: ClusterState, key: string): TableMetadata | undefined {
  return headAfter(state.writes.get(key)?.intent, state.tables.seen(key), key, state);
}

function headAfter(
  intent: Intent | undefined,
  committed: TableMetadata | undefined,
  key: string,
  state: ClusterState,
): TableMetadata | undefined {
  if (intent?.kind === "delete") return undefined;
  if (intent?.kind === "put") {
    const keepsDefinition =
      state.writes.get(key)!.ownsDefinition !== true && committed?.definition !== undefined;
    if (keepsDefinition) return committed;
    const head = headOf(intent.value)!;
    const rows = intent.rows?.onlyRows;
    if (rows === undefined || head.definition !== undefined) return head;
    return { ...head, keyColumn: keyNameAfter(head.keyColumn, rows.keyColumn) };
  }
  return onlyRowsOf(intent) !== undefined && committed !== undefined
    ? committed
    : stepsOf(intent).reduce((head, step) => headAfterStep(head, step, key), committed);
}

/** Each operation on a row needs the head, and row types are bound to its schema. */
const headsOfStep = new WeakMap<MergeStep, readonly [TableMetadata | undefined, TableMetadata | undefined]>();

function headAfterStep(
  before: TableMetadata | undefined,
  step: MergeStep,
  key: string,
): TableMetadata | undefined {
  if (before !== undefined && !("change" in step)) return before;
  const known = headsOfStep.get(step);
  if (known !== undefined && known[0] === before) return known[1];
  const after =
    "change" in step
      ? headOf(applyTableChange(before && emptyTableOf(before, key), step.change, key))
      : {
          schema: step instanceof ClientRows ? step.schema : step.rows.schema,
          definition: undefined,
          keyColumn: step.keyColumn,
        };
  headsOfStep.set(step, [before, after]);
  return after;
}

/**
 * Checks a change of the definition against the columns of the table, and returns the write to make.
 * Conditions that depend on the rows, such as duplicates, are checked by the commit.
 *
 * @throws ClusterError `KHONSU_STORAGE_FORMAT` while the cluster has nodes of earlier releases
 */
export async function prepareDefinition(
  state: ClusterState,
  key: string,
  change: TableChange,
): Promise<() => void> {
  await requireDefinitions(state, key);
  const head = await ownHead(state, key);
  const before = head && emptyTableOf(head, key);
  if (applyTableChange(before, change, key) === before) {
    if (state.writes.get(key)?.ownsDefinition !== true) state.reads.rows.addQuery(key, head!.keyColumn!, "");
    return () => {};
  }
  const sent = await supportedChange(state, key, head, change);
  return () => {
    const former = state.writes.get(key);
    const own = ownIntent(state, key);
    const intent: Intent = replacesValue(own)
      ? { kind: "put", value: applyTableChange(applyIntent(own, undefined), sent, key).verify(key) }
      : new MergeOperation(key, { change: sent }, mergeOf(own));
    // A change of the definition alone applies to whatever rows are committed by then (TB-13).
    const policy = former?.policy ?? { ...state.policy, onConflict: "replace" };
    state.setWrite(key, intent, policy, { ownsDefinition: true });
  };
}

/** Replicas of earlier releases ignore `isStrict`, so it may enter a log only once all nodes know it. */
async function supportedChange(
  state: ClusterState,
  key: string,
  head: TableMetadata | undefined,
  change: TableChange,
): Promise<TableChange> {
  if (change.kind !== "define" || change.isStrict !== true) return change;
  const isNeeded = changesNullability(head?.schema, change);
  if (await state.tables.hasVersion(key, NULLABILITY_VERSION, isNeeded)) return change;
  if (!isNeeded) return { ...change, isStrict: undefined };
  throw new ClusterError(
    "KHONSU_STORAGE_FORMAT",
    `Cannot make columns of ${JSON.stringify(key)} optional or required: first upgrade all nodes of the ` +
      "cluster, which have to be reachable once",
  );
}

/** @throws ClusterError `KHONSU_STORAGE_FORMAT` while the cluster has nodes of earlier releases */
export async function requireDefinitions(state: ClusterState, key: string): Promise<void> {
  if (await state.tables.keepsDefinitions(key)) return;
  const why = "all nodes of the cluster have to run a release with declared tables, and be reachable once";
  throw new ClusterError("KHONSU_STORAGE_FORMAT", `Cannot define the table ${JSON.stringify(key)}: ${why}`);
}

/**
 * Rows that the transaction writes as a whole table, under the definition that the key is known to have for
 * it.
 */
export function ownValue(state: ClusterState, key: string, rows: StoredValue): StoredValue {
  const head = knownOwnHead(state, key);
  if (head?.definition === undefined || definitionOf(rows) !== undefined) return rows;
  if (ownValues.get(rows)?.head !== head)
    ownValues.set(rows, { head, value: replaceRows(emptyTableOf(head, key), rows, key) });
  return ownValues.get(rows)!.value;
}

/** Each read of a row needs the value, which is indexed once. */
const ownValues = new WeakMap<StoredValue, { readonly head: TableMetadata; readonly value: StoredValue }>();

/** The transaction's write, in which a whole value has the definition that the key is known to have. */
function ownIntent(state: ClusterState, key: string): Intent | undefined {
  const intent = state.writes.get(key)?.intent;
  return intent?.kind === "put" ? { ...intent, value: ownValue(state, key, intent.value) } : intent;
}

/**
 * The transaction's write of a table, to which row changes are added. An upsert with `ignore` becomes row
 * changes too, since both would otherwise write the whole table, and any conflict would drop all their rows.
 */
export function writeToContinue(state: ClusterState, key: string, { keyColumn }: Table): Intent | undefined {
  const write = state.writes.get(key);

  // Under read committed an upsert has one basis for all its rows, which changes of rows cannot keep.
  const isIgnored = write?.policy.onConflict === "ignore" && state.isolation !== "read-committed";
  const upsert = isIgnored ? rowStepOf(write) : undefined;
  if (upsert instanceof ClientRows || upsert?.keyColumn !== keyColumn || upsert.rows.numRows === 0)
    return ownIntent(state, key);
  const batch = toBatch(upsert.rows);
  const buffer = new ClientRows(emptyTable(key, batch.schema, undefined, keyColumn), keyColumn);
  const { rows, source } = rowsOfBatch(buffer.table, batch, false, "ignore");
  buffer.fill(rows);
  if (source !== undefined) buffer.sources = [source];
  // A rollback returns to the batch, and what was read of its copy stays read (IS-5).
  if (state.writes.savepoints > 0)
    state.writes.onRollback(() => (write!.isReadBack ||= buffer.rows.some(({ isReadBack }) => isReadBack)));
  return new MergeOperation(key, buffer);
}
