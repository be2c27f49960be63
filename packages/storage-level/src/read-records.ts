/**
 * The rows that the check of a database has read, by key, until a load takes them. So opening a store reads
 * each record once.
 */
import { LargeMap } from "@khonsu/core/isolation";
import type { StoreContents } from "./contents.ts";
import { KeySchemas } from "./migrations/lost-types.ts";
import { TableChunks } from "./migrations/table-chunks.ts";
import type { SalvageOptions } from "./options.ts";

/** The values of a table's records, apart from its segments. */
export class TableRecords {
  readonly chunks: TableChunks;
  /** By record number. */
  readonly log: Map<number, Uint8Array> = new Map();
  /** The bytes of each pack by its number, or undefined if it is a file. */
  readonly packs: Map<number, Uint8Array | undefined> = new Map();
  bytes = 0;

  constructor(chunks: TableChunks) {
    this.chunks = chunks;
  }
}

export class ReadRecords {
  /** The values of each key's segment records, in the order of the keys and of the segments. */
  readonly segments: LargeMap<string, Uint8Array[]> = new LargeMap();
  readonly tables: Map<string, TableRecords> = new Map();
  /** The directory of these records. */
  readonly contents: StoreContents;
  /** The size of the packs that are files. */
  fileBytes = 0;
  readonly #columnTypes: SalvageOptions["columnTypes"];

  constructor(contents: StoreContents, { columnTypes }: SalvageOptions) {
    this.contents = contents;
    this.#columnTypes = columnTypes;
  }

  addSegment(key: string, value: Uint8Array): void {
    const values = this.segments.get(key);
    if (values === undefined) this.segments.set(key, [value]);
    else values.push(value);
  }

  addTable(key: string, chunkRows: number): void {
    this.tables.set(key, new TableRecords(new TableChunks(key, chunkRows, this.schemasOf(key))));
  }

  schemasOf(key: string): KeySchemas {
    return new KeySchemas(this.contents.schemas, key, this.#columnTypes?.get(key));
  }
}
