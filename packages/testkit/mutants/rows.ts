// Mutants that drop the rules for single rows of a table one at a time (TX-37, TX-39, and RW-1 to RW-9 of
// docs/internals/spec/isolation.md). `pnpm test:long mutants/rows` shows that the tests of the shard notice
// each one.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const shard = (file: string) => `packages/cluster/src/shard/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "rw-1-row-reads",
    description: "Reads of rows are not certified.",
    file: shard("certify.ts"),
    search: "if (isOutdated(versions, read, snapshot)) return",
    replace: "if (isOutdated(versions, read, snapshot) && snapshot < 0) return",
  },
  {
    name: "rw-3-row-writes",
    description: "Writes of rows conflict with nothing.",
    file: shard("certify.ts"),
    search: "    if (rows.length === 0) continue;",
    replace: "    if (rows.length >= 0) continue;",
  },
  {
    name: "rw-4-replaced-table",
    description: "A row does not conflict with a write of the whole table.",
    file: shard("row-conflicts.ts"),
    search: "if (!isByRow(at)) return () => true;",
    replace: "if (!isByRow(at)) break;",
  },
  {
    name: "rw-9-unnamed-rows",
    description: "Rows have conflict keys in a value that was written whole.",
    file: shard("row-conflicts.ts"),
    search: "  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => true;",
    replace: "  if (!isSameKeyName(newest.value?.keyColumn, keyColumn)) return () => false;",
  },
  {
    name: "tx-7-rows",
    description: "Two prepared transactions may write one row.",
    file: shard("lock-table.ts"),
    search: "(name === undefined ? undefined : this.#userOf(name))",
    replace: "(name === undefined ? undefined : this.#scannerOf(name))",
  },
  {
    name: "tx-18-rows",
    description: "A read of a row does not wait for a prepared write to it.",
    file: shard("read.ts"),
    search: "  for (const row of rowReads) for",
    replace: "  for (const row of rowReads.slice(rowReads.length)) for",
  },
  {
    name: "tx-39-later-versions",
    description: "A late commit does not show in later versions.",
    file: shard("versions.ts"),
    search: "this.#replace(version, rebuilt[i]);",
    replace: "if (i < 0) this.#replace(version, rebuilt[i]);",
  },
  {
    name: "tx-39-below-floor",
    description: "A late commit below the GC threshold builds a version from data that may be purged.",
    file: shard("versions.ts"),
    search: "at <= this.#threshold);",
    replace: "at <= this.#threshold && at < 0);",
  },
  {
    name: "tx-39-same-time",
    description: "Two commits at the same timestamp create two versions.",
    file: shard("versions.ts"),
    search: "|| below?.timestamp === timestamp",
    replace: "|| below?.timestamp === -1",
  },
  {
    name: "tx-39-read-committed",
    description: "A read of the newest versions ignores a transaction that may commit below them.",
    file: shard("read.ts"),
    search: 'return mayBeLate(prepared) ? response?.kind !== "aborted" : !isHarmlessToNewest(response);',
    replace: "return !isHarmlessToNewest(response);",
  },
  {
    name: "tx-40-prepared-rows-not-counted",
    description: "A vote does not keep room for the rows of prepared transactions.",
    file: shard("certify.ts"),
    search: "  if (locks.isEmpty || featureVersion < WIDENING_VERSION) return undefined;",
    replace: "  if (locks.isEmpty || featureVersion > 0) return undefined;",
  },
  {
    name: "tx-41-prepared-keeps-chunks",
    description: "A prepared value keeps its chunks when the feature version changes, unless it is restored.",
    file: shard("state-machine.ts"),
    search: "{ ...prepared, installs: certified.installs }",
    replace: "prepared",
  },
  {
    name: "tx-42-chunks-by-rows",
    description: "The chunks of a table are bounded in rows.",
    file: shard("legacy/compaction.ts"),
    search: "if (version >= WIDENING_VERSION) return partsBySize",
    replace: "if (version < 0) return partsBySize",
  },
  {
    name: "tx-42-compaction-at-each-change",
    description: "A table with few wide rows is written again at each change.",
    file: shard("legacy/compaction.ts"),
    search: "changes >= columns",
    replace: "columns >= 0",
  },
  {
    name: "tx-43-new-rules-at-once",
    description: "An earlier log is replayed with dictionaries that widen.",
    file: shard("certify.ts"),
    search: "isVote: true",
    replace: "isVote: false",
  },
  {
    name: "tx-49-parts-count-as-chunks",
    description: "The number of a table's chunks depends on what a replica has purged.",
    file: shard("chunk-list.ts"),
    search: "encodeHeld(held, first.count)",
    replace: "encodeHeld(held, 0)",
  },
  {
    name: "tx-49-freed-at-any-version",
    description: "A shard that has nodes of earlier releases frees the chunks of a table.",
    file: shard("versions.ts"),
    search: "this.freesChunks && next",
    replace: "next",
  },
  {
    name: "tx-49-ensure-loses-changes",
    description: "The purge of a version frees the chunks of the `ensure` that repeats it.",
    file: shard("shard-value.ts"),
    search: "next === this || ",
    replace: "",
  },
  {
    name: "tx-49-pieces-count-parts",
    description: "A key migration counts the parts of a table instead of the chunks that they replace.",
    file: "packages/cluster/src/migration/pieces.ts",
    search: "count = countWith(count, readTableChunk(chunk));",
    replace: "count++;",
  },
  {
    name: "tx-49-order-lost",
    description: "The parts of a table lack the unused values of an ordered dictionary.",
    file: shard("chunk-list.ts"),
    search: "let isFirst = true;",
    replace: "let isFirst = false;",
  },
  {
    name: "tx-37-absent-row-not-logged",
    description: "The undo log lacks the deletion of an absent row, which the chunks have.",
    file: "packages/core/src/values/rows.ts",
    search: "!(hasEffect || isLogged)",
    replace: "!hasEffect",
  },
  {
    name: "tx-52-record-at-any-version",
    description: "A shard that has nodes of earlier releases applies a change record.",
    file: shard("state-machine.ts"),
    search: "this.#featureVersion < RECORDS_VERSION",
    replace: "this.#featureVersion < 0",
  },
  {
    name: "tx-52-record-to-watch",
    description: "A watch gets a change record, which an earlier client cannot read.",
    file: shard("changes.ts"),
    search: "?.map(inArrow)",
    replace: "",
  },
  {
    name: "tx-53-later-changes-again",
    description: "A late decision applies the later commits again.",
    file: shard("shard-value.ts"),
    search: "if (later.length === 0 ||",
    replace: "if (later.length >= 0 ||",
  },
  {
    name: "tx-53-client-takes-table",
    description: "A client in the process of a replica changes the table of that.",
    file: "packages/core/src/values/rows.ts",
    search: "rows.#isBorrowed = true;",
    replace: "",
  },
  {
    name: "tx-53-log-never-expires",
    description: "The undo log keeps the records below the GC threshold.",
    file: shard("versions.ts"),
    search: "version.value?.expireEarlier();",
    replace: "",
  },
];

export const rowsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(10, {
    root: "cluster",
    args: "src/shard/rows.test.ts src/shard/records.test.ts src/shard/chunk-list.test.ts src/shard/tables test/released-logs",
  }),
  mutants,
};
