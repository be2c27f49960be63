// Mutants of a table's log and checkpoint in `LevelStorage`, of loading a table, and of value files.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";
import { threadsMutants } from "./threads.ts";

const source = (file: string) => `packages/storage-level/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "replay-repeats-changes",
    description: "Replay applies a record to a chunk that was written in the same group.",
    file: source("tables/load-table.ts"),
    search: "?? 0) >= record.timestamp",
    replace: "?? 0) > record.timestamp",
  },
  {
    name: "replay-forgets-dirty-chunks",
    description: "After a restart, the log is trimmed although chunks lack its changes.",
    file: source("tables/load-table.ts"),
    search: "log.note(record, entries, rowBytes, hasRecord);",
    replace: "log.note(record, entries, rowBytes, () => true);",
  },
  {
    name: "replay-trusts-cells",
    description: "Replay does not check that the columns can hold the cells.",
    file: source("tables/load-table.ts"),
    search: "checkCells(rows, changes);",
    replace: "void changes;",
  },
  {
    name: "log-trimmed-too-far",
    description: "The first record that a chunk lacks is deleted.",
    file: source("tables/table-log.ts"),
    search: ".timestamp < needed",
    replace: ".timestamp <= needed",
  },
  {
    name: "chunk-dirty-since-last-change",
    description: "A dirty chunk remembers its last change instead of its first.",
    file: source("tables/table-log.ts"),
    search: "if (!this.#dirty.has(chunk)) this.#dirty.set",
    replace: "this.#dirty.set",
  },
  {
    name: "checkpoint-is-free",
    description: "A checkpoint writes all dirty chunks in one group.",
    file: source("tables/table-log.ts"),
    search: "this.#credit -= cost;",
    replace: "",
  },
  {
    name: "debt-outlives-chunks",
    description: "A table that has shrunk gets no checkpoint until its log has paid for its former chunks.",
    file: source("tables/table-directory.ts"),
    search: "log.limitDebt(stored.chunkBytes);",
    replace: "",
  },
  {
    name: "deleted-rows-weigh-nothing",
    description: "Deleting wide rows does not bring the checkpoint that frees their space.",
    file: source("tables/table-log.ts"),
    search: "record.weight += rowBytes;",
    replace: "record.weight += 0;",
  },
  {
    name: "empty-chunk-dropped-early",
    description: "An empty chunk loses its record while the log has older changes of its rows.",
    file: source("tables/stored-table.ts"),
    search: "return oldest !== undefined && oldest.timestamp <= timestamp;",
    replace: "return false;",
  },
  {
    name: "empty-chunk-uncovers-segment",
    description: "An empty chunk has no record although a segment has rows with its ids.",
    file: source("tables/stored-table.ts"),
    search: "number === 0 || number * this.header.chunkRows < segments.rows",
    replace: "number === 0",
  },
  {
    name: "dictionary-order-lost",
    description: "The last chunk with rows becomes empty while the log has rows of an ordered dictionary.",
    file: source("tables/table-directory.ts"),
    search: "while (!stored.hasRowsInChunks &&",
    replace: "while (false &&",
  },
  {
    name: "row-records-outlive-chunk",
    description: "A row record of format 4 stays, and overrides the newer chunk.",
    file: source("tables/stored-table.ts"),
    search: "= write;\n    this.#deleteRows(number, batch);",
    replace: "= write;",
  },
  {
    name: "log-in-format-4",
    description: "The first log record does not advance the format.",
    file: source("database-storage.ts"),
    search: "this.#advanceTo(VERSION.varints, batch);",
    replace: "this.#advanceTo(VERSION.definitions, batch);",
  },
  {
    name: "journal-advances-over-records",
    description: "The new header of the journal hides records that LevelDB may lack.",
    file: source("journal/journal.ts"),
    search: "await (this.isEmpty ? settle() : this.clear(settle));",
    replace: "",
  },
  {
    name: "journal-advances-early",
    description: "A store that earlier releases can read gets a journal that they cannot.",
    file: source("database-storage.ts"),
    search: "VERSION.varints ? 2 : 1",
    replace: "VERSION.values ? 2 : 1",
  },
  {
    name: "journal-damage-counts-as-torn",
    description: "Records after a damaged one of version 2 are dropped without an error.",
    file: source("journal/record-v2.ts"),
    search: "!== undefined) return true;",
    replace: "!== undefined) return false;",
  },
  {
    name: "loaded-rows-renumbered",
    description: "Loading ignores the gaps in the row ids of a chunk.",
    file: "packages/core/src/engine/restore-table.ts",
    search: "isDense ? undefined : runs.flatMap(rowIdsOf)",
    replace: "undefined",
  },
  {
    name: "shared-rows-renumbered",
    description: "Moving a loaded table to shared memory gives its rows new ids.",
    file: "packages/threads/src/replica/storages.ts",
    search: "loaded.nextRowId > loaded.numRows ? loaded.rowIds() : undefined",
    replace: "undefined",
  },
  {
    name: "value-file-not-listed-durably",
    description: "A batch refers to a file whose directory entry may still be lost.",
    file: source("acceptor/value-files.ts"),
    search: "await syncDirectory(this.#location);",
    replace: "",
  },
  {
    name: "value-file-of-unfinished-write-used",
    description: "After a crash, any file of a key counts as the one in use.",
    file: source("acceptor/value-files.ts"),
    search: "numberIn(values[i]) === number",
    replace: "values[i] !== undefined",
  },
  {
    name: "value-files-hidden-by-stop",
    description: "A clean stop gives a log with files a version that earlier releases open.",
    file: source("acceptor/log-journal.ts"),
    search: "format === FILES_LOG_FORMAT ? format : LOG_FORMAT",
    replace: "LOG_FORMAT",
  },
];

export const storageMutants: MutantSuite = {
  packages: threadsMutants.packages,
  trial: vitestTrial(
    5,
    { root: "threads", args: "row-ids" },
    { root: "storage-level", args: "test/tables earlier-formats replay acceptor-files journal-versions" },
  ),
  mutants,
};
