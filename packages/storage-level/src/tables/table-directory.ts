/** The directory of tables whose rows are changed by key. It decides what a group writes for each of them. */
import type { RowsMutation } from "@khonsu/core";
import { storedChunkRowsFor, TableView } from "@khonsu/core/internal";
import type { RowTable } from "@khonsu/core/values";
import type { TableHeader } from "../record.ts";
import type { Counted, RecordCounter } from "../record-counter.ts";
import type { WriteBatch } from "../write-batch.ts";
import { StoredTable, type TableWrite } from "./stored-table.ts";
import { planWrite } from "./table-change.ts";

const NO_SEGMENTS = { rows: 0, bytes: 0 };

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

  get(key: string): StoredTable | undefined {
    return this.#tables.get(key);
  }

  /** Adds the record of a table, at open. Its other records follow. */
  restore(key: string, header: TableHeader, record: Counted): void {
    this.#tables.set(key, new StoredTable(key, this.#counter, header, record));
    this.#counter.count(record);
  }

  /** Counts another record of a table, at open. @returns the table, which has to add it, if there is one */
  restorePart(key: string, record: Counted): StoredTable | undefined {
    this.#counter.count(record);
    return this.#tables.get(key);
  }

  /**
   * Writes a group's changes to a table.
   *
   * @param mutations undefined if the whole table is new
   * @returns whether the key's segments are now obsolete
   */
  change(key: string, mutations: readonly RowsMutation[] | undefined, write: TableWrite): boolean {
    const { table, timestamp } = write;
    if (mutations === undefined) return this.#writeWhole(key, write);
    const stored = this.#tables.get(key) ?? this.#create(key, write);
    const { log, header } = stored;
    const { chunkRows } = header;
    if (!log.isReplayed || !(table instanceof TableView || table.chunkPlaces === chunkRows))
      return this.#writeWhole(key, write);
    const { entries, chunks } = planWrite(mutations, chunkRows);
    if (entries.length > 0) stored.writeLog(entries, write);
    const chunkCount = chunks.size + (log.dueChunk() === undefined ? 0 : 1);
    // The rows may be wider than at first. Smaller chunks cost nothing extra when all are written anyway.
    if (chunkCount > 0 && chunkCount * chunkRows >= table.places && chunkRowsFor(table) < chunkRows)
      return this.#writeWhole(key, write);
    const areSegmentsObsolete = chunkCount > 0 && writeChunks(stored, chunks, write);
    const hasTrimmed = stored.trim(write);
    const isSame = header.keyColumn === table.keyColumn && header.definition === table.definition;
    // The table's last commit is the highest timestamp among its records.
    const isDated = header.timestamp === timestamp || (entries.length > 0 && !hasTrimmed);
    if (!isSame || !isDated) stored.writeHeader(write);
    return areSegmentsObsolete;
  }

  /** Deletes all records of the table, if there is one. */
  delete(key: string, batch: WriteBatch): void {
    this.#tables.get(key)?.deleteAll(batch);
    this.#tables.delete(key);
  }

  #create(key: string, write: TableWrite): StoredTable {
    const { table, timestamp } = write;
    const header = { timestamp, chunkRows: chunkRowsFor(table), keyColumn: table.keyColumn };
    const stored = new StoredTable(key, this.#counter, header);
    stored.writeHeader(write);
    this.#tables.set(key, stored);
    return stored;
  }

  #writeWhole(key: string, write: TableWrite): true {
    this.delete(key, write.batch);
    const stored = this.#create(key, write);
    const count = Math.max(1, Math.ceil(write.table.places / stored.header.chunkRows));
    const whole = { ...write, segments: NO_SEGMENTS };
    for (let number = 0; number < count; number++) stored.writeChunk(number, whole);
    return true;
  }
}

/** Writes these chunks, and those that are due. @returns whether chunks now replace all segments */
function writeChunks(stored: StoredTable, chunks: ReadonlySet<number>, write: TableWrite): boolean {
  const { log } = stored;
  const writeNow = (number: number) => {
    stored.writeChunk(number, write);
    log.markClean(number, 0);
  };
  chunks.forEach(writeNow);
  let count = chunks.size;
  for (let number = log.dueChunk(); number !== undefined; number = log.dueChunk(), count++)
    log.markClean(number, stored.writeChunk(number, write));
  // A few rows that never change must not keep large segments on disk.
  const rest = write.segments.bytes === 0 ? undefined : stored.lastInSegments(write.segments);
  rest?.slice(0, count).forEach(writeNow);
  // SF-12: only a chunk with rows holds the order of ordered dictionaries, which the log relies on.
  while (!stored.hasRowsInChunks && log.oldestDirty !== undefined) writeNow(log.oldestDirty);
  log.limitDebt(stored.chunkBytes);
  return rest !== undefined && rest.length <= count;
}

function chunkRowsFor(table: RowTable): number {
  return table instanceof TableView ? storedChunkRowsFor(table.rows()) : table.chunkPlaces;
}
