/**
 * TX-69: a checkpoint stores the newest rows of a table with their undo records, instead of its oldest rows.
 * A replica that loads it then replays none of the table's recent commits.
 */

import type { UndoPiece } from "@khonsu/core/internal";
import { encodeBatches } from "@khonsu/core/values";
import { decodeRows } from "../shard/rows-change.ts";
import type { CheckpointEntry } from "../shard/state-machine.ts";
import type { ShardValue } from "../shard/values/shard-value.ts";
import type { Rows } from "../values/rows.ts";
import { loadTable, type NumberedRows, saveTable } from "../values/saved-table.ts";
import { toBatch } from "../values/stored-value.ts";
import type { CheckpointRecord, SavedRows, SavedTableEnd, SavedUndo, ValueChunks } from "./gen/checkpoint.ts";

/** Replaying the change of a row takes about as long as storing and loading so many rows. */
const REPLAY_COST = 16;

/** How the record of a version refers to the last saved table. */
export type SavedPosition = Pick<ValueChunks, "changes" | "replaced">;

type SavedPart = [record: CheckpointRecord, following: Uint8Array | undefined];

/** Decides which tables are saved, as the versions of a checkpoint are written in order. */
export class TableSaver {
  readonly #settledValueOf: (key: string) => ShardValue | undefined;
  readonly #gcThreshold: number;
  /** The key whose table was last saved or declined. */
  #decided: string | undefined = undefined;
  #settled: { readonly key: string; readonly rows: Rows | undefined } | undefined = undefined;
  #saved: { readonly key: string; readonly last: Rows; readonly changes: number } | undefined = undefined;
  /** Whether the saved rows stand for all chunks of the next version. */
  #replacesChunks = false;

  constructor(settledValueOf: (key: string) => ShardValue | undefined, gcThreshold: number) {
    this.#settledValueOf = settledValueOf;
    this.#gcThreshold = gcThreshold;
  }

  /** The records that precede a version. @param isOldest whether it is the first one of its key */
  *before({ key, timestamp, value }: CheckpointEntry, isOldest: boolean): Generator<SavedPart, void> {
    const first = value?.table;
    if (first === undefined || this.#decided === key) return;
    if (this.#settled?.key !== key) this.#settled = { key, rows: this.#settledValueOf(key)?.table };
    const last = this.#settled.rows;
    const table = last && saveTable(first, last);
    if (table === undefined) return;
    this.#decided = key;
    // Above the GC threshold, watches and certification need the chunks, so the rows are stored twice.
    const replacesChunks = isOldest && timestamp <= this.#gcThreshold;
    if (!replacesChunks && REPLAY_COST * table.changedRows <= last!.numRows) return;
    this.#replacesChunks = replacesChunks;
    const { keyColumn, definition, nextRowId, changes } = table;
    this.#saved = { key, last: last!, changes };
    for (const { rows, ...ids } of table.rows) {
      const bytes = encodeBatches([rows]);
      yield [{ kind: "rows", ...ids, length: bytes.length }, bytes];
    }
    for (const { counts, continues, records } of table.undo)
      yield [{ kind: "undo", counts, continues, length: records.length }, records];
    yield [{ kind: "table", keyColumn, definition, nextRowId }, undefined];
  }

  /** To be called once for each version, after `before`. Undefined unless its rows are saved. */
  positionOf(key: string, value: ShardValue | undefined): SavedPosition | undefined {
    const saved = this.#saved;
    if (saved?.key !== key || value?.table === undefined) return undefined;
    const [later, replacesChunks] = [saved.last.changeCountSince(value.table), this.#replacesChunks];
    this.#replacesChunks = false;
    if (later === undefined) return undefined;
    const { hash, chunkCount: count, keyColumn, definition } = value;
    const changes = saved.changes - later;
    return replacesChunks ? { changes, replaced: { hash, count, keyColumn, definition } } : { changes };
  }
}

/** Collects the records of one saved table after another. */
export class TableLoader {
  #rows: NumberedRows[] = [];
  #undo: UndoPiece[] = [];
  #rowsAfter: ReturnType<typeof loadTable> | undefined = undefined;

  add(record: SavedRows | SavedUndo, bytes: Uint8Array): void {
    if (record.kind === "undo")
      this.#undo.push({ counts: record.counts, continues: record.continues, records: bytes });
    else this.#rows.push({ first: record.first, missing: record.missing, rows: toBatch(decodeRows(bytes)) });
  }

  end({ keyColumn, definition, nextRowId }: SavedTableEnd): void {
    this.#rowsAfter = loadTable({ keyColumn, definition, nextRowId, rows: this.#rows, undo: this.#undo });
    [this.#rows, this.#undo] = [[], []];
  }

  /** The rows of the last table after some of its changes. */
  rowsAfter(changes: number, byteLength: number): Rows {
    if (this.#rowsAfter === undefined) throw new RangeError("a version lacks its table");
    return this.#rowsAfter(changes, byteLength);
  }
}
