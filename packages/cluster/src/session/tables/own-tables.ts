/** The writes of a transaction on a cluster that depend on the definition of their table, or change it. */
import {
  applyTableChange,
  changesNullability,
  definitionOf,
  emptyBatchOf,
  headOf,
  isSameKeyName,
  replaceRows,
  type TableChange,
  type TableMetadata,
  upsertsOf,
  withDefinition,
} from "@khonsu/core/tables";
import { type ConflictPolicy, RowChange, RowsOperation, type RowWrite } from "@khonsu/core/transactions";
import { type StoredValue, toBatch } from "@khonsu/core/values";
import type { Schema } from "apache-arrow";
import { ClusterError } from "../../errors.ts";
import { NULLABILITY_VERSION } from "../../shard/transaction.ts";
import type { ClusterState } from "../cluster-state.ts";
import {
  type Intent,
  isOfRows,
  onlyUpsert,
  stepsOf,
  withChanges,
  withDefinitionChange,
} from "../write-buffer.ts";

const emptyTables = new WeakMap<TableMetadata, StoredValue>();

/** A table without rows. It is the same object for the same head. */
export function emptyTableOf(head: TableMetadata, key: string): StoredValue {
  let table = emptyTables.get(head);
  if (table === undefined) {
    const rows = emptyBatchOf(head.schema);
    table = head.definition === undefined ? rows : withDefinition(rows, head.definition, key);
    emptyTables.set(head, table);
  }
  return table;
}

/** The columns and the definition that the key has for the transaction. */
export async function ownHead(state: ClusterState, key: string): Promise<TableMetadata | undefined> {
  const intent = state.writes.get(key)?.intent;
  const isReplaced = intent?.kind === "put" || intent?.kind === "delete";
  return headAfter(
    intent,
    isReplaced && state.writes.get(key)!.ownsDefinition ? undefined : await state.tables.head(key),
    key,
    state,
  );
}

/** Like `ownHead`, as far as earlier reads have shown it. */
export function knownOwnHead(state: ClusterState, key: string): TableMetadata | undefined {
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
    return keepsDefinition ? committed : headOf(intent.value);
  }
  let head = committed;
  for (const step of stepsOf(intent)) {
    if ("change" in step) head = headOf(applyTableChange(head && emptyTableOf(head, key), step.change, key));
    else
      head ??= {
        schema: step instanceof RowsOperation ? step.schema : step.rows.schema,
        definition: undefined,
        keyColumn: step.keyColumn,
      };
  }
  return head;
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
    const own =
      former?.intent.kind === "put"
        ? { kind: "put" as const, value: ownValue(state, key, former.intent.value) }
        : former?.intent;
    // A change of the definition alone applies to whatever rows are committed by then (TB-13).
    const policy = former?.policy ?? { ...state.policy, onConflict: "replace" };
    state.setWrite(key, withDefinitionChange(own, sent, key), policy, undefined, true);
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
  return head?.definition === undefined || definitionOf(rows) !== undefined
    ? rows
    : replaceRows(emptyTableOf(head, key), rows, key);
}

/** Adds row-level writes to the transaction, each with its own baseline under read committed. */
export function changeRows(
  state: ClusterState,
  table: string,
  keyColumn: string,
  schema: Schema,
  writes: readonly RowWrite[],
  policy: ConflictPolicy,
): void {
  const former = joinable(state, table, keyColumn);
  const own =
    former?.kind === "rows" && isSameKeyName(former.rows.keyColumn, keyColumn) ? former.rows : undefined;
  const changes = writes.map((write) => {
    const { key } = write;
    const baselines =
      key === null ? undefined : (own?.find(key)?.baselines ?? state.rowBaseline(table, keyColumn, key));
    return new RowChange(write, policy, baselines);
  });
  state.setWrite(table, withChanges(former, table, keyColumn, schema, changes), policy);
}

/**
 * The transaction's write of a table, to which row changes are added. An upsert with `ignore` becomes row
 * changes too, since both would otherwise write the whole table, and any conflict would drop all their rows.
 */
function joinable(state: ClusterState, table: string, keyColumn: string): Intent | undefined {
  const write = state.writes.get(table);
  // Under read committed an upsert has one basis for all its rows, which row changes cannot keep.
  const isIgnored = write?.policy.onConflict === "ignore" && state.isolation !== "read-committed";
  if (!isIgnored || write.intent.kind !== "merge" || !isOfRows(write)) return write?.intent;
  const upsert = onlyUpsert(write.intent);
  if (upsert.keyColumn !== keyColumn || upsert.rows.numRows === 0) return write.intent;
  const batch = toBatch(upsert.rows);
  const changes = upsertsOf(batch, keyColumn, table).map(
    (each) => new RowChange(each, write.policy, undefined),
  );
  return withChanges(undefined, table, keyColumn, batch.schema, changes);
}
