/**
 * Batches that hold plain rows and build their Arrow columns lazily. For a record of a few fields the columns
 * cost ten times as much as the record, in time and in memory, and most are only read back as records.
 *
 * To apache-arrow such a batch looks like any other: its `data` is a `Data` whose children are built on first
 * access. The rows are then released, so a batch never holds both.
 */
import { Data, RecordBatch, type Schema, type Struct } from "apache-arrow";
import { bufferBytes } from "../arrow/logical-size.ts";
import { CHECKED } from "../arrow/make-batch.ts";

/** The values of a row by column name, as a codec reads them from the columns. */
export type StoredRow = Readonly<Record<string, unknown>>;

/** Makes the columns that hold the rows. */
export type MakeColumns = (rows: readonly StoredRow[]) => Data[];

const NONE: readonly never[] = [];
const CELL_BYTES = 8;

/** The rows of a batch, with the properties of `Data` for a struct without nulls. */
class StoredRows {
  readonly type: Struct;
  readonly dictionary = undefined;
  readonly offset = 0;
  readonly length: number;
  readonly _nullCount = 0;
  readonly stride = 1;
  readonly variadicBuffers = NONE;
  #rows: readonly StoredRow[] | undefined;
  #columns: Data[] | undefined = undefined;
  readonly #make: MakeColumns;

  constructor(type: Struct, rows: readonly StoredRow[], make: MakeColumns) {
    this.type = type;
    this.length = rows.length;
    this.#rows = rows;
    this.#make = make;
  }

  /** The rows; undefined once the columns have been made. */
  get rows(): readonly StoredRow[] | undefined {
    return this.#rows;
  }

  get children(): Data[] {
    if (this.#columns === undefined) {
      this.#columns = this.#make(this.#rows!);
      this.#rows = undefined;
    }
    return this.#columns;
  }
}

Object.setPrototypeOf(StoredRows.prototype, Data.prototype);

/** A batch with the properties that apache-arrow's constructor sets, in their order. */
class KeptBatch {
  readonly schema: Schema;
  readonly data: StoredRows;
  _metadata: Map<string, string> | undefined = undefined;
  readonly [CHECKED] = true;

  constructor(schema: Schema, data: StoredRows) {
    this.schema = schema;
    this.data = data;
  }

  get metadata(): Map<string, string> {
    this._metadata ??= new Map();
    return this._metadata;
  }
}

Object.setPrototypeOf(KeptBatch.prototype, RecordBatch.prototype);

/** A validated batch of rows that are no longer modified. */
export function keptBatch(
  schema: Schema,
  struct: Struct,
  rows: readonly StoredRow[],
  make: MakeColumns,
): RecordBatch {
  return new KeptBatch(schema, new StoredRows(struct, rows, make)) as unknown as RecordBatch;
}

/** The plain rows of a batch, if it still holds them. */
export function storedRowsOf(batch: RecordBatch): readonly StoredRow[] | undefined {
  const data: unknown = batch.data;
  return data instanceof StoredRows ? data.rows : undefined;
}

/** About the bytes that a batch holds. Plain rows are measured as they are, without making their columns. */
export function heldBytes(batch: RecordBatch): number {
  const rows = storedRowsOf(batch);
  if (rows === undefined) return bufferBytes(batch.data);
  let bytes = 0;
  for (const row of rows) {
    for (const name in row) {
      const value = row[name];
      bytes += CELL_BYTES + (typeof value === "string" || value instanceof Uint8Array ? value.length : 0);
    }
  }
  return bytes;
}
