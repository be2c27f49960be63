/**
 * The rows that a transaction of a cluster reads or puts, or the keys that it deletes. A few rows are
 * a change record, which a table applies without building a batch. Any others are a result of
 * `encodeBatches`. The rows of a partial record lack the cells that stay as they are.
 * docs/internals/spec/change-record.md has the format.
 */
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { KhonsuError } from "@khonsu/core/errors";
import {
  ByteReader,
  ByteWriter,
  beginsWith,
  type CellRow,
  type Cells,
  decodeChanges,
  decodeSchema,
  encodeChanges,
  type FlatSchema,
  flatSchemaOf,
  IndexLayout,
  memoize,
  pooledCopy,
  positionsOf,
  sizeOfCell,
} from "@khonsu/core/internal";
import { cellsOfRow, doRowsFit } from "@khonsu/core/tables";
import {
  checkRows,
  decodeBatches,
  fromChunks,
  type KeyValue,
  keyColumnIndex,
  keysIn,
} from "@khonsu/core/values";
import { flatRules, nestedRules, nestedSchemaOf, type RowRules } from "./record-rules.ts";
import { expandSchema, shortenSchema } from "./short-schema.ts";
import { toBatch } from "./stored-value.ts";

/** "KREC". No Arrow stream begins like that. */
const MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x43);
/** "KRES": the schema has its short form. */
const SHORT_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x53);
/** "KREP": the rows may lack cells. The schema has either form. */
const PARTIAL_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x50);
/** "KREN": a nested record, whose columns need not be flat and narrow. The schema is an Arrow message. */
const NESTED_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x4e);
/** "KREQ": a nested record that is partial. */
const NESTED_PARTIAL_MARK = Uint8Array.of(0x4b, 0x52, 0x45, 0x51);
/** An Arrow message begins with this byte, and a short schema never does. */
const MESSAGE_START = 0xff;

interface RecordLimits {
  readonly bytes: number;
  readonly rowsMin: number;
  readonly rows: number;
}

/** Larger rows are faster as Arrow buffers. */
const WHOLE_LIMITS: RecordLimits = { bytes: 2 ** 16, rowsMin: 1, rows: 256 };
/** A stream of such columns is slow even without rows, as in the response to a read of an absent key. */
const NESTED_LIMITS: RecordLimits = { ...WHOLE_LIMITS, rowsMin: 0 };
/** A shard applies a larger change in slices, which it takes from a batch. */
const PARTIAL_LIMITS: RecordLimits = { bytes: 2 ** 17 - 1, rowsMin: 1, rows: 4096 };
/** A decoded row takes memory for each column, although it may lack nearly all cells. */
const CELLS_MAX = 2 ** 18;
const KNOWN_COLUMNS_MAX = 64;

/** The columns of a record. */
interface Columns {
  /** The bytes before the changes. */
  readonly header: Uint8Array;
  readonly schema: Schema;
  readonly rules: RowRules;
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
  static encode(
    schema: Schema,
    rows: readonly CellRow[],
    mayShorten = false,
    mayNest = false,
  ): Uint8Array | undefined {
    const rules = flatRules(schema);
    if (rules === undefined) return mayNest ? encodeNested(NESTED_MARK, schema, rows) : undefined;
    const short = mayShorten ? shortSchemaOf(schema) : undefined;
    const mark = short === undefined ? MARK : SHORT_MARK;
    return encodeRecord(mark, short ?? flatSchemaOf(schema)!.message, schema, rules, rows);
  }

  /** Like `encode`, for rows that have the cells of their keys, and may lack any others. */
  static encodePartial(schema: Schema, rows: readonly Cells[], mayNest = false): Uint8Array | undefined {
    const rules = flatRules(schema);
    if (rules === undefined) return mayNest ? encodeNested(NESTED_PARTIAL_MARK, schema, rows) : undefined;
    const encoded = shortSchemaOf(schema) ?? flatSchemaOf(schema)!.message;
    return encodeRecord(PARTIAL_MARK, encoded, schema, rules, rows);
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
    return RowList.hasShortSchema(bytes) || beginsWith(bytes, MARK) || RowList.isNested(bytes);
  }

  static isPartial(bytes: Uint8Array): boolean {
    return beginsWith(bytes, PARTIAL_MARK) || beginsWith(bytes, NESTED_PARTIAL_MARK);
  }

  static isNested(bytes: Uint8Array): boolean {
    return beginsWith(bytes, NESTED_MARK) || beginsWith(bytes, NESTED_PARTIAL_MARK);
  }

  /** Whether the bytes are a record whose schema may have its short form. */
  static hasShortSchema(bytes: Uint8Array): boolean {
    return beginsWith(bytes, PARTIAL_MARK) || beginsWith(bytes, SHORT_MARK);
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
      this.#batch = record.columns.rules.toBatch(record.rows as readonly CellRow[]);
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
      const limits = limitsOf(this.#bytes);
      if (this.#bytes.length > limits.bytes) throw new RangeError("it is too long");
      const reader = new ByteReader(this.#bytes, MARK.length);
      const columns = columnsAt(reader);
      const count = RowList.rowCountOf(this.#bytes);
      const width = columns.schema.fields.length;
      if (!hasRoom(limits, count, width)) throw new RangeError(`it has ${count} rows`);
      const rows = decodeChanges(reader, width).map(({ rowId, cells }) => {
        if (rowId < 0 && cells !== undefined) return cells;
        throw new RangeError("a change is not a new row");
      });
      if (!columns.rules.hold(rows, this.isPartial))
        throw new RangeError("its cells do not fit their columns");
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
  return rows >= limits.rowsMin && rows <= limits.rows && rows * columns <= CELLS_MAX;
}

function limitsOf(bytes: Uint8Array): RecordLimits {
  if (RowList.isPartial(bytes)) return PARTIAL_LIMITS;
  return RowList.isNested(bytes) ? NESTED_LIMITS : WHOLE_LIMITS;
}

function shortSchemaOf(schema: Schema): Uint8Array | undefined {
  const flat = flatSchemaOf(schema);
  return flat && shortened(flat).short;
}

function encodeNested(mark: Uint8Array, schema: Schema, rows: readonly Cells[]): Uint8Array | undefined {
  const { message, rules } = nestedSchemaOf(schema);
  return rules && encodeRecord(mark, message!, schema, rules, rows);
}

/** @param encoded the schema, in the form that the mark allows */
function encodeRecord(
  mark: Uint8Array,
  encoded: Uint8Array,
  { fields }: Schema,
  rules: RowRules,
  rows: readonly Cells[],
): Uint8Array | undefined {
  const limits = limitsOf(mark);
  if (!hasRoom(limits, rows.length, fields.length)) return undefined;
  if (sizeOfCell(rows as readonly CellRow[]) > limits.bytes) return undefined;
  if (!rules.hold(rows, limits === PARTIAL_LIMITS)) return undefined;
  writer.clear();
  for (let i = 0; i < mark.length; i++) writer.byte(mark[i]!);
  writer.blob(encoded);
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
  const isShort = beginsWith(header, PARTIAL_MARK)
    ? bytes[0] !== MESSAGE_START
    : beginsWith(header, SHORT_MARK);
  const schema = decodeSchema(isShort ? expandSchema(bytes) : bytes);
  const rules = RowList.isNested(header) ? nestedRules(schema) : flatRules(schema);
  if (rules === undefined) throw new RangeError("its columns are not flat and narrow");
  const fit = memoize((table: Schema) => doRowsFit(table, schema));
  return { header: new Uint8Array(header), schema, rules, layouts: new Map(), fit };
}
