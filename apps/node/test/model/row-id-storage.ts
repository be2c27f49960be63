/**
 * A storage as a user could write it: it keeps each row under its row id, learns of changes only from the
 * mutations, and loads a `RowTable` of its own, with another chunk size than the engine's.
 */

import type { CommitTimestamp, RowsCommitRecord, RowsMutation, Storage, StoredEntry } from "@khonsu/core";
import { BEFORE_ANY } from "@khonsu/core/internal";
import { concatWidening, emptyBatch, type RowTable } from "@khonsu/core/values";
import type { RecordBatch, Schema } from "apache-arrow";

const CHUNK_ROWS = 64;

interface Stored {
  readonly schema: Schema;
  /** Each row as a batch, by row id. Undefined for a deleted row. */
  readonly rows: (RecordBatch | undefined)[];
  readonly timestamp: CommitTimestamp;
  readonly definition: string | undefined;
  /** Defined after a mutation of rows. */
  readonly keyColumn?: string;
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);
const split = (batch: RecordBatch) => range(0, batch.numRows).map((at) => batch.slice(at, at + 1));

export class RowIdStorage implements Storage {
  readonly takesRows = true;
  readonly takesDefinitions = true;
  readonly #keys = new Map<string, Stored>();
  #last = BEFORE_ANY;

  write(commits: readonly RowsCommitRecord[]): void {
    for (const { timestamp, mutations } of commits) {
      this.#last = timestamp;
      for (const mutation of mutations) {
        const { key } = mutation;
        const old = this.#keys.get(key)!;
        if (mutation.kind === "delete") this.#keys.delete(key);
        else if (mutation.kind === "rows") this.#keys.set(key, { ...changed(old, mutation), timestamp });
        else if (mutation.kind === "append")
          this.#keys.set(key, { ...old, rows: [...old.rows, ...mutation.chunks.flatMap(split)], timestamp });
        else {
          const { chunks, definition } = mutation;
          this.#keys.set(key, {
            schema: chunks[0]!.schema,
            rows: chunks.flatMap(split),
            definition,
            timestamp,
          });
        }
      }
    }
  }

  load(visit: (entry: StoredEntry) => void): CommitTimestamp {
    for (const [key, stored] of this.#keys) {
      const { timestamp, definition, keyColumn, rows } = stored;
      const table = keyColumn === undefined ? undefined : tableOf(stored, keyColumn);
      visit({ key, timestamp, definition, table, chunks: [combined(stored, rows)] });
    }
    return this.#last;
  }
}

function changed(old: Stored | undefined, { table, changes }: RowsMutation): Omit<Stored, "timestamp"> {
  const rows = changes === undefined ? [] : old!.rows;
  for (const rowId of [...(changes?.changed ?? []), ...range(changes?.addedFrom ?? 0, table.places)])
    rows[rowId] = table.has(rowId) ? table.rowsAt([rowId]) : undefined;
  return { schema: table.schema, rows, definition: table.definition, keyColumn: table.keyColumn };
}

function combined({ schema }: Stored, rows: Stored["rows"]): RecordBatch {
  const present = rows.filter((row) => row !== undefined);
  return present.length === 0 ? emptyBatch(schema) : concatWidening(present);
}

function tableOf(stored: Stored, keyColumn: string): RowTable {
  const { schema, rows, definition } = stored;
  return {
    schema,
    keyColumn,
    definition,
    numRows: rows.filter((row) => row !== undefined).length,
    chunkPlaces: CHUNK_ROWS,
    places: rows.length,
    has: (rowId) => rows[rowId] !== undefined,
    rowsAt: (rowIds) =>
      combined(
        stored,
        rowIds.map((rowId) => rows[rowId]),
      ),
    chunk(number) {
      const own = rows.slice(number * CHUNK_ROWS, (number + 1) * CHUNK_ROWS);
      const last = own.findLastIndex((row) => row !== undefined);
      if (last < 0) return undefined;
      return { number, rows: combined(stored, own), missing: range(0, last).filter((at) => !own[at]) };
    },
  };
}
