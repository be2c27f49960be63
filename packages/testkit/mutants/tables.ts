// Bugs in the rules of declared tables (docs/internals/spec/tables.md).

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const cluster = (file: string) => `packages/cluster/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "tb-1-storage-not-asked",
    description: "A storage that keeps no definitions is given one.",
    file: core("row-api/definition-writes.ts"),
    search: "if (!host.takesDefinitions) {",
    replace: "if (host === undefined) {",
  },
  {
    name: "tb-2-write-drops-definition",
    description: "In an embedded store, `write` replaces the definition together with the rows.",
    file: core("engine/draft.ts"),
    search: "definition === undefined || definitionOf(rows) === definition",
    replace: "definition !== null",
  },
  {
    name: "tb-3-upsert-erases-columns",
    description: "An upsert through a row type erases the columns that the row type lacks.",
    file: core("values/table-writes.ts"),
    search: "isNew(row) ? null : each",
    replace: "row >= 0 ? null : each",
  },
  {
    name: "tb-6-change-record-not-checked",
    description: "A change record is not checked against a unique index.",
    file: core("engine/row-buffer.ts"),
    search: "checkUnique(table, table.indexes[number]!, rows);",
    replace: "continue;",
  },
  {
    name: "tb-6-nulls-collide",
    description: "Two nulls violate a unique index.",
    file: core("engine/row-buffer.ts"),
    search: "const key = layout.keyOf(cells, others);",
    replace: "const key = layout.keyOf(cells, others) ?? 0;",
  },
  {
    name: "tb-6-unique-not-locked",
    description: "A prepared transaction does not lock its unique values.",
    file: cluster("shard/tables/unique-locks.ts"),
    search: "return values.map((name) => indexNamesOf(key) + name);",
    replace: "return values.slice(0, 0);",
  },
  {
    name: "tb-7-update-checked-late",
    description: "An update with a taken unique value is kept, and fails the whole transaction.",
    file: core("row-api/keyed-table.ts"),
    search: "if (open.table.hasUniqueCell(cells)) checkUnique(open, wanted, cells, found);",
    replace: "",
  },
  {
    name: "tb-8-leaving-row-overlooked",
    description: "A row that leaves a range does not conflict with its readers.",
    file: core("engine/table-reads.ts"),
    search: 'range, "either", asOf',
    replace: 'range, "after", asOf',
  },
  {
    name: "tb-8-entering-row-overlooked",
    description: "A row that enters a range does not conflict with its readers.",
    file: core("engine/table-reads.ts"),
    search: 'range, "either", asOf',
    replace: 'range, "before", asOf',
  },
  {
    name: "tb-8-pivot-overlooks-range",
    description: "A pivot overlooks a committed read of a range into which it moves a row.",
    file: core("engine/row-buffer.ts"),
    search: "return wasInRange || (cells !== undefined && index.layout.isInRange(range, cells, before));",
    replace: "return wasInRange;",
  },
  {
    name: "tb-8-phantom-in-a-shard",
    description: "A shard misses a row that enters a range.",
    file: core("values/changed-entries.ts"),
    search: "if (after !== undefined) entries",
    replace: "if (after === null) entries",
  },
  {
    name: "tb-8-range-not-locked",
    description: "A prepared transaction does not lock the range that it has read.",
    file: cluster("shard/lock-table.ts"),
    search: "read.key === key && affects!(read)",
    replace: "read.key !== key",
  },
  {
    name: "tb-8-prepared-row-enters",
    description: "A range is certified although a prepared row enters it.",
    file: cluster("shard/lock-table.ts"),
    search: "held.affects!(read)",
    replace: "held === undefined",
  },
  {
    name: "tb-9-no-cursor",
    description: "A full page has no cursor.",
    file: core("row-api/table-ranges.ts"),
    search: "found.length === query.limit ?",
    replace: "found.length > query.limit ?",
  },
  {
    name: "tb-10-reverse-not-reversed",
    description: "A reverse page is in ascending order.",
    file: core("engine/range-scan.ts"),
    search: "index.scan(range, isReverse, visit);",
    replace: "index.scan(range, false, visit);",
  },
  {
    name: "tb-11-old-entry-stays",
    description: "An updated row keeps its old index entry.",
    file: core("engine/indexes/row-index.ts"),
    search: "this.#tree?.remove(old, rowId);",
    replace: "",
  },
  {
    name: "tb-12-name-comes-back",
    description: "`defineTable` brings back a column that was renamed.",
    file: core("table/table-change.ts"),
    search: "change.reusesNames !== true && names.includes(each);",
    replace: "change.reusesNames === true && names.includes(each);",
  },
  {
    name: "tb-14-null-stays",
    description: "A column that holds null becomes required.",
    file: core("table/nullability.ts"),
    search: "(before.nullable && !after.nullable)",
    replace: "(!before.nullable && after.nullable)",
  },
  {
    name: "tb-13-changes-missed",
    description: "A new index misses the rows that were changed during its build.",
    file: core("transaction/merge-operation.ts"),
    search: "index.copyFrom(copy.indexes[i]!, changed);",
    replace: "index.copyFrom(copy.indexes[i]!);",
  },
  {
    name: "tb-13-built-at-apply",
    description: "A shard builds an index again when it applies the entry.",
    file: cluster("shard/tables/precomputed.ts"),
    search: "known.base !== base",
    replace: "known.base === base",
  },
  {
    name: "tb-13-duplicate-across-steps",
    description: "A large upsert may name a key twice, in different steps.",
    file: core("values/merge-in-steps.ts"),
    search: "if (isUpsert) yield* checkingDistinct(table, rows, key);",
    replace: "",
  },
  {
    name: "tb-13-timeout-during-build",
    description: "A coordinator gives up while a participant builds an index.",
    file: cluster("coordination/coordinator-driver.ts"),
    search: "!participants.some((shard) => isPreparing(shard, requests.get(shard)))",
    replace: "isPreparing !== undefined",
  },
  {
    name: "tb-16-key-indexed-by-read",
    description: "The first read of an undeclared table indexes its key in one step.",
    file: cluster("replica/shard-replica.ts"),
    search: "if (indexed !== undefined) await indexed;",
    replace: "",
  },
  {
    name: "tb-16-key-indexed-by-entry",
    description: "The first change of an undeclared table indexes its key in one step.",
    file: cluster("replica/key-indexes.ts"),
    search: "yield* indexingKeys(rows, keyColumn);",
    replace: "",
  },
];

export const tablesMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(
    5,
    { root: "core", args: "declared-tables" },
    { root: "cluster", args: "unique-locks sliced-apply" },
    { root: "testkit", args: "src/transaction-suite" },
    { root: "cluster", args: "simulated/declared-tables simulated/definition-changes simulated/key-indexes" },
  ),
  mutants,
};
