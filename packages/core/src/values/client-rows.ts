/**
 * The write buffer of a transaction whose table is in a shard. Its cells have the positions of an empty table
 * with the same columns, or with those of a row type while the client has not seen the table.
 */
import { DataType, Precision, type RecordBatch, Schema, util } from "apache-arrow";
import { batchOfColumns, emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { integerKey, type KeyValue } from "../arrow/key-value.ts";
import { columnMismatch, doRowsFit } from "../arrow/schema.ts";
import type { Cell, CellRow } from "../engine/cells/cell.ts";
import { cellTypeOf } from "../engine/cells/cell-types.ts";
import { type PendingRow, RowBuffer, type Savepoints } from "../engine/row-buffer.ts";
import { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { convertRows } from "../engine/table-write.ts";
import { isSameKeyName, keyNameOf, splitKey } from "../row-codec/composite-key.ts";
import type { TableDefinition } from "../table/definition.ts";
import { type KeyColumns, keyColumnIndex, positionsOf } from "../table/key-column.ts";
import { type StoredValue, tableToChange } from "./stored-value.ts";
import { checkKeyColumn } from "./table-writes.ts";

/** Some columns of some rows. @internal */
export interface ProjectedRows {
  readonly schema: Schema;
  readonly rows: readonly CellRow[];
  /** The batches that rows came from, with the same columns (AV-24). */
  readonly sources: readonly RecordBatch[];
}

/** What has been computed from one revision of a buffer. Its frozen copy shares this. */
interface Derived {
  readonly revision: number;
  frozen?: ClientRows;
  fitting?: ClientRows;
  applied?: { readonly base: StoredValue | undefined; readonly result: StoredValue | undefined };
}

/** @internal */
export class ClientRows extends RowBuffer {
  /** Whether a row may lack cells, which it then takes from the committed row. */
  isPartial = false;
  #derived: Derived | undefined = undefined;

  override write(row: PendingRow, savepoints: Savepoints): void {
    super.write(row, savepoints);
    this.isPartial ||= row.cells?.includes(undefined) === true;
  }

  /** Whether these rows and those of a table can be taken for each other. */
  hasColumnsOf({ schema }: Table): boolean {
    return schema === this.schema || (doRowsFit(schema, this.schema) && doRowsFit(this.schema, schema));
  }

  /** A copy for a table with other columns. @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` */
  convertedTo(table: Table): ClientRows {
    const copy = new ClientRows(table, this.keyColumn);
    copy.fill(this.rowsFor(table, this.rows));
    copy.inserts = this.inserts;
    copy.isPartial = copy.rows.some(({ cells }) => cells?.includes(undefined));
    if (doRowsFit(table.schema, this.schema)) copy.sources = this.sources.slice();
    return copy;
  }

  /** Copies of some of the rows, for another table. @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` */
  rowsFor(table: Table, rows: readonly PendingRow[]): PendingRow[] {
    const { fields } = table.schema;
    const converted = convertRows(rows, this.table, table);
    for (const row of converted) {
      if (!row.isNew || row.cells === undefined) continue;
      const missing = fields.find(({ nullable }, i) => !nullable && row.cells![i] === undefined);
      if (missing !== undefined) throw columnMismatch(table.name, missing, undefined);
      row.cells = row.cells.map((cell) => cell ?? null);
    }
    return converted;
  }

  /** A copy that later writes leave unchanged. It is the same object until the next write. */
  frozen(): ClientRows {
    const derived = this.#current();
    if (derived.frozen === undefined) {
      derived.frozen = this.convertedTo(this.table);
      derived.frozen.revision = this.revision;
      derived.frozen.#derived = derived;
    }
    return derived.frozen;
  }

  /**
   * These rows with the columns of a table, to read them. A copy is kept until the next write.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`
   */
  fitting(table: Table): ClientRows {
    if (doRowsFit(table.schema, this.schema)) return this;
    const derived = this.#current();
    if (derived.fitting?.table !== table) derived.fitting = this.convertedTo(table);
    return derived.fitting;
  }

  #current(): Derived {
    if (this.#derived?.revision !== this.revision) this.#derived = { revision: this.revision };
    return this.#derived;
  }

  /**
   * The value with these changes. A transaction that reads its writes needs the same one each time.
   *
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`,
   * `KHONSU_CONSTRAINT_VIOLATED`
   */
  appliedTo(base: StoredValue | undefined, name: string): StoredValue | undefined {
    const derived = this.#current();
    if (derived.applied === undefined || derived.applied.base !== base)
      derived.applied = { base, result: this.#apply(base, name) };
    return derived.applied.result;
  }

  #apply(base: StoredValue | undefined, name: string): StoredValue | undefined {
    if (base === undefined && this.rows.every(({ cells }) => cells === undefined)) return undefined;
    const { keyColumn } = this;
    const value = base ?? emptyBatchOf(this.schema);
    checkKeyColumn(value, keyColumn, name);
    const table = tableToChange(value, keyColumnIndex(value.schema, keyColumn, name), keyColumn);
    const { rows, sources } = this.convertedTo(emptyTable(name, table.schema, undefined, keyColumn));
    const result = table.apply(rows, sources, name);
    // Nothing has changed, regardless of the value's representation.
    return result === table ? value : result;
  }

  /** Equal for changes that have the same columns. Those of a deletion are the key's. */
  columnsNameOf(change: PendingRow): string {
    if (change.cells === undefined) return "key";
    return change.cells.includes(undefined) ? this.#positionsIn(change).join() : "all";
  }

  /** Like comparing the results of `columnsNameOf`, which cost more than encoding a row. */
  haveSameColumns({ cells: a }: PendingRow, { cells: b }: PendingRow): boolean {
    if (a === undefined || b === undefined) return a === b;
    for (let i = 0; i < a.length; i++) if ((a[i] === undefined) !== (b[i] === undefined)) return false;
    return true;
  }

  #positionsIn({ cells }: PendingRow): readonly number[] {
    if (cells === undefined) return positionsOf(this.table.keyColumns);
    return cells.flatMap((cell, position) => (cell === undefined ? [] : [position]));
  }

  /** @param changes at least one, all with the same `columnsNameOf` */
  project(changes: readonly PendingRow[]): ProjectedRows {
    const { schema, keyColumns } = this.table;
    const { cells } = changes[0]!;
    if (cells !== undefined && !cells.includes(undefined))
      return { schema, rows: changes.map((change) => change.cells as CellRow), sources: this.sources };
    const positions = this.#positionsIn(changes[0]!);
    const projected = projectionOf(schema, positions);
    const rows = changes.map(({ key, cells }) =>
      cells === undefined ? cellsOfKey(schema, keyColumns, key!) : positions.map((at) => cells[at]!),
    );
    const columnsOf = ({ data }: RecordBatch) => positions.map((at) => data.children[at]!);
    const sources = this.sources.map((source) => batchOfColumns(projected, columnsOf(source)));
    return { schema: projected, rows, sources };
  }
}

/** @internal */
export function batchOfProjected({ schema, rows, sources }: ProjectedRows): RecordBatch {
  const store = new RowStore({ schema, metadata: new Map() });
  if (store.ordered === undefined) return store.batchOfRows(rows);
  // Ordered dictionaries have the values of the sources first, and then the others by their arrival (AV-24).
  const columns = store.types.map((type, i) => type.build(rows.map((cells) => cells[i]!)));
  return store.batchOfRows(rows, store.orderedWith([...sources, batchOfColumns(store.schema, columns)]));
}

const projections = new WeakMap<Schema, Map<string, Schema>>();

function projectionOf(schema: Schema, positions: readonly number[]): Schema {
  const known = projections.get(schema) ?? new Map<string, Schema>();
  const name = positions.join();
  if (!known.has(name)) {
    known.set(name, new Schema(positions.map((position) => schema.fields[position]!)));
    projections.set(schema, known);
  }
  return known.get(name)!;
}

const EMPTY_TABLES_MAX = 16;
const emptyTables = new WeakMap<Schema, Table[]>();

/**
 * A table without rows, which nobody changes. It is kept, because row types are bound to it.
 *
 * @internal
 * @param name for the messages of errors until the next call
 * @param definition is ignored if it has another key
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`
 */
export function emptyTable(
  name: string,
  schema: Schema,
  definition: TableDefinition | undefined,
  keyColumn: string,
): Table {
  const known = emptyTables.get(schema) ?? [];
  let table = known.find((each) => each.definition === definition && each.keyColumn === keyColumn);
  if (table === undefined) {
    if (definition !== undefined && !isSameKeyName(keyNameOf(definition.key), keyColumn))
      return emptyTable(name, schema, undefined, keyColumn);
    table = new Table(name, new RowStore({ schema, metadata: new Map() }), keyColumn, definition);
    emptyTables.set(schema, [table, ...known].slice(0, EMPTY_TABLES_MAX));
  }
  table.name = name;
  return table;
}

/** The cells of the key columns of a row with this key. */
function cellsOfKey({ fields }: Schema, column: KeyColumns, key: KeyValue): Cell[] {
  if (typeof column === "number") return [cellOfPart(fields[column]!.type, key)];
  return splitKey(key as string).map((part, i) => cellOfPart(fields[column[i]!]!.type, part));
}

/** @param part a key, or its text */
function cellOfPart(type: DataType, part: KeyValue): Cell {
  if (DataType.isDictionary(type)) return cellOfPart(type.dictionary, part);
  if (DataType.isBool(type)) return Number(String(part) === "true");
  if (DataType.isFloat(type))
    return type.precision === Precision.HALF ? util.float64ToUint16(Number(part)) : Number(part);
  return (cellTypeOf(type).storage === "bytes" ? part : integerKey(BigInt(part))) as Cell;
}
