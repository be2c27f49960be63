/**
 * The write buffer of a transaction whose table is in a shard. Its cells have the positions of an empty table
 * with the same columns, or with those of its row types while the client has not seen the table.
 */
import { DataType, type Field, Precision, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  type Cell,
  type CellRow,
  convertRows,
  float64ToUint16,
  integerKey,
  type KeyColumns,
  memoize,
  nullColumn,
  type PendingRow,
  type ProjectedRows,
  positionsOf,
  RowBuffer,
  type Savepoints,
  splitKey,
  type Table,
  writtenColumnsOf,
} from "@khonsu/core/internal";
import {
  areInterchangeable,
  batchOfColumns,
  cellTypeOf,
  columnsOfKey,
  doRowsFit,
  emptyTable,
  planTableChange,
} from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";

/** @internal */
export class ClientRows extends RowBuffer {
  /** Whether a row may lack cells, which it then takes from the committed row. */
  isPartial = false;
  /** Whether a rollback has discarded a conversion, which would otherwise be repeated after each. */
  wasRestored = false;
  /** The last result of `copyFor`, which has the revision that it was made from. */
  #copy: ClientRows | undefined = undefined;

  override write(row: PendingRow, savepoints: Savepoints): void {
    super.write(row, savepoints);
    this.isPartial ||= row.cells?.includes(undefined) === true;
  }

  /** Whether these rows and those of a table can be taken for each other. */
  hasColumnsOf({ schema }: Table): boolean {
    return areInterchangeable(schema, this.schema);
  }

  /** Columns that hold these rows and those of another row type; undefined if they have to stay apart. */
  schemaWith(other: Schema): Schema | undefined {
    // The order of a source's dictionaries would not survive a conversion.
    return this.sources.length > 0 || this.wasRestored ? undefined : unionsOf(this.table)(other).schema;
  }

  /** The columns that an absent table gets. @param wasFound whether the transaction has seen a table */
  columnsIfAbsent(wasFound: boolean): Schema {
    return (wasFound ? undefined : this.newTableSchema) ?? writtenColumnsOf(this);
  }

  /** A copy for a table with other columns. @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` */
  convertedTo(table: Table): ClientRows {
    const copy = new ClientRows(table, this.keyColumn);
    copy.fill(convertRows(this.rows, this.table, table));
    copy.inserts = this.inserts;
    copy.mayIgnore = this.mayIgnore;
    copy.newTableSchema = this.newTableSchema;
    copy.isPartial = copy.rows.some(({ cells }) => cells?.includes(undefined));
    if (doRowsFit(table.schema, this.schema)) copy.sources = this.sources.slice();
    return copy;
  }

  /** Like `convertedTo`, to read the rows. It is the same object until the next write. */
  copyFor(table: Table): ClientRows {
    const known = this.#copy;
    if (known?.table === table && known.revision === this.revision && known.keyColumn === this.keyColumn)
      return known;
    this.#copy = this.convertedTo(table);
    this.#copy.revision = this.revision;
    return this.#copy;
  }

  /** A copy in which the `nullFields` of the selected rows are cells; this buffer if they have none. */
  withNullColumns(isSelected: (row: PendingRow) => boolean): ClientRows {
    const nullsOf = (row: PendingRow) => (row.nullFields && isSelected(row) ? row.nullFields : undefined);
    if (!this.rows.some(nullsOf)) return this;
    const fields = this.rows.flatMap((row) => nullsOf(row) ?? []);
    const table = emptyTable(
      this.table.name,
      widened(this.table, new Set(fields)),
      undefined,
      this.keyColumn,
    );
    const added = table.schema.fields.slice(this.schema.fields.length);
    const copy = new ClientRows(table, this.keyColumn);
    const cellsOf = (row: PendingRow) =>
      added.map(({ name }) => (nullsOf(row)?.some((field) => field.name === name) ? null : undefined));
    copy.fill(this.rows.map((row) => row.copyWith({ cells: row.cells?.concat(cellsOf(row)) })));
    copy.sources = this.sources.map(({ data, numRows }) =>
      batchOfColumns(table.schema, [...data.children, ...added.map(({ type }) => nullColumn(type, numRows))]),
    );
    return copy;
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

/** Adds columns as a definition does, which skips known names and gives dictionaries their own ids. */
function widened({ name, schema, keyColumn }: Table, fields: Iterable<Field>): Schema {
  const key = columnsOfKey(keyColumn);
  let wide = schema;
  for (const field of fields) {
    const facts = { schema: wide, definition: undefined, hasRows: () => false, batches: () => [] };
    const change = { kind: "define", schema: new Schema([field]), key, indexes: [] } as const;
    if (!wide.names.includes(field.name)) wide = planTableChange(facts, change, name)!.schema;
  }
  return wide;
}

const unionsOf = memoize((table: Table) => memoize((other: Schema) => ({ schema: unionOf(table, other) })));

/** A column is required only if both sides require it. Undefined if one has two types. */
function unionOf(table: Table, other: Schema): Schema | undefined {
  const { schema } = table;
  const theirs = new Map(other.fields.map((field) => [field.name, field]));
  const optional = (field: Field) => (field.nullable ? field : field.clone({ nullable: true }));
  const shared = schema.fields.filter(({ name }) => theirs.has(name));
  const counterparts = shared.map(({ name }) => optional(theirs.get(name)!));
  if (!areInterchangeable(new Schema(shared.map(optional)), new Schema(counterparts))) return undefined;
  const fields = widened(table, other.fields.map(optional)).fields.map((field) =>
    theirs.get(field.name)?.nullable === false ? field : optional(field),
  );
  return fields.every((field, i) => field === schema.fields[i]) ? schema : new Schema(fields);
}

const projectionsOf = memoize((_: Schema) => new Map<string, Schema>());

function projectionOf(schema: Schema, positions: readonly number[]): Schema {
  const known = projectionsOf(schema);
  const name = positions.join();
  if (!known.has(name)) known.set(name, new Schema(positions.map((position) => schema.fields[position]!)));
  return known.get(name)!;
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
    return type.precision === Precision.HALF ? float64ToUint16(Number(part)) : Number(part);
  return (cellTypeOf(type).storage === "bytes" ? part : integerKey(BigInt(part))) as Cell;
}
