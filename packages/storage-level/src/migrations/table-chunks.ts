/**
 * Reads a table that has no image. Its rows are in the key's segments. In formats 3 to 6, records of chunks
 * override these, and in formats 3 and 4, records of rows override both. The table's first checkpoint
 * replaces all of them with an image.
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { ChunkJoiner, type RowStore, restoreRows } from "@khonsu/core/internal";
import { corrupt, quoted } from "../failures.ts";
import type { SegmentHeader } from "../record.ts";
import { decodeChunk, decodeRows } from "../segments/segment-reader.ts";
import type { KeySchemas } from "./lost-types.ts";

export class TableChunks {
  /** The values of the row records, by row id. */
  readonly rows: Map<number, Uint8Array> = new Map();
  readonly #key: string;
  readonly #chunkRows: number;
  readonly #schemas: KeySchemas;
  readonly #chunks: ChunkJoiner;
  /** By chunk number. */
  readonly #timestamps = new Map<number, number>();
  /** Why a chunk cannot be decoded. Only the load fails with it, because a salvage may skip the table. */
  #failure: unknown = undefined;

  /** @param chunkRows the number of row ids of each stored chunk */
  constructor(key: string, chunkRows: number, schemas: KeySchemas) {
    this.#key = key;
    this.#chunkRows = chunkRows;
    this.#schemas = schemas;
    this.#chunks = new ChunkJoiner(chunkRows);
  }

  /** Decodes the record at once, so that the memory of those that are joined can take the next ones. */
  addChunk(number: number, header: SegmentHeader, value: Uint8Array): void {
    if (this.#failure !== undefined) return;
    try {
      const { rows, missing } = decodeChunk(this.#key, number, header, value, this.#schemas);
      this.#schemas.checkWidths(rows);
      this.#chunks.add({ number, rows, missing });
      this.#timestamps.set(number, header.timestamp);
    } catch (error) {
      this.#failure = error;
    }
  }

  /** Whether the chunk of a row already has the changes of a log record with this timestamp (SF-16). */
  hasChange(rowId: number, timestamp: number): boolean {
    return (this.#timestamps.get(Math.floor(rowId / this.#chunkRows)) ?? 0) >= timestamp;
  }

  /**
   * The rows before the log, and the last commit among the records of chunks and rows.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`
   */
  restore(segments: readonly RecordBatch[]): { rows: RowStore; timestamp: number } {
    if (this.#failure !== undefined) throw this.#failure;
    const chunks = this.#chunks.take();
    const model = chunks[0]?.rows ?? segments[0];
    if (model === undefined) throw corrupt(`table ${quoted(this.#key)} has no schema`);
    const rows = restoreRows(model, { segments, chunks, chunkPlaces: this.#chunkRows });
    const ofRows = this.rows.size === 0 ? 0 : this.#applyRowRecords(rows);
    return { rows, timestamp: this.#timestamps.values().reduce((a, b) => Math.max(a, b), ofRows) };
  }

  /** @returns the last timestamp */
  #applyRowRecords(rows: RowStore): number {
    const decoded = decodeRows(this.#key, this.rows, this.#schemas);
    rows.ordered = rows.orderedWith(decoded.rows.flatMap(({ row }) => row ?? []));
    for (const { place: rowId, row } of decoded.rows) {
      rows.restore(rowId, row && rows.cellsOf(row, 0));
      // A later insert must not get the id of a record that deletes a row.
      rows.nextRowId = Math.max(rows.nextRowId, rowId + 1);
    }
    return decoded.timestamp;
  }
}
