/** The writes of batches under the rules of a table. The caller undoes one that fails. */
import { type RecordBatch, Schema } from "apache-arrow";
import { each, type Flow, wait } from "../access/flow.ts";
import { HEAP_BYTES } from "../access/heap-use.ts";
import { LOOKUPS_MAX } from "../access/table-access.ts";
import { ALL_ROWS } from "../access/table-guards.ts";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { type Cells, withMissingCells } from "../cells/cell.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { ROW_WRITES_MAX } from "../engine/batch-rows.ts";
import { type BatchChanges, writeRows } from "../partitions/write-rows.ts";
import { conformBatch } from "../table/conform.ts";
import { assertKeyedBy } from "../table/definition.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import { cascade, type RowMove } from "./cascades.ts";
import { omittedBy, withDefaults } from "./defaults.ts";
import { CheckedBatches } from "./references.ts";
import { type RowWrite, storedRow } from "./row-writes.ts";
import { guardedRows } from "./rule-store.ts";
import type { RuledTable } from "./ruled-table.ts";

/**
 * The columns of the batch with the types of the table's. It may still lack some.
 *
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_INVALID_BATCH`
 * @internal
 */
export function conformGiven({ name, schema }: RuledTable, batch: RecordBatch): RecordBatch {
  checkRows(batch);
  const { fields } = declaredSchema(schema);
  const given = fields.filter((field) => batch.schema.names.includes(field.name));
  return conformBatch(new Schema(given.length === 0 ? fields : given), batch, name, { isPartial: true });
}

/** `append`, or `upsert` by the key. Rows with generated keys are always new ones, so they are appended. */
export function* addBatch(write: RowWrite, given: RecordBatch, isUpsert: boolean): Flow<void> {
  const { store, obligations, table, policy } = write;
  if (isUpsert && policy.isKeyColumnRequired)
    assertKeyedBy(table.definition, table.keyColumn, policy.keyColumn!, table.name);
  const conformed = conformGiven(table, given);
  const inKey = omittedBy(conformed, table).filter((filler) => table.isInKey(filler));
  const constants = inKey.filter(({ isConstant }) => isConstant);
  const batch = yield* withDefaults(store, table, conformed, undefined, constants);
  const has = (position: number) => batch.schema.names.includes(table.schema.fields[position]!.name);
  const hasKey = table.primary.positions.every(has);
  const replaces = isUpsert && constants.length === inKey.length;
  const isBlind =
    omittedBy(batch, table).length === 0 && table.ruledPositions.every(has) && !table.mayLoseValues;
  const olds = isUpsert && hasKey && !isBlind ? yield* storedRows(write, batch) : undefined;
  const oldOf = olds && ((row: number) => olds[row]);
  const rows = yield* withDefaults(store, table, batch, oldOf);
  for (const obligation of new CheckedBatches(table).add(rows, oldOf).obligations())
    obligations.add(obligation);
  if (olds !== undefined && rows.numRows <= ROW_WRITES_MAX && typeof policy.onConflict !== "function") {
    // The conflicts of these rows certify the stored cells.
    yield* writeChanges(write, { deleted: [], puts: rows, isPartial: true, isInsert: () => false });
  } else {
    if (olds !== undefined) yield* wait(store.guardRange(table.name, ALL_ROWS));
    const byKey = { ...policy, keyColumn: table.keyColumn, isKeyColumnRequired: true };
    yield* wait(store.add(table.name, withUnknownColumns(rows, given), byKey, replaces));
  }
  store.sequences.noteRows(table, batch, oldOf);
  if (replaces) store.sequences.noteOverwrite(table);
  if (olds === undefined || !table.mayLoseValues) return;
  const read = table.readerOf(rows);
  const moves = olds.flatMap((old, row) => (old ? [{ old, now: withMissingCells(read(row), old) }] : []));
  yield* cascade(store, obligations, table, moves);
}

/** TB-3: the nulls of a column that the table lacks still count if another transaction adds it. */
function withUnknownColumns(rows: RecordBatch, given: RecordBatch): RecordBatch {
  const unknown = [...given.schema.names.keys()].filter(
    (i) => !rows.schema.names.includes(given.schema.names[i]!),
  );
  if (unknown.length === 0) return rows;
  return batchOfColumns(
    new Schema([...rows.schema.fields, ...unknown.map((i) => given.schema.fields[i]!)], rows.schema.metadata),
    [...rows.data.children, ...unknown.map((i) => given.data.children[i]!)],
  );
}

function* writeChanges({ store, table, policy }: RowWrite, changes: BatchChanges): Flow<void> {
  yield* wait(store.use(table, (open) => writeRows(open, changes, policy, store.stored.writes)));
}

/** For each row of the batch, the stored row with its key. */
function* storedRows(write: RowWrite, batch: RecordBatch): Flow<(Cells | undefined)[]> {
  const { store, table } = write;
  store.stored.heap?.checkHeap(batch.numRows * HEAP_BYTES.mappedKey);
  const keys = keysIn(batch, table.keyColumn, table.name);
  if (keys.length <= LOOKUPS_MAX || store.stored.isLocal)
    return yield* each(keys, (key) => (key === null ? undefined : storedRow(write, key)));
  const wanted = new Set(keys);
  const found = (yield* guardedRows(store, table.name)).flatMap((stored) =>
    table.rowsOf(stored, (cells) => wanted.has(table.primary.keyOf(cells))),
  );
  const byKey = new Map(found.map((cells) => [table.primary.keyOf(cells), cells]));
  return keys.map((key) => byKey.get(key));
}

/** `write`, which deletes the rows that the batch lacks. */
export function* putBatch(
  write: RowWrite,
  given: RecordBatch,
  options: WriteOptions | undefined,
): Flow<void> {
  const { store, obligations, table } = write;
  const batch = conformGiven(table, given);
  const rows = yield* withDefaults(store, table, batch);
  for (const obligation of new CheckedBatches(table).add(rows).obligations()) obligations.add(obligation);
  const stored = table.rules.referrers.length === 0 ? [] : yield* guardedRows(store, table.name);
  yield* wait(store.put(table.name, rows, optionsFor(table, options)));
  store.sequences.noteRows(table, batch);
  for (const filler of table.sequences) store.sequences.noteAllKnown(store, filler);
  store.sequences.noteRemoval(table);
  if (stored.length === 0) return;
  store.stored.heap?.checkHeap(
    stored.reduce((sum, { numRows }) => sum + numRows, rows.numRows) * HEAP_BYTES.mappedKey,
  );
  const rowOfKey = new Map<KeyValue | null, number>(
    keysIn(rows, table.keyColumn, table.name).map((key, row) => [key, row]),
  );
  const readNew = table.readerOf(rows);
  const moves: RowMove[] = [];
  for (const part of stored) {
    const read = table.readerOf(part);
    for (let row = 0; row < part.numRows; row++) {
      const old = read(row);
      const kept = rowOfKey.get(table.primary.keyOf(old));
      if (kept === undefined) moves.push({ old, now: "deleted" });
      else if (table.mayLoseValues) moves.push({ old, now: readNew(kept) });
    }
  }
  yield* cascade(store, obligations, table, moves);
}

/** As `policyFor`, for a write of the whole table. */
export function optionsFor(
  table: RuledTable | undefined,
  options: WriteOptions | undefined,
): WriteOptions | undefined {
  return table?.isStrict === true ? { ...options, onConflict: "fail" } : options;
}

/**
 * A statement of SQL, as `BatchTable.replace` describes it. References that are not deferred hold after it.
 */
export function* replaceBatch(
  write: RowWrite,
  before: RecordBatch,
  after: RecordBatch,
  changes: BatchChanges,
): Flow<void> {
  const { store, obligations, table, policy } = write;
  const from = obligations.size;
  yield* writeChanges(write, changes);
  if (changes.puts.numRows < after.numRows) {
    const byKey = { ...policy, keyColumn: table.keyColumn, isKeyColumnRequired: true };
    yield* wait(store.add(table.name, after, byKey, before.numRows > 0));
  }
  const [readOld, readNew] = [table.readerOf(before), table.readerOf(after)];
  const oldOf = (row: number) => (row < before.numRows ? readOld(row) : undefined);
  for (const obligation of new CheckedBatches(table).add(after, oldOf).obligations())
    obligations.add(obligation);
  store.sequences.noteRows(table, after, oldOf);
  if (changes.deleted.length > 0) store.sequences.noteRemoval(table);
  if (before.numRows > 0) store.sequences.noteOverwrite(table);
  const moves: RowMove[] = [];
  for (let row = 0; row < before.numRows && table.rules.referrers.length > 0; row++) {
    const old = readOld(row);
    if (row < after.numRows) moves.push({ old, now: withMissingCells(readNew(row), old) });
    else moves.push({ old, now: after.numRows === 0 ? "deleted" : "replaced" });
  }
  if (moves.length > 0) yield* cascade(store, obligations, table, moves);
  yield* obligations.verify(from, true);
}
