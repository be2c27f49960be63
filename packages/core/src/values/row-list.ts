/**
 * The rows that a transaction of a cluster reads or puts, or the keys that it deletes. A few rows with flat
 * columns are a change record, which a table applies without building a batch. Any others are a result of
 * `encodeBatches`. The rows of a partial record lack the cells that stay as they are.
 * docs/internals/spec/change-record.md has the format.
 */
import { Data, type DataType, type RecordBatch, type Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { memoize } from "../arrow/memoize.ts";
import { doRowsFit } from "../arrow/schema.ts";
import { keysIn } from "../engine/batch-keys.ts";
import { type Cell, type CellRow, type Cells, sizeOfCell } from "../engine/cells/cell.ts";
import { ByteReader, ByteWriter } from "../engine/cells/cell-codec.ts";
import { cellsOfRow, cellTypeOf } from "../engine/cells/cell-types.ts";
import { type CellType, readNaN, writeNaN } from "../engine/cells/flat-cells.ts";
import { decodeChanges, encodeChanges } from "../engine/change-record.ts";
import { IndexLayout } from "../engine/indexes/index-layout.ts";
import { KhonsuError } from "../errors.ts";
import { type FlatSchema, flatSchemaOf } from "../ipc/flat-schema.ts";
import { beginsWith } from "../ipc/flat-stream.ts";
import { decodeBatches, decodeSchema } from "../ipc/ipc.ts";
import { pooledCopy } from "../ipc/pooled-bytes.ts";
import { keyColumnIndex, positionsOf } from "../table/key-column.ts";
import { expandSchema, shortenSchema } from "./short-schema.ts";
import { fromChunks, toBatch } from "./stored-value.ts";

/** "KREC". No Arrow stream begins like that. */
const MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x43);
/** "KRES": the schema has its short form. */
const SHORT_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x53);
/** "KREP": the rows may lack cells. The schema has either form. */
const PARTIAL_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x50);
/** An Arrow message begins with this byte, and a short schema never does. */
const MESSAGE_START = 0xff;

interface RecordLimits {
  readonly bytes: number;
  readonly rows: number;
}

/** Larger rows are faster as Arrow buffers. */
const WHOLE_LIMITS: RecordLimits = { bytes: 2 ** 16, rows: 256 };
/** A shard applies a larger change in slices, which it takes from a batch. */
const PARTIAL_LIMITS: RecordLimits = { bytes: 2 ** 17 - 1, rows: 4096 };
/** A decoded row takes memory for each column, although it may lack nearly all cells. */
const CELLS_MAX = 2 ** 18;
/** A null takes two bytes in a record, and the width of its column in a table. */
const COLUMN_WIDTH_MAX = 256;
const KNOWN_COLUMNS_MAX = 64;

/** The columns of a record. */
interface Columns {
  /** The bytes before the changes. */
  readonly header: Uint8Array;
  readonly schema: Schema;
  readonly types: readonly CellType[];
  /** By the name of the key. */
  readonly layouts: Map<string, IndexLayout>;
  readonly fit: (table: Schema) => boolean;
}

interface KeysBy {
  readonly keyColumn: string;
  readonly keys: (KeyValue | null)[];
}

/** The most recently used come first. */
const known: Columns[] = [];
const writer = new ByteWriter();
const shortened = memoize((flat: FlatSchema) => ({ short: shortenSchema(flat) }));

/**
 * It decodes the bytes at their first use. The members throw `KHONSU_STORAGE_CORRUPT` if that fails.
 *
 * @internal
 */
export class RowList {
  readonly #bytes: Uint8Array;
  #record: { readonly columns: Columns; readonly rows: readonly Cells[] } | undefined = undefined;
  #keys: KeysBy | undefined = undefined;
  #batch: RecordBatch | undefined = undefined;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** The rows as a change record; undefined if they do not suit one. */
  static encode(schema: Schema, rows: readonly CellRow[], mayShorten = false): Uint8Array | undefined {
    const short = mayShorten ? shortSchemaOf(schema) : undefined;
    return encodeRecord(short === undefined ? MARK : SHORT_MARK, schema, short, rows, WHOLE_LIMITS);
  }

  /** Like `encode`, for rows that have the cells of their keys, and may lack any others. */
  static encodePartial(schema: Schema, rows: readonly Cells[]): Uint8Array | undefined {
    return encodeRecord(PARTIAL_MARK, schema, shortSchemaOf(schema), rows, PARTIAL_LIMITS);
  }

  /**
   * The list of a result of `encodePartial`, without decoding it. Only cells that would be decoded unchanged
   * are encoded, so the rows are those that any other process gets (TX-41).
   */
  static ofEncoded(bytes: Uint8Array, rows: readonly Cells[], keys: KeysBy): RowList {
    const list = new RowList(bytes);
    list.#record = { columns: columnsAt(new ByteReader(bytes, MARK.length)), rows };
    list.#keys = keys;
    return list;
  }

  static isRecord(bytes: Uint8Array): boolean {
    return RowList.isPartial(bytes) || beginsWith(bytes, SHORT_MARK) || beginsWith(bytes, MARK);
  }

  static isPartial(bytes: Uint8Array): boolean {
    return beginsWith(bytes, PARTIAL_MARK);
  }

  /** Whether the bytes are a record whose schema may have its short form. */
  static hasShortSchema(bytes: Uint8Array): boolean {
    return RowList.isPartial(bytes) || beginsWith(bytes, SHORT_MARK);
  }

  /** The number of rows that a record claims to have, without decoding them. 0 if it is corrupt. */
  static rowCountOf(record: Uint8Array): number {
    try {
      const reader = new ByteReader(record, MARK.length);
      const schemaBytes = reader.count();
      // The format of the changes follows the schema.
      reader.position += schemaBytes + 1;
      return reader.count();
    } catch (error) {
      if (error instanceof RangeError) return 0;
      throw error;
    }
  }

  get isPartial(): boolean {
    return RowList.isPartial(this.#bytes);
  }

  /** The cells that each row is given; undefined unless the bytes are a change record. */
  get changes(): readonly Cells[] | undefined {
    return this.#decoded()?.rows;
  }

  /** Like `changes`, unless the record is partial. */
  get rows(): readonly CellRow[] | undefined {
    return this.isPartial ? undefined : (this.changes as readonly CellRow[] | undefined);
  }

  /** Like `rows`, of any bytes. @throws KhonsuError as `batch` */
  get cells(): readonly CellRow[] {
    if (this.rows !== undefined) return this.rows;
    const { batch } = this;
    return Array.from({ length: batch.numRows }, (_, row) => cellsOfRow(batch.schema, batch, row));
  }

  get schema(): Schema {
    return (this.#decoded()?.columns ?? this.batch).schema;
  }

  /** Whether a table with these columns takes the rows without a conversion. */
  fits(table: Schema): boolean {
    return this.#decoded()?.columns.fit(table) ?? doRowsFit(table, this.batch.schema);
  }

  /** A partial record has none. @throws KhonsuError `KHONSU_INVALID_BATCH` */
  get batch(): RecordBatch {
    if (this.#batch !== undefined) return this.#batch;
    if (this.isPartial) throw notRows(new RangeError("only a table can complete its rows"));
    const record = this.#decoded();
    if (record === undefined) {
      const batches = decodeBatches(this.#bytes);
      for (const batch of batches) checkRows(batch);
      this.#batch = toBatch(fromChunks(batches));
    } else {
      const { schema, types } = record.columns;
      const columns = types.map((type, i) => type.build(record.rows.map((cells) => cells[i]!)));
      this.#batch = batchOfColumns(schema, columns);
    }
    return this.#batch;
  }

  /** The caller must not change the array. @throws KhonsuError as `keysIn` */
  keys(keyColumn: string, name: string): (KeyValue | null)[] {
    const record = this.#decoded();
    if (record === undefined) return keysIn(this.batch, keyColumn, name);
    if (this.#keys?.keyColumn === keyColumn) return this.#keys.keys;
    const { layouts, schema } = record.columns;
    if (!layouts.has(keyColumn)) {
      const on = positionsOf(keyColumnIndex(schema, keyColumn, name)).map((at) => schema.fields[at]!.name);
      if (layouts.size >= KNOWN_COLUMNS_MAX) layouts.clear();
      layouts.set(keyColumn, new IndexLayout(schema, on, { name: "", on, unique: true }));
    }
    const layout = layouts.get(keyColumn)!;
    const keys = record.rows.map((cells) => {
      for (const at of layout.positions)
        if (cells[at] === undefined) throw notRows(new RangeError("a row lacks a cell of its key"));
      return layout.keyOf(cells);
    });
    this.#keys = { keyColumn, keys };
    return keys;
  }

  #decoded() {
    if (this.#record !== undefined || !RowList.isRecord(this.#bytes)) return this.#record;
    try {
      const { isPartial } = this;
      const limits = isPartial ? PARTIAL_LIMITS : WHOLE_LIMITS;
      if (this.#bytes.length > limits.bytes) throw new RangeError("it is too long");
      const reader = new ByteReader(this.#bytes, MARK.length);
      const columns = columnsAt(reader);
      const count = RowList.rowCountOf(this.#bytes);
      if (!hasRoom(limits, count, columns.types.length)) throw new RangeError(`it has ${count} rows`);
      const rows = decodeChanges(reader, columns.types.length).map(({ rowId, cells }) => {
        if (rowId < 0 && cells !== undefined && fits(cells, columns.types, columns.schema, isPartial))
          return cells;
        throw new RangeError("a change is not a row with a fitting value for each column");
      });
      if (!reader.isAtEnd) throw new RangeError("bytes follow its end");
      this.#record = { columns, rows };
      return this.#record;
    } catch (cause) {
      throw notRows(cause);
    }
  }
}

function notRows(cause: unknown): KhonsuError {
  return new KhonsuError("KHONSU_STORAGE_CORRUPT", "Cannot decode rows: not a change record", { cause });
}

function hasRoom(limits: RecordLimits, rows: number, columns: number): boolean {
  return rows > 0 && rows <= limits.rows && rows * columns <= CELLS_MAX;
}

function shortSchemaOf(schema: Schema): Uint8Array | undefined {
  const flat = flatSchemaOf(schema);
  return flat && shortened(flat).short;
}

/** @param short the schema in its short form; undefined for the long one */
function encodeRecord(
  mark: Uint8Array,
  schema: Schema,
  short: Uint8Array | undefined,
  rows: readonly Cells[],
  limits: RecordLimits,
): Uint8Array | undefined {
  const types = recordTypesOf(schema);
  if (types === undefined || !hasRoom(limits, rows.length, types.length)) return undefined;
  if (sizeOfCell(rows as readonly CellRow[]) > limits.bytes) return undefined;
  if (!rows.every((cells) => fits(cells, types, schema, mark === PARTIAL_MARK))) return undefined;
  writer.clear();
  for (let i = 0; i < mark.length; i++) writer.byte(mark[i]!);
  writer.blob(short ?? flatSchemaOf(schema)!.message);
  encodeChanges(
    writer,
    rows.map((cells) => ({ rowId: -1, key: undefined, cells })),
  );
  return writer.length <= limits.bytes ? pooledCopy(writer.bytes.subarray(0, writer.length)) : undefined;
}

function columnsAt(reader: ByteReader): Columns {
  const length = reader.count();
  const { bytes, position } = reader;
  reader.position += length;
  const at = known.findIndex(({ header }) => beginsWith(bytes, header));
  // The tables of one transaction take turns, and reordering them would gain nothing.
  if (at >= 0 && at < KNOWN_COLUMNS_MAX / 4) return known[at]!;
  known.unshift(at < 0 ? columnsOf(bytes.subarray(0, reader.position), position) : known.splice(at, 1)[0]!);
  known.length = Math.min(known.length, KNOWN_COLUMNS_MAX);
  return known[0]!;
}

/** @param from the position of the schema */
function columnsOf(header: Uint8Array, from: number): Columns {
  const bytes = header.subarray(from);
  const isShort = RowList.isPartial(header) ? bytes[0] !== MESSAGE_START : RowList.hasShortSchema(header);
  const schema = decodeSchema(isShort ? expandSchema(bytes) : bytes);
  const types = recordTypesOf(schema);
  if (types === undefined) throw new RangeError("its columns are not flat and narrow");
  const fit = memoize((table: Schema) => doRowsFit(table, schema));
  return { header: new Uint8Array(header), schema, types, layouts: new Map(), fit };
}

const recordTypes = new WeakMap<Schema, readonly CellType[] | undefined>();

/** Undefined if the columns suit no record. A key is found by their names, so these must differ. */
function recordTypesOf(schema: Schema): readonly CellType[] | undefined {
  if (!recordTypes.has(schema)) {
    const isNarrow = schema.fields.every(({ type }) => new Data(type, 0, 0, 0).stride <= COLUMN_WIDTH_MAX);
    const hasNames = new Set(schema.names).size === schema.fields.length;
    const isSuitable = isNarrow && hasNames && flatSchemaOf(schema) !== undefined;
    recordTypes.set(schema, isSuitable ? schema.fields.map(({ type }) => cellTypeOf(type)) : undefined);
  }
  return recordTypes.get(schema);
}

/** Whether a table that stores the cells would read the same ones. Its indexes rely on that. */
function fits(cells: Cells, types: readonly CellType[], { fields }: Schema, isPartial: boolean): boolean {
  for (let i = 0; i < types.length; i++) {
    const cell = cells[i];
    if (cell === undefined) {
      if (isPartial) continue;
      return false;
    }
    const type = types[i]!;
    if (cell === null ? !fields[i]!.nullable : !type.accepts(cell)) return false;
    if (type.storage === "float" ? cell !== null && !isExact(cell, type.type) : Object.is(cell, -0))
      return false;
  }
  return true;
}

const [float32, float64] = [new Float32Array(1), new Float64Array(1)];

function isExact(cell: Cell, { ArrayType }: DataType): boolean {
  const probe = ArrayType === Float32Array ? float32 : float64;
  if (typeof cell === "bigint") writeNaN(probe, 0, cell);
  else probe[0] = cell as number;
  return (Number.isNaN(probe[0]) ? readNaN(probe, 0) : probe[0]) === cell;
}
