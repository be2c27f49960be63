/**
 * Computes a new value for a key, for the writes that cannot change a table in place: changes of the
 * definition, large loads, and the first change by a key column. It works on a private copy, which shares the
 * columns of the original until it writes them, and which is dropped if the transaction does not commit.
 *
 * The embedded store calls `add`, `change` and `define`, which cannot be paused. A shard has conformed its
 * rows before it logs them, and must pause (TB-13). Through `Rows` it calls `redefine` and the methods that
 * yield steps. Their errors, and the order of these, are the verdicts of logged entries.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { gatherRows } from "../arrow/concat.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { plainSize } from "../arrow/logical-size.ts";
import { pushRange, type RowRange } from "../arrow/ranges.ts";
import { doRowsFit } from "../arrow/schema.ts";
import { isNumeric } from "../cells/cell-types.ts";
import { isKhonsuError } from "../errors.ts";
import { NONE } from "../isolation/growing-list.ts";
import { isInferredKey, keyNameAfter, keyNameOf } from "../row-codec/composite-key.ts";
import { checkedIndex } from "../schema/row-type.ts";
import { appendChunk, appendedChunks } from "../table/chunked-value.ts";
import { conformBatch, conformWhole } from "../table/conform.ts";
import { assertKeyedBy, type TableDefinition } from "../table/definition.ts";
import { keyColumnIndex, keysReader } from "../table/key-column.ts";
import { finish, type Steps } from "../table/steps.ts";
import { planTableChange, type TableChange, type TablePlan } from "../table/table-change.ts";
import { keysIn } from "./batch-keys.ts";
import {
  conformAppended,
  deletionsOf,
  filledBuffer,
  isBulk,
  isHeavyBatch,
  rowsOfBatch,
} from "./batch-rows.ts";
import { type RowBuffer, resolveChanges } from "./row-buffer.ts";
import { CHUNK_ROWS } from "./rows/chunk.ts";
import { ROW_IDS_MAX, RowStore } from "./rows/row-store.ts";
import { sqlDefaultColumn } from "./sql-defaults.ts";
import { isTableBy, Table } from "./table.ts";
import type { Derivation, OldRow } from "./undo/table-history.ts";
import {
  type BatchValue,
  batchesOfContents,
  batchOfContents,
  batchOfValue,
  contentsOf,
  definitionOf,
  NEWEST,
  tableBy,
  type Value,
} from "./value.ts";

/** Smaller batches are combined, since a table with many small chunks is slower to scan. */
const SHARED_BYTES_MIN = 2 ** 19;

export class Draft {
  value: Value | undefined;
  readonly #name: string;
  readonly #base: Value | undefined;
  readonly #snapshot: number;
  /** The table that this draft has made, and may change. */
  #own: Table | undefined = undefined;

  /**
   * @param base the committed value, as of `snapshot`
   * @param value what earlier steps have made of it
   */
  constructor(name: string, base: Value | undefined, snapshot: number, value: Value | undefined) {
    this.#name = name;
    this.#base = base;
    this.#snapshot = snapshot;
    this.value = value;
  }

  /**
   * Appends rows, or upserts them by a key column in which they have passed `checkUniqueKeys`.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`,
   * `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_UNSUPPORTED_TYPE`
   */
  add(rows: BatchValue, keyColumn: string | undefined): void {
    const { value } = this;
    if (value === undefined) this.value = rows;
    else if (keyColumn !== undefined)
      this.#upsert(this.#tableBy(keyColumn), batchOfContents(rows), keyColumn);
    else if (value instanceof Table) this.#appendAll(this.#tableBy(value.keyColumn), rows);
    else for (const chunk of batchesOfContents(rows)) this.#appendChunk(this.value as BatchValue, chunk);
  }

  /** @throws KhonsuError as `add`; as `resolveChanges` */
  change(buffer: RowBuffer): void {
    const [before, own] = [this.value, this.#own];
    if (before === undefined && buffer.rows.every(({ cells, isIgnored }) => cells === undefined || isIgnored))
      return;
    this.value ??= emptyBatchOf(buffer.newTableSchema ?? writtenColumnsOf(buffer));
    const keyColumn = own?.keyColumn;
    if (this.#apply(this.#tableBy(buffer.keyColumn, buffer.rows.length), buffer)) return;
    [this.value, this.#own] = [before, own];
    if (own !== undefined) own.keyColumn = keyColumn!;
  }

  /** New indexes are not built. @throws KhonsuError as `planTableChange` */
  define(change: TableChange): void {
    const plan = planOf(this.value, change, this.#name, this.#snapshot);
    if (plan !== undefined) this.redefine(plan);
  }

  /**
   * Like `define`, for a change that is planned already. The rows keep their ids.
   *
   * @param copiesIndexes false leaves the existing indexes unbuilt too
   */
  redefine(plan: TablePlan, copiesIndexes = true): void {
    const { schema, definition } = plan;
    const value = this.value ?? emptyBatchOf(schema);
    const keyColumn = keyNameOf(definition.key);
    const source =
      definitionOf(value) === undefined
        ? tableBy(value, keyColumn, this.#name, this.#snapshot)
        : (value as Table);
    this.#copy(source, keyColumn, definition, copiesIndexes, plan);
  }

  /**
   * Appends rows that fit to a table, without turning them into cells. No index is built, and building them
   * reports the violations. Heavy rows start a chunk, so that they are not copied.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH`, `KHONSU_UNSUPPORTED_TYPE`
   */
  *loading(batch: RecordBatch): Steps<void> {
    checkRows(batch);
    const { definition, keyColumn } = this.value as Table;
    const table = this.#copy(this.#sourceBy(keyColumn, batch.numRows), keyColumn, definition, false);
    if (isHeavyBatch(batch, table.numRows)) table.rows.startChunk();
    this.#addColumns(table, batch, false);
    yield;
  }

  /**
   * Upserts each batch into a table in a step. The secondary indexes are left unbuilt, because a later step
   * may remove the duplicate that an earlier one adds (TB-7).
   *
   * @param batches they fit, and have distinct keys
   * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE`
   */
  *upserting(batches: readonly RecordBatch[]): Steps<void> {
    const { definition, keyColumn, schema } = this.value as Table;
    const added = batches.reduce((sum, { numRows }) => sum + numRows, 0);
    const table = this.#copy(this.#sourceBy(keyColumn, added), keyColumn, undefined);
    yield* this.#applying(table, batches, (batch) =>
      filledBuffer(table, rowsOfBatch(table, batch, { areDistinct: true }).rows, [batch]),
    );
    if (definition !== undefined) this.redefine({ schema, sources: undefined, definition });
  }

  /** Deletes from a table the rows with the keys of each batch, in a step. @throws KhonsuError as `keysIn` */
  *deleting(batches: readonly RecordBatch[]): Steps<void> {
    const table = this.#tableBy((this.value as Table).keyColumn);
    yield* this.#applying(table, batches, (batch) =>
      filledBuffer(table, deletionsOf(keysIn(batch, table.keyColumn, this.#name)), NONE),
    );
  }

  *#applying(
    table: Table,
    batches: readonly RecordBatch[],
    changesOf: (batch: RecordBatch) => RowBuffer,
  ): Steps<void> {
    // A derivation keeps the old cells, which would fill the heap if most rows change.
    table.derivation = undefined;
    for (const batch of batches) {
      this.#apply(table, changesOf(batch));
      yield;
    }
  }

  #appendChunk(value: BatchValue, chunk: RecordBatch): void {
    const fitting = doRowsFit(value.schema, chunk.schema)
      ? chunk
      : conformBatch(declaredSchema(value.schema), chunk, this.#name, {
          isPartial: false,
          defaultOf: sqlDefaultColumn,
        });
    this.value = appendChunk(value, fitting, this.#name);
  }

  /** Large batches of a load each start a chunk, so that their rows are not in memory twice. */
  #appendAll(table: Table, rows: BatchValue): void {
    const batches = batchesOfContents(rows);
    if (batches.length === 1 || !areWorthSharing(batches, table)) {
      this.#append(table, batchOfContents(rows));
      return;
    }
    for (const batch of batches) {
      table.rows.startChunk();
      table.rows.append(conformAppended(table, batch));
    }
    table.appended();
    this.#checkKeys(table);
  }

  #append(table: Table, batch: RecordBatch): void {
    const fitting = conformAppended(table, batch);
    if (fitting.numRows === 0) return;
    this.#addColumns(table, fitting, !isBulk(fitting.numRows, table.numRows));
    this.#checkKeys(table);
  }

  #checkKeys(table: Table): void {
    try {
      table.checkKeys();
    } catch (error) {
      if (!isInferredKey(table.keyColumn) || !isKhonsuError(error, "KHONSU_KEY_COLUMN_DUPLICATE"))
        throw error;
      // No program has asked for this key, so the table loses it and keeps the duplicate.
      this.value = table.rows.toBatch();
    }
  }

  #upsert(table: Table, batch: RecordBatch, keyColumn: string): void {
    const keyAt = keysReader(batch.data.children, keyColumnIndex(batch.schema, keyColumn, this.#name));
    const isByColumn = isBulk(batch.numRows, table.numRows) && doRowsFit(table.schema, batch.schema);
    const rowIds: number[] = [];
    for (let row = 0; isByColumn && table.numRows > 0 && row < batch.numRows; row++) {
      const key = keyAt(row);
      rowIds.push(key === null ? -1 : table.primary.find(key));
    }
    if (isByColumn && rowIds.every((rowId) => rowId < 0)) this.#append(table, batch);
    else if (isByColumn && table.rows.ordered === undefined) this.#overwrite(table, batch, rowIds);
    else this.#apply(table, bufferOf(table, batch, keyColumn, true));
  }

  /** @param rowIds for each row, the one that it replaces, or -1 */
  #overwrite(table: Table, batch: RecordBatch, rowIds: readonly number[]): void {
    const changed: OldRow[] = [];
    const added: RowRange[] = [];
    for (let row = 0; row < rowIds.length; row++) {
      if (rowIds[row]! < 0) pushRange(added, 0, row, 1);
      else changed.push({ rowId: rowIds[row]!, isDeleted: false, cells: NONE });
    }
    table.overwrite(batch, rowIds);
    noteChanges(table, changed, false);
    if (added.length > 0) this.#append(table, gatherRows(batch, [batch], added));
    // TB-7: each operation is checked, even if a later one would remove its duplicate.
    for (const number of table.uniqueIndexes) finish(table.indexes[number]!.build());
  }

  #addColumns(table: Table, batch: RecordBatch, keepsIndexes: boolean): void {
    const { ordered } = table.rows;
    table.append(batch, keepsIndexes);
    noteChanges(table, [], table.rows.ordered !== ordered);
  }

  /** Returns whether any row has changed. */
  #apply(table: Table, buffer: RowBuffer): boolean {
    const record = resolveChanges(buffer, table);
    const segment = table.apply(record);
    if (table.derivation === undefined) segment?.release(Number.POSITIVE_INFINITY);
    else noteChanges(table, segment?.takeOldRows() ?? [], record.ordered !== undefined);
    return record.hasEffect;
  }

  /** The value as a table of this draft, with ids for this many further rows. */
  #tableBy(keyColumn: string, added = 0): Table {
    const value = this.value!;
    const definition = definitionOf(value);
    if (value instanceof Table) assertKeyedBy(definition, value.keyColumn, keyColumn, this.#name);
    const name = keyNameAfter(isTableBy(value, keyColumn) ? value.keyColumn : undefined, keyColumn);
    const source = this.#sourceBy(keyColumn, added);
    if (source !== this.#own) return this.#copy(source, name, definition);
    source.keyColumn = name;
    return source;
  }

  /** The value as a table to copy. Its rows get new ids if too few are left for this many further ones. */
  #sourceBy(keyColumn: string, added: number): Table {
    const value = this.value!;
    const lacksIds = value instanceof Table && value.rows.nextRowId + added > ROW_IDS_MAX;
    const rows = lacksIds ? batchOfValue(value, this.#snapshot) : value;
    return tableBy(rows, keyColumn, this.#name, this.#snapshot);
  }

  /**
   * Makes a copy of `source` the value.
   *
   * @param copiesIndexes whether to copy the indexes that `source` has built, if they are of the same rows
   * @param plan gives the copy its columns
   */
  #copy(
    source: Table,
    keyColumn: string,
    definition: TableDefinition | undefined,
    copiesIndexes = true,
    plan?: TablePlan,
  ): Table {
    const old = source.rowsAt(this.#snapshot);
    const rows = plan?.sources === undefined ? old.copy() : old.withColumns(plan.schema, plan.sources);
    const table = new Table(this.#name, rows, keyColumn, definition);
    if (plan?.sources === undefined) table.derivation = this.#derivationOf(source);
    table.adopt(source, copiesIndexes && source.timestamp <= this.#snapshot, plan?.sources);
    this.value = this.#own = table;
    return table;
  }

  /** How `source`, the value as a table, differs from the committed value. */
  #derivationOf(source: Table): Derivation | undefined {
    const [base, value] = [this.#base, this.value];
    if (base === undefined || value === undefined) return undefined;
    if (value instanceof Table && source !== value) return undefined;
    if (value !== base && value instanceof Table) return value.derivation;
    if (value instanceof Table)
      return { lastStep: undefined, addedFrom: value.rows.nextRowId, hasNewOrder: false };
    const isAppended =
      !(base instanceof Table) && (value === base || appendedChunks(base, value) !== undefined);
    return isAppended
      ? {
          lastStep: undefined,
          addedFrom: base.numRows,
          hasNewOrder: value !== base && source.rows.ordered !== undefined,
        }
      : undefined;
  }
}

/** A table that was dropped meanwhile must not bring back the columns that no row has written. */
export function writtenColumnsOf({ table, schema, finalRows }: RowBuffer): Schema {
  const positions = [...schema.fields.keys()].filter(
    (position) =>
      table.primary.layout.positions.includes(position) ||
      finalRows.some(({ cells }) => cells?.[position] !== undefined),
  );
  return positions.length === schema.fields.length ? schema : schema.selectAt(positions);
}

/** Gaps between the row ids would cost a table with consecutive integer keys its cheapest index. */
function areWorthSharing(batches: readonly RecordBatch[], { primary, rows }: Table): boolean {
  const { positions, width } = primary.layout;
  if (rows.hasDictionaries || (width === 1 && isNumeric(rows.types[positions[0]!]!))) return false;
  const numRows = batches.reduce((sum, batch) => sum + batch.numRows, 0);
  const bytes = batches.reduce((sum, batch) => sum + plainSize(batch), 0);
  const hasIds = rows.nextRowId + numRows + CHUNK_ROWS * batches.length <= ROW_IDS_MAX;
  return hasIds && isBulk(numRows, rows.numRows) && bytes >= SHARED_BYTES_MIN * batches.length;
}

function noteChanges(table: Table, changed: readonly OldRow[], hasNewOrder: boolean): void {
  const { derivation } = table;
  if (derivation === undefined) return;
  const { addedFrom, lastStep: previous } = derivation;
  const oldRows = changed.filter(({ rowId }) => rowId < addedFrom);
  const lastStep = oldRows.length === 0 ? previous : { oldRows, previous };
  table.derivation = { lastStep, addedFrom, hasNewOrder: hasNewOrder || derivation.hasNewOrder };
}

/**
 * The rows of an upsert, or of an append if there is no key column, as changes of a table.
 *
 * @param areDistinct as for `rowsOfBatch`
 * @throws KhonsuError as `rowsOfBatch`
 */
export function bufferOf(
  table: Table,
  batch: RecordBatch,
  keyColumn: string | undefined,
  areDistinct = false,
): RowBuffer {
  if (keyColumn !== undefined) keyColumnIndex(batch.schema, keyColumn, table.name);
  const fitting = keyColumn === undefined ? conformAppended(table, batch) : batch;
  const isPartial = table.definition !== undefined;
  const { rows, source } = rowsOfBatch(table, fitting, { isPartial, areDistinct, keepsWide: true });
  if (keyColumn === undefined) for (const row of rows) row.origin = "append";
  const buffer = filledBuffer(table, rows, source === undefined ? NONE : [source], keyColumn);
  buffer.takesDefaults = true;
  return buffer;
}

/** Undefined if the value is already as the change asks. @throws KhonsuError as `planTableChange` */
export function planOf(
  value: Value | undefined,
  change: TableChange,
  name: string,
  snapshot: number,
): TablePlan | undefined {
  const contents = () => contentsOf(value!, snapshot);
  const facts = value && {
    schema: value.schema,
    definition: definitionOf(value),
    hasRows: () => contents().numRows > 0,
    batches: () => batchesOfContents(contents()),
  };
  return planTableChange(facts, change, name);
}

/** @throws KhonsuError `KHONSU_INVALID_OPTION` if an index does not suit the columns */
export function checkIndexes(schema: Schema, { indexes }: TableDefinition): void {
  for (const { name, on, unique } of indexes) checkedIndex(schema, name, { on, unique });
}

/**
 * The rows of a batch as a new table. Its indexes are not built.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`; as `checkIndexes`
 */
export function declaredTable(rows: RowStore, definition: TableDefinition, name: string): Table {
  checkIndexes(rows.schema, definition);
  return new Table(name, rows, keyNameOf(definition.key), definition);
}

/**
 * The result of `write`: the new rows, under the definition of `base` if it has one (TB-2).
 *
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_INVALID_BATCH`
 */
export function replaceRows(base: Value | undefined, rows: Value, name: string): Value {
  const definition = definitionOf(base);
  if (definition === undefined || definitionOf(rows) === definition) return rows;
  const given = batchOfValue(rows, NEWEST);
  checkRows(given);
  const batch = conformWhole(base!.schema, given, name, sqlDefaultColumn);
  return declaredTable(RowStore.over(batch), definition, name).verify();
}
