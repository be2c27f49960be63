/**
 * The rows that the check of a database has read, by key, until a load takes them. So opening a store reads
 * each record once.
 */
import { ChunkJoiner } from "@khonsu/core/internal";
import { LargeMap } from "@khonsu/core/isolation";
import type { StoreContents } from "./contents.ts";
import { KeySchemas } from "./migrations/lost-types.ts";
import type { SalvageOptions } from "./options.ts";
import type { SegmentHeader } from "./record.ts";
import { decodeChunk } from "./segments/segment-reader.ts";

/** A record whose checksum matches. */
export interface CheckedRecord {
  readonly value: Uint8Array;
  readonly checksum: number;
}

/** The records of a table, apart from its segments. */
export class TableRecords {
  readonly chunks: ChunkJoiner;
  /** By chunk number. */
  readonly chunkTimestamps: Map<number, number> = new Map();
  /** By row id. */
  readonly rows: Map<number, Uint8Array> = new Map();
  /** By record number. */
  readonly log: Map<number, CheckedRecord> = new Map();
  readonly #key: string;
  readonly #schemas: KeySchemas;
  bytes = 0;
  /** Why a chunk cannot be decoded. Only the load fails with it, because a salvage may skip the table. */
  failure: unknown = undefined;

  constructor(key: string, chunkRows: number, schemas: KeySchemas) {
    this.chunks = new ChunkJoiner(chunkRows);
    this.#key = key;
    this.#schemas = schemas;
  }

  /** Decodes the record at once, so that the memory of those that are joined can take the next ones. */
  addChunk(number: number, header: SegmentHeader, value: Uint8Array): void {
    if (this.failure !== undefined) return;
    try {
      const { rows, missing } = decodeChunk(this.#key, number, header, value, this.#schemas);
      this.#schemas.checkWidths(rows);
      this.chunks.add({ number, rows, missing });
      this.chunkTimestamps.set(number, header.timestamp);
    } catch (error) {
      this.failure = error;
    }
  }
}

export class ReadRecords {
  /** The values of each key's segment records, in the order of the keys and of the segments. */
  readonly segments: LargeMap<string, Uint8Array[]> = new LargeMap();
  readonly tables: Map<string, TableRecords> = new Map();
  readonly #contents: StoreContents;
  readonly #columnTypes: SalvageOptions["columnTypes"];

  constructor(contents: StoreContents, { columnTypes }: SalvageOptions) {
    this.#contents = contents;
    this.#columnTypes = columnTypes;
  }

  addSegment(key: string, value: Uint8Array): void {
    const values = this.segments.get(key);
    if (values === undefined) this.segments.set(key, [value]);
    else values.push(value);
  }

  addTable(key: string, chunkRows: number): void {
    this.tables.set(key, new TableRecords(key, chunkRows, this.schemasOf(key)));
  }

  schemasOf(key: string): KeySchemas {
    return new KeySchemas(this.#contents.schemas, key, this.#columnTypes?.get(key));
  }
}
