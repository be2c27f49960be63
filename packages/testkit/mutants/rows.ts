// Mutants that drop the rules for single rows of a table one at a time (TX-37, TX-39, and RW-1 to RW-9 of
// docs/internals/spec/isolation.md). `pnpm test:long mutants/rows` shows that the tests of the shard notice
// each one.

import { type Mutant, type MutantSuite, testTrial, vitestTrial } from "../src/mutants/mutant.ts";

const shard = (file: string) => `packages/cluster/src/shard/${file}`;
const inShard = (file: string, name?: string) => testTrial("cluster", `src/shard/${file}`, name);

const SAME_ROW = inShard("rows.test.ts", "TX-37");
const WHOLE_TABLE = inShard("rows.test.ts", "a whole-table write conflicts with every row");
const WAITING_READ = inShard("rows.test.ts", "a read waits only for");
const PREPARED_ROWS = inShard("rows.test.ts", "prepared rows are visible");
const AGREEMENT = inShard("tables/tables.slow.test.ts", "TX-41");
const CHUNK_SIZES = inShard("tables/tables.slow.test.ts", "TX-42");
const CHUNK_LIST = inShard("values/chunk-list.test.ts");
const MIXED_ROWS = inShard("tables/mixed-rows.test.ts");
const RECORDS = inShard("records.slow.test.ts");
const PARTIAL = inShard("tables/partial-records.test.ts");
const LOCAL = testTrial("cluster", "test/simulated/local-tables.test.ts");
const IN_PLACE = inShard(
  "values/table-version.slow.test.ts",
  "no verdict, hash or read shows the difference",
);

const mutants: readonly Mutant[] = [
  {
    name: "rw-1-row-reads",
    trial: SAME_ROW,
    description: "Reads of rows are not certified.",
    file: shard("certify.ts"),
    search: "if (isOutdated(versions, read, snapshot)) return",
    replace: "if (isOutdated(versions, read, snapshot) && snapshot < 0) return",
  },
  {
    name: "rw-3-row-writes",
    trial: SAME_ROW,
    description: "Writes of rows conflict with nothing.",
    file: shard("certify.ts"),
    search: "    if (rows.length === 0) continue;",
    replace: "    if (rows.length >= 0) continue;",
  },
  {
    name: "rw-4-replaced-table",
    trial: WHOLE_TABLE,
    description: "A row does not conflict with a write of the whole table.",
    file: shard("row-conflicts.ts"),
    search: "if (!isByRow(at)) return () => true;",
    replace: "if (!isByRow(at)) break;",
  },
  {
    name: "rw-9-unnamed-rows",
    trial: WHOLE_TABLE,
    description: "Rows have conflict keys in a value that was written whole.",
    file: shard("row-conflicts.ts"),
    search: "  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => true;",
    replace: "  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => false;",
  },
  {
    name: "tx-7-rows",
    trial: PREPARED_ROWS,
    description: "Two prepared transactions may write one row.",
    file: shard("lock-table.ts"),
    search: "(name === undefined ? undefined : this.#userOf(name))",
    replace: "(name === undefined ? undefined : this.#scannerOf(name))",
  },
  {
    name: "tx-18-rows",
    trial: WAITING_READ,
    description: "A read of a row does not wait for a prepared write to it.",
    file: shard("read.ts"),
    search: "  for (const row of rowReads) for",
    replace: "  for (const row of rowReads.slice(rowReads.length)) for",
  },
  {
    name: "tx-39-later-versions",
    trial: PREPARED_ROWS,
    description: "A late commit does not show in later versions.",
    file: shard("versions.ts"),
    search: "this.#replace(version, rebuilt[i]);",
    replace: "if (i < 0) this.#replace(version, rebuilt[i]);",
  },
  {
    name: "tx-39-below-floor",
    trial: PREPARED_ROWS,
    description: "A late commit below the GC threshold builds a version from data that may be purged.",
    file: shard("versions.ts"),
    search: "at <= this.#threshold);",
    replace: "at <= this.#threshold && at < 0);",
  },
  {
    name: "tx-39-same-time",
    trial: PREPARED_ROWS,
    description: "Two commits at the same timestamp create two versions.",
    file: shard("versions.ts"),
    search: "|| below?.timestamp === timestamp",
    replace: "|| below?.timestamp === -1",
  },
  {
    name: "tx-39-read-committed",
    trial: WAITING_READ,
    description: "A read of the newest versions ignores a transaction that may commit below them.",
    file: shard("read.ts"),
    search: 'return mayBeLate(prepared) ? response?.kind !== "aborted" : !isHarmlessToNewest(response);',
    replace: "return !isHarmlessToNewest(response);",
  },
  {
    name: "tx-40-prepared-rows-not-counted",
    trial: vitestTrial(2, {
      root: "cluster",
      args: "src/shard/tables/tables.slow.test.ts -t 32-bit",
      isLong: true,
    }),
    description: "A vote does not keep room for the rows of prepared transactions.",
    file: shard("certify.ts"),
    search: "  if (locks.isEmpty || featureVersion < WIDENING_VERSION) return undefined;",
    replace: "  if (locks.isEmpty || featureVersion > 0) return undefined;",
  },
  {
    name: "tx-41-prepared-keeps-chunks",
    trial: AGREEMENT,
    description: "A prepared value keeps its chunks when the feature version changes, unless it is restored.",
    file: shard("state-machine.ts"),
    search: "{ ...prepared, installs: certified.installs }",
    replace: "prepared",
  },
  {
    name: "tx-42-chunks-by-rows",
    trial: CHUNK_SIZES,
    description: "The chunks of a table are bounded in rows.",
    file: shard("legacy/compaction.ts"),
    search: "if (version >= WIDENING_VERSION) return partsBySize",
    replace: "if (version < 0) return partsBySize",
  },
  {
    name: "tx-42-compaction-at-each-change",
    trial: CHUNK_SIZES,
    description: "A table with few wide rows is written again at each change.",
    file: shard("legacy/compaction.ts"),
    search: "changes >= columns",
    replace: "columns >= 0",
  },
  {
    name: "tx-43-new-rules-at-once",
    trial: AGREEMENT,
    description: "An earlier log is replayed with dictionaries that widen.",
    file: shard("certify.ts"),
    search: "isVote: true",
    replace: "isVote: false",
  },
  {
    name: "tx-49-parts-count-as-chunks",
    trial: CHUNK_LIST,
    description: "The number of a table's chunks depends on what a replica has purged.",
    file: shard("values/chunk-list.ts"),
    search: "encodeHeld(held, first.count)",
    replace: "encodeHeld(held, 0)",
  },
  {
    name: "tx-49-freed-at-any-version",
    trial: CHUNK_LIST,
    description: "A shard that has nodes of earlier releases frees the chunks of a table.",
    file: shard("versions.ts"),
    search: "this.freesChunks && next",
    replace: "next",
  },
  {
    name: "tx-49-ensure-loses-changes",
    trial: CHUNK_LIST,
    description: "The purge of a version frees the chunks of the `ensure` that repeats it.",
    file: shard("values/shard-value.ts"),
    search: "next === this || ",
    replace: "",
  },
  {
    name: "tx-49-pieces-count-parts",
    trial: CHUNK_LIST,
    description: "A key migration counts the parts of a table instead of the chunks that they replace.",
    file: "packages/cluster/src/migration/pieces.ts",
    search: "count = countWith(count, readTableChunk(chunk));",
    replace: "count++;",
  },
  {
    name: "tx-49-order-lost",
    trial: CHUNK_LIST,
    description: "The parts of a table lack the unused values of an ordered dictionary.",
    file: shard("values/chunk-list.ts"),
    search: "let isFirst = true;",
    replace: "let isFirst = false;",
  },
  {
    name: "tx-37-absent-row-not-logged",
    trial: RECORDS,
    description: "The undo log lacks the deletion of an absent row, which the chunks have.",
    file: "packages/core/src/values/rows.ts",
    search: "!(hasEffect || isLogged)",
    replace: "!hasEffect",
  },
  {
    name: "tx-52-record-at-any-version",
    trial: RECORDS,
    description: "A shard that has nodes of earlier releases applies a change record.",
    file: shard("legacy/without-records.ts"),
    search: "version >= PARTIAL_RECORDS_VERSION",
    replace: "version >= 0",
  },
  {
    name: "tx-52-record-to-watch",
    trial: RECORDS,
    description: "A watch gets a change record, which an earlier client cannot read.",
    file: shard("changes.ts"),
    search: "?.map((change) => inArrow(change, value))",
    replace: "",
  },
  {
    name: "tx-66-incomplete-locks",
    trial: PARTIAL,
    description: "A prepared partial record locks unique values without the cells that stay.",
    file: shard("tables/unique-locks.ts"),
    search: "list.rows ?? table.completed(list, key)",
    replace: "list.rows",
  },
  {
    name: "tx-67-unrecorded-row",
    trial: LOCAL,
    description: "A row that is read in the replica's table is not certified.",
    file: "packages/cluster/src/session/tables/local-table.ts",
    search: "if (own === undefined || lacksCells(own)) this",
    replace: "if (own !== undefined && lacksCells(own)) this",
  },
  {
    name: "tx-58-steps-apart",
    trial: MIXED_ROWS,
    description: "Unique indexes are checked between the rows of two row types.",
    file: shard("tables/table-writes.ts"),
    search: "steps[next]?.isContinued === true",
    replace: "next < 0",
  },
  {
    name: "tx-58-columns-of-rows",
    trial: MIXED_ROWS,
    description: "A new table gets the columns of its first step.",
    file: shard("tables/table-writes.ts"),
    search: "put: given.columns,",
    replace: "put: steps[0]!.put,",
  },
  {
    name: "tx-53-later-changes-again",
    trial: RECORDS,
    description: "A late decision applies the later commits again.",
    file: shard("values/shard-value.ts"),
    search: "if (later.length === 0 ||",
    replace: "if (later.length >= 0 ||",
  },
  {
    name: "tx-53-client-takes-table",
    trial: RECORDS,
    description: "A client in the process of a replica changes the table of that.",
    file: "packages/core/src/values/rows.ts",
    search: "rows.#isBorrowed = true;",
    replace: "",
  },
  {
    name: "tx-53-log-never-expires",
    trial: RECORDS,
    description: "The undo log keeps the records below the GC threshold.",
    file: shard("versions.ts"),
    search: "version.value?.expireEarlier();",
    replace: "",
  },
  {
    name: "tx-55-first-write-missed",
    trial: IN_PLACE,
    description: "The first commit after a snapshot within a version conflicts with nothing.",
    file: shard("values/table-version.ts"),
    search: "writesOfLast(position - from)",
    replace: "writesOfLast(position - from - 1)",
  },
  {
    name: "tx-55-unchanged-despite-writes",
    trial: IN_PLACE,
    description: "A read reports rows as unchanged by the last commits of a version that have written them.",
    file: shard("row-conflicts.ts"),
    search: " && !rows.some(isWritten)) return since;",
    replace: ") return since;",
  },
  {
    name: "tx-55-in-place-while-prepared",
    trial: IN_PLACE,
    description: "A version changes in place although a late decision may precede its commits.",
    file: shard("versions.ts"),
    search: "isFinal && this.freesChunks",
    replace: "this.freesChunks",
  },
  {
    name: "tx-55-in-place-while-captured",
    trial: IN_PLACE,
    description: "A version changes in place while a checkpoint reads it.",
    file: shard("versions.ts"),
    search: " && this.#captures.size === 0",
    replace: "",
  },
  {
    name: "tx-55-log-never-expires",
    trial: RECORDS,
    description: "The undo log keeps the records of a version's purged commits.",
    file: shard("values/table-version.ts"),
    search: "this.#firstRows.expireEarlier(this.start++);",
    replace: "this.start++;",
  },
  {
    name: "tx-55-view-of-next-commit",
    trial: IN_PLACE,
    description: "A view has the rows of the commit after its own.",
    file: "packages/core/src/engine/revision.ts",
    search: "record.stamp.timestamp > this.#stamp) records",
    replace: "record.stamp.timestamp > this.#stamp + 1) records",
  },
  {
    name: "tx-55-purged-early",
    trial: IN_PLACE,
    description: "A commit is purged once the GC threshold has reached it, and not its successor.",
    file: shard("superseded.ts"),
    search: "firstTimestampOf(version, 1)",
    replace: "firstTimestampOf(version)",
  },
  {
    name: "tx-55-commits-not-continued",
    trial: CHUNK_LIST,
    description: "A checkpoint stores each commit of a version as a whole table.",
    file: shard("values/chunk-list.ts"),
    search: "(at.#held?.hash ?? -1) === hash",
    replace: "hash === -1",
  },
];

export const rowsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(10, {
    root: "cluster",
    args: "src/shard/rows.test.ts src/shard/records.slow.test.ts src/shard/values/chunk-list.test.ts src/shard/values/table-version src/shard/tables test/released-logs",
  }),
  mutants,
};
