/**
 * Estimates the memory that applying a transaction takes (TX-54). An entry that does not fit would stop every
 * replica, and again at each restart. The constants are rounded up from measurements.
 */
import { isKhonsuError } from "@khonsu/core";
import { DataType, type Field, type RecordBatch } from "@khonsu/core/apache-arrow";
import {
  decodeDefinition,
  decodeTableChange,
  type IndexDefinition,
  isBulk,
  isHeavy,
} from "@khonsu/core/tables";
import { decodeBatches, hasDictionaries, type KeyValue, keysIn, nullRowBytes } from "@khonsu/core/values";
import type { MemoryEstimate } from "../ports/messages.ts";
import { NO_ITEMS } from "../protobuf/lists.ts";
import { RowError } from "../shard/row-error.ts";
import { listOf } from "../shard/rows-change.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { keyOf } from "../shard/tables/table-writes.ts";
import {
  changesDefinition,
  type KeyOperation,
  type ShardTransaction,
  type Write,
} from "../shard/transaction.ts";
import { mapPayloads } from "../shard/uploads/payloads.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import { RowList } from "../values/row-list.ts";
import { rowCount, tableBy } from "../values/stored-value.ts";
import { keyedStepOf, lookupKeyOf, unindexedKeyOf } from "./key-indexes.ts";
import type { ShardLog } from "./shard-log.ts";

type Shard = Pick<ShardLog, "builds" | "machine">;
type Written = Pick<ShardTransaction, "uploads" | "writes">;

/** The objects that describe a changed row, each of its cells, and each of its locks. */
const [ROW_BYTES, CELL_BYTES, LOCK_BYTES] = [400, 40, 500];
/** A batch of one row, and each of its columns. `keptSteps` makes these if there are dictionaries. */
const [SLICE_BYTES, SLICED_CELL_BYTES] = [3000, 450];
/** An entry of an index, or a row while it is sorted. */
export const ENTRY_BYTES = 40;
/** A new column gets nulls for at least this many rows. */
const NULL_ROWS_MIN = 4096;
/** The nulls that complete rows are made, gathered and encoded. */
const NULL_COPIES = 3;
const KEYS_AT_ONCE = 4096;
/** Finding this many rows takes about 10 ms. */
const LOOKUPS_MAX = 100_000;
/** Less is never refused, so that a full node can still delete rows. */
export const ESTIMATED_BYTES_MIN = 2 ** 22;

/**
 * @param takesLocks whether the transaction is going to be prepared here
 * @returns undefined if it needs little; `key` is the write that needs the most
 */
export function estimateMemory(
  transaction: Written,
  takesLocks: boolean,
  shard: Shard,
): (MemoryEstimate & { readonly key: string }) | undefined {
  let [key, most, heapBytes, bufferBytes] = ["", 0, 0, 0];
  for (const write of transaction.writes) {
    try {
      const own = estimateWrite(write, transaction, takesLocks, shard);
      if (own === undefined) continue;
      heapBytes += own.heapBytes;
      bufferBytes += own.bufferBytes;
      if (own.heapBytes + own.bufferBytes > most) [key, most] = [write.key, own.heapBytes + own.bufferBytes];
    } catch (error) {
      // Certification refuses the write for the same reason.
      if (!isKhonsuError(error) && !(error instanceof RowError)) throw error;
    }
  }
  return heapBytes + bufferBytes < ESTIMATED_BYTES_MIN ? undefined : { key, heapBytes, bufferBytes };
}

function estimateWrite(
  write: Write,
  transaction: Written,
  takesLocks: boolean,
  { builds, machine }: Shard,
): MemoryEstimate | undefined {
  const { key, operation } = write;
  const base = machine.versions.newest(key)?.value;
  const definition = write.definition ?? base?.definition ?? "";
  const isByKey = keyedStepOf(operation) !== undefined;
  const isRedefined = changesDefinition(write);
  if (!isByKey && !isRedefined && (definition === "" || operation.kind === "delete")) return undefined;
  const table = operation.kind === "put" ? undefined : base?.decode();
  const tableRows = table === undefined ? 0 : rowCount(table);
  const oldRowBytes = tableRows === 0 ? 0 : base!.byteLength / tableRows;
  const fields = (table ?? base?.table)?.schema.fields ?? NO_ITEMS;
  const payloads = payloadsOf(write, transaction, machine);
  const bytes = payloads.reduce((sum, { length }) => sum + length, 0);
  const rowsMax = payloads.reduce((sum, payload) => sum + rowsAtMost(payload), 0);
  // TB-16: the first change of a row indexes the key of an undeclared table.
  const lacksKeyIndex = table && definition === "" && unindexedKeyOf(operation, base!) !== undefined;
  // Most writes are not worth a batch.
  const isSmall = rowsMax * (ROW_BYTES + oldRowBytes + nullRowBytes(fields)) < ESTIMATED_BYTES_MIN;
  if (!isRedefined && isSmall && replacedBytes(base, operation, payloads) < ESTIMATED_BYTES_MIN)
    return lacksKeyIndex ? { heapBytes: 0, bufferBytes: tableRows * ENTRY_BYTES } : undefined;
  const batches = payloads.flatMap(shapesOf);
  const rows = batches.reduce((sum, { numRows }) => sum + numRows, 0);
  const { indexes, kept } = indexesAfter(write, definition);
  // TB-15: a new definition copies the indexes that stay. Before that, a build copies them too, and sorts the
  // rows for the new ones.
  const isBuilt = (definition !== "" && indexes.length === kept) || builds?.has(write) === true;
  const built = isRedefined && isBuilt && rows === 0 ? 0 : indexes.length + 2;
  const entries = isRedefined
    ? (tableRows + rows) * (kept + 1 + built)
    : isBulk(rows, tableRows)
      ? (tableRows + rows) * built
      : rows * built + (lacksKeyIndex ? tableRows : 0);
  const oldBytes = isByKey ? Math.min(rows, tableRows) * oldRowBytes : 0;
  const isDeletion = operation.kind === "rows" && operation.steps.every(({ put }) => put === undefined);
  const nullBytes = isDeletion ? 0 : filledBytes(fields, tableRows, batches);
  const bufferBytes = entries * ENTRY_BYTES + oldBytes + nullBytes;
  // A bulk merge passes its rows through the heap in small steps. Other changes keep all old and new cells.
  const isBulkMerge = isBulk(rows, tableRows) || (!isByKey && isHeavy(bytes, tableRows));
  if (operation.kind !== "rows" && (operation.kind !== "merge" || isBulkMerge))
    return { heapBytes: 0, bufferBytes };
  const locks = takesLocks ? 1 + 2 * indexes.filter(({ unique }) => unique).length : 0;
  const columns = Math.max(table?.schema.fields.length ?? 0, batches[0]?.schema.fields.length ?? 0);
  const mayIgnore =
    operation.kind === "rows" && operation.steps.some(({ onConflict }) => onConflict === "ignore");
  const isSliced = mayIgnore && batches.some(({ schema }) => hasDictionaries(schema));
  const sliceBytes = isSliced ? SLICE_BYTES + columns * SLICED_CELL_BYTES : 0;
  const rowBytes = ROW_BYTES + columns * CELL_BYTES + locks * LOCK_BYTES + sliceBytes;
  // Such a deletion goes into a copy, which keeps no old cells. Finding them would block the node.
  const isOnCopy =
    isDeletion && operation.steps.length === 1 && rows > LOOKUPS_MAX && isBulk(rows, tableRows);
  const oldCellBytes = Math.max(oldBytes, isOnCopy ? 0 : replacedBytes(base, operation, payloads));
  return { heapBytes: bytes + rows * rowBytes + oldCellBytes, bufferBytes };
}

type Shape = Pick<RecordBatch, "numRows" | "schema">;

function shapesOf(payload: Uint8Array): readonly Shape[] {
  if (!RowList.isRecord(payload)) return payload.length === 0 ? [] : decodeBatches(payload);
  const list = listOf(payload);
  // Any cell of a partial record may be missing, and is then a null in a new row.
  return [{ numRows: list.changes!.length, schema: list.isPartial ? list.schema.selectAt([]) : list.schema }];
}

/** In an Arrow stream, a row has at least one byte. */
function rowsAtMost(payload: Uint8Array): number {
  return RowList.isRecord(payload) ? RowList.rowCountOf(payload) : payload.length;
}

/**
 * The old cells of the rows that a write names, which may be far larger than the table's average. 0 if they
 * cannot be large, or if finding them would build an index.
 */
function replacedBytes(
  base: ShardValue | undefined,
  operation: KeyOperation,
  payloads: readonly Uint8Array[],
): number {
  if (base === undefined || base.byteLength < ESTIMATED_BYTES_MIN) return 0;
  const given = lookupKeyOf(operation, base);
  const isDeclared = base.definition !== undefined;
  if (given === undefined || (!isDeclared && unindexedKeyOf(operation, base) !== undefined)) return 0;
  const table = tableBy(base.decode(), keyOf(base, given), "");
  // A predicted commit may have changed the rows (TX-70), which is no reason to copy them.
  const store = table.reader("").table.rows;
  if (store.sizedPositions.length === 0) return 0;
  let bytes = 0;
  for (const payload of payloads) {
    // A partial record replaces only the cells that it has.
    const changes = RowList.isPartial(payload) ? listOf(payload).changes : undefined;
    let row = 0;
    for (const key of keysOf(payload, table.keyColumn)) {
      const cells = changes?.[row++];
      if (key === null || (cells && store.sizedPositions.every((at) => cells[at] === undefined))) continue;
      const rowId = table.find(key, "");
      if (rowId >= 0 && store.has(rowId)) bytes += store.heapBytesOf(rowId);
    }
  }
  return bytes;
}

/** All keys at once might not fit into the heap. None if the column is missing, as in a definition. */
function* keysOf(payload: Uint8Array, keyColumn: string): Generator<KeyValue | null> {
  const list = listOf(payload);
  try {
    if (RowList.isRecord(payload)) return yield* list.keys(keyColumn, "");
    const { batch } = list;
    for (let row = 0; row < batch.numRows; row += KEYS_AT_ONCE)
      yield* keysIn(batch.slice(row, row + KEYS_AT_ONCE), keyColumn, "");
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
  }
}

/**
 * The nulls of the columns that a write adds to the table, and of those that its rows lack. A null takes as
 * much room as a vector or another value of fixed width. A definition has its columns in an empty batch.
 */
function filledBytes(fields: readonly Field[], tableRows: number, batches: readonly Shape[]): number {
  const columns = new Map(fields.map((field) => [field.name, field]));
  let bytes = 0;
  for (const { numRows, schema } of batches) {
    const added = schema.fields.filter(({ name }) => !columns.has(name));
    for (const field of added) columns.set(field.name, field);
    if (fields.length > 0) bytes += Math.max(tableRows, NULL_ROWS_MIN) * nullRowBytes(added);
    const given = new Set(schema.fields.flatMap(({ name, type }) => (DataType.isNull(type) ? [] : name)));
    bytes +=
      NULL_COPIES * numRows * nullRowBytes([...columns.values()].filter(({ name }) => !given.has(name)));
  }
  return bytes;
}

/** The secondary indexes after a write, and how many of them exist already. */
function indexesAfter({ operation }: Write, definition: string) {
  const existing = definition === "" ? [] : decodeDefinition(definition).indexes;
  let indexes = existing;
  for (const { change, rows } of operation.kind === "merge" ? operation.steps : []) {
    const decoded = change === undefined ? undefined : decodeTableChange({ change, rows });
    if (decoded?.kind === "alter")
      indexes = indexes.filter(({ name }) => !decoded.dropIndexes.includes(name));
    if (decoded?.kind !== "define") continue;
    const isNew = ({ name }: IndexDefinition) => indexes.every((index) => index.name !== name);
    indexes = [...indexes, ...decoded.indexes.filter(isNew)];
  }
  return { indexes, kept: indexes.filter((index) => existing.includes(index)).length };
}

/** The encoded rows of a write, including those that were uploaded. */
function payloadsOf(write: Write, transaction: Written, machine: ShardStateMachine): Uint8Array[] {
  const { uploads, writes } = transaction;
  const uploaded = uploads && machine.uploads.partsByPosition(uploads);
  const payloads: Uint8Array[] = [];
  mapPayloads(uploaded === undefined ? [write] : writes, (payload, position, owner) => {
    if (owner === write) payloads.push(...(uploaded?.get(position) ?? [payload]));
    return payload;
  });
  return payloads;
}
