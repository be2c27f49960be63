/** The directory of tables whose rows are changed by key. It decides what a group writes for each of them. */
import type { RowsMutation } from "@khonsu/core";
import { blocksOfChunks, CHUNK_ROWS } from "@khonsu/core/internal";
import { BlockWrite } from "../images/block-write.ts";
import { COMMIT_FILE_BYTES_MIN, flatLocations, Packer } from "../images/pack.ts";
import { rowSizeOf } from "../images/row-size.ts";
import { ImageWrite } from "../images/stored-image.ts";
import type { TableHeader } from "../record.ts";
import type { Counted, RecordCounter } from "../record-counter.ts";
import type { WriteBatch } from "../write-batch.ts";
import { builtParts, StoredTable } from "./stored-table.ts";
import { planWrite, sourceOf, stateAfter, type TableChange, type WritePlan } from "./table-change.ts";

/** A commit leaves the indexes to a checkpoint if it would have to write more of their pages. */
const COMMIT_PAGES_MAX = 32;

export class TableDirectory {
  /** Whether large packs can be files. */
  hasFiles = false;
  /** The highest number of a pack, in any table or file. */
  lastPack = 0;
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

  values(): IterableIterator<StoredTable> {
    return this.#tables.values();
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

  newPacker(): Packer {
    return new Packer(() => ++this.lastPack, this.hasFiles);
  }

  /** Adds a table without records, which the caller must `change` next. */
  create(key: string): StoredTable {
    const stored = new StoredTable(key, this.#counter, {
      timestamp: 0,
      chunkRows: CHUNK_ROWS,
      keyColumn: "",
    });
    this.#tables.set(key, stored);
    return stored;
  }

  /** Writes a group's changes to a table. @param timestamp that of the last of them */
  change(stored: StoredTable, { mutations, last }: TableChange, timestamp: number, batch: WriteBatch): void {
    stored.timestamp = timestamp;
    stored.source = sourceOf(last);
    stored.writeHeader(last.table, batch);
    if (mutations === undefined) this.#writeImage(stored, last, batch);
    else {
      const plan = planWrite(mutations);
      if (plan.chunks.size === 0) stored.writeLog(plan, undefined, batch);
      else this.#writeChunks(stored, plan, last, batch);
    }
  }

  /** Deletes all records of the table, if there is one. */
  delete(key: string, batch: WriteBatch): void {
    this.#tables.get(key)?.deleteAll(batch);
    this.#tables.delete(key);
  }

  /** For a commit that has made a new table. */
  #writeImage(stored: StoredTable, last: RowsMutation, batch: WriteBatch): void {
    const state = stateAfter(last, stored.timestamp);
    const image = new ImageWrite(state, COMMIT_PAGES_MAX, (blocks) => stored.reusableAmong(blocks));
    this.#save(stored, image, batch);
    stored.writeImage(image, stored.timestamp, batch);
    stored.noteParts(image.hasIndexes ? builtParts(state.table!) : 0);
    stored.rewrittenBytes = 0;
  }

  #writeChunks(stored: StoredTable, plan: WritePlan, last: RowsMutation, batch: WriteBatch): void {
    const { rows, table } = stateAfter(last, stored.timestamp, plan.chunks);
    const numbers = [...plan.chunks].sort((a, b) => a - b);
    const rowsIn = (number: number) => rows.chunks[number]?.numRows ?? 0;
    const chunks = numbers.filter((number) => rowsIn(number) > 0);
    const blocks = blocksOfChunks(rows, chunks);
    const write = new BlockWrite(blocks, stored.locationsOf(blocks));
    this.#save(stored, write, batch);
    const { locations } = write;
    const numRows = chunks.reduce((sum, number) => sum + rowsIn(number), 0);
    // The rows that the table had so far may be few, and no guide to its size.
    if (numRows > 0) stored.rowSize = rowSizeOf(locations, rows.types.length, numRows);
    const replaced = {
      chunks,
      blocks: flatLocations(locations),
      emptied: numbers.filter((number) => rowsIn(number) === 0),
      changedRows: plan.changedRows,
      nextRowId: last.table.places,
      sizeBound: table?.sizeBound,
    };
    stored.writeLog({ entries: plan.entries, replaced }, write.saved, batch);
  }

  /** Adds the blocks to the batch, which then waits for the files among their packs. */
  #save(stored: StoredTable, write: Pick<BlockWrite, "saving">, batch: WriteBatch): void {
    const packer = this.newPacker();
    const flush = () => {
      const pack = packer.take();
      if (pack === undefined) return;
      const isFile = this.hasFiles && pack.size >= COMMIT_FILE_BYTES_MIN;
      if (isFile) batch.newFiles.push(pack);
      stored.writePack(pack, isFile, batch);
    };
    for (const _ of write.saving(packer)) if (packer.isFull) flush();
    flush();
  }
}
