/**
 * The directory of tables whose rows were changed by key. A change writes a record for each changed row,
 * keyed by its row id. When too many rows of a chunk have records, the next change writes the chunk instead
 * and deletes them (SF-11). So a change of one row writes about as much as the row, and a table opens about
 * as quickly as one that was written whole.
 *
 * Rows that were never changed are stored in the key's segments. Once chunks cover all their row ids, the
 * segments are deleted.
 */
import type { CommitTimestamp } from "@khonsu/core";
import type { RowTable } from "@khonsu/core/values";
import { numberedKey, TAG } from "./key-codec.ts";
import { encodeMissing, encodeTable, type TableHeader } from "./record.ts";
import type { Counted, RecordCounter } from "./record-counter.ts";
import { type Part, packed } from "./segments/segment-part.ts";
import { placesByChunk, type TableChange } from "./table-change.ts";
import type { WriteBatch } from "./write-batch.ts";

interface StoredTable extends TableHeader {
  /** The record of the table itself. */
  record: Counted;
  definition?: string | undefined;
  /** Keyed by chunk number. */
  readonly chunks: Map<number, Counted>;
  /** The row records by row id, for each chunk that has any. */
  readonly rows: Map<number, Map<number, Counted>>;
}

/** A table change that is being written. */
interface Write {
  readonly key: string;
  readonly stored: StoredTable;
  readonly table: RowTable;
  readonly timestamp: CommitTimestamp;
  readonly batch: WriteBatch;
  /** The number of rows in the key's segments. */
  readonly inSegments: number;
}

/** A chunk is written when one row in this many has a record. */
const ROWS_A_RECORD = 32;
const RECORDS_MIN = 16;

export class TableDirectory {
  readonly #counter: RecordCounter;
  readonly #tables = new Map<string, StoredTable>();

  constructor(counter: RecordCounter) {
    this.#counter = counter;
  }

  has(key: string): boolean {
    return this.#tables.has(key);
  }

  keys(): IterableIterator<string> {
    return this.#tables.keys();
  }

  header(key: string): TableHeader | undefined {
    return this.#tables.get(key);
  }

  /** Adds the record of a table, at open. Those of its chunks and rows follow. */
  restore(key: string, header: TableHeader, record: Counted): void {
    this.#tables.set(key, { ...header, record, chunks: new Map(), rows: new Map() });
    this.#counter.count(record);
  }

  /** @returns false if there is no such table */
  restoreChunk(key: string, number: number, record: Counted): boolean {
    const stored = this.#tables.get(key);
    stored?.chunks.set(number, record);
    this.#counter.count(record);
    return stored !== undefined;
  }

  /** @returns false if there is no such table */
  restoreRow(key: string, place: number, record: Counted): boolean {
    const stored = this.#tables.get(key);
    if (stored !== undefined) recordsOf(stored, Math.floor(place / stored.chunkPlaces)).set(place, record);
    this.#counter.count(record);
    return stored !== undefined;
  }

  /**
   * Writes a group's changes to a table.
   *
   * @param inSegments the number of rows in the key's segments
   * @returns whether the segments are still needed
   */
  change(
    key: string,
    { changed, addedFrom, table }: TableChange,
    inSegments: number,
    timestamp: CommitTimestamp,
    batch: WriteBatch,
  ): boolean {
    const known = this.#tables.get(key);
    const isSame = known?.chunkPlaces === table.chunkPlaces && known.keyColumn === table.keyColumn;
    const isWhole = changed === undefined || (known !== undefined && !isSame);
    if (isWhole) this.delete(key, batch);
    const stored = this.#tables.get(key) ?? this.#create(key, table, timestamp, batch);
    const { definition } = table;
    if (stored.definition !== definition) {
      stored.definition = definition;
      this.#rewriteHeader(key, stored, timestamp, batch);
    }
    const write = { key, stored, table, timestamp, batch, inSegments: isWhole ? 0 : inSegments };
    if (isWhole) {
      const chunks = Math.max(1, Math.ceil(table.places / table.chunkPlaces));
      for (let number = 0; number < chunks; number++) this.#writeChunk(write, number);
      return false;
    }
    for (const [number, places] of placesByChunk(changed, addedFrom, table))
      this.#change(write, number, places);
    return !isCovered(stored, inSegments);
  }

  /** Deletes all records of the table, if there is one. */
  delete(key: string, batch: WriteBatch): void {
    const stored = this.#tables.get(key);
    if (stored === undefined) return;
    this.#tables.delete(key);
    this.#discard(numberedKey(TAG.table, key, 0), stored.record, batch);
    for (const [number, record] of stored.chunks)
      this.#discard(numberedKey(TAG.chunk, key, number), record, batch);
    for (const number of [...stored.rows.keys()]) this.#discardRows(key, stored, number, batch);
  }

  #create(key: string, table: RowTable, timestamp: CommitTimestamp, batch: WriteBatch): StoredTable {
    const { chunkPlaces, keyColumn, definition } = table;
    const header = { timestamp, chunkPlaces, keyColumn, definition };
    const record = this.#putHeader(key, header, batch);
    const stored = { ...header, record, chunks: new Map(), rows: new Map() };
    this.#tables.set(key, stored);
    return stored;
  }

  #rewriteHeader(key: string, stored: StoredTable, timestamp: CommitTimestamp, batch: WriteBatch): void {
    const record = this.#putHeader(key, { ...stored, timestamp }, batch);
    this.#counter.uncount(stored.record);
    stored.record = record;
  }

  #putHeader(key: string, header: TableHeader, batch: WriteBatch): Counted {
    return this.#counter.put(
      numberedKey(TAG.table, key, 0),
      encodeTable(header),
      { rows: 0, schema: 0 },
      batch,
    );
  }

  #change(write: Write, number: number, places: readonly number[]): void {
    const { key, stored, table, timestamp, batch } = write;
    const records = recordsOf(stored, number);
    const added = places.reduce((sum, place) => sum + (records.has(place) ? 0 : 1), 0);
    if (records.size + added >= Math.max(RECORDS_MIN, table.chunkPlaces / ROWS_A_RECORD)) {
      this.#writeChunk(write, number);
      return;
    }
    for (const place of places) {
      const part = table.has(place) ? packed([table.rowsAt([place])])[0] : undefined;
      const former = records.get(place);
      const recordKey = numberedKey(TAG.row, key, place);
      records.set(place, this.#counter.write(recordKey, part, timestamp, batch));
      if (former !== undefined) this.#counter.uncount(former);
    }
  }

  /** Writes a chunk that replaces the records of its rows. */
  #writeChunk(write: Write, number: number): void {
    const { key, stored, table, timestamp, batch, inSegments } = write;
    this.#discardRows(key, stored, number, batch);
    const former = stored.chunks.get(number);
    const recordKey = numberedKey(TAG.chunk, key, number);
    const chunk = table.chunk(number);
    // Without rows a chunk has a record only if it hides rows of a segment. The first chunk always has one,
    // since it has the schema of an empty table.
    if (chunk === undefined && number > 0 && number * table.chunkPlaces >= inSegments) {
      if (former === undefined) return;
      stored.chunks.delete(number);
      this.#discard(recordKey, former, batch);
      this.#rewriteHeader(key, stored, timestamp, batch);
      return;
    }
    const [part] = packed([chunk?.rows ?? table.rowsAt([])]);
    const missing = encodeMissing(chunk?.missing ?? []);
    const { pieces, bytes } = part!;
    const whole: Part = { ...part!, pieces: [missing, ...pieces], bytes: missing.byteLength + bytes };
    stored.chunks.set(number, this.#counter.write(recordKey, whole, timestamp, batch));
    if (former !== undefined) this.#counter.uncount(former);
  }

  #discardRows(key: string, stored: StoredTable, number: number, batch: WriteBatch): void {
    for (const [place, record] of stored.rows.get(number) ?? [])
      this.#discard(numberedKey(TAG.row, key, place), record, batch);
    stored.rows.delete(number);
  }

  #discard(recordKey: Uint8Array, record: Counted, batch: WriteBatch): void {
    this.#counter.uncount(record);
    batch.delete(recordKey);
  }
}

function recordsOf({ rows }: StoredTable, number: number): Map<number, Counted> {
  let records = rows.get(number);
  if (records === undefined) {
    records = new Map();
    rows.set(number, records);
  }
  return records;
}

/** Whether chunks cover all row ids of the segments, and hold the schema. */
function isCovered({ chunks, chunkPlaces }: StoredTable, inSegments: number): boolean {
  const needed = Math.max(1, Math.ceil(inSegments / chunkPlaces));
  if (chunks.size < needed) return false;
  for (let number = 0; number < needed; number++) if (!chunks.has(number)) return false;
  return true;
}
