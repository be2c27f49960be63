// Bugs in the order of operations and in the row API. The transaction suite must notice each one.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const session = (file: string) => `packages/cluster/src/session/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "is-14-commit-does-not-wait",
    description: "The commit does not wait for an update that the body did not await.",
    file: core("transaction/transact.ts"),
    search: "state.wantsRetry ? undefined : state.finishOperations()",
    replace: "state.wantsRetry ? state.finishOperations() : undefined",
  },
  {
    name: "is-14-write-overtakes",
    description: "A write takes effect before an earlier update that is still reading.",
    file: core("transaction/operation-queue.ts"),
    search: "if (this.isIdle) {\n      apply();",
    replace: "if (this.#failures.length >= 0) {\n      apply();",
  },
  {
    name: "is-14-failure-ignored",
    description: "The rest of a transaction commits after an update failed unnoticed.",
    file: core("transaction/operation-queue.ts"),
    search: "if (failure !== undefined) throw failure.error;",
    replace: "void failure;",
  },
  {
    name: "rw-11-whole-write-ignores-row-reads",
    description: "Under read committed, a write of the whole table is not based on reads of its rows.",
    file: core("transaction/baselines.ts"),
    search: "rowReadTimes?.get(key)?.first ?? whole",
    replace: "whole",
  },
  {
    name: "rw-11-cluster-ignores-row-reads",
    description:
      "In a cluster under read committed, a write of the whole table is not based on reads of its rows.",
    file: session("read-baselines.ts"),
    search: "(reads.rows.firstVersion(key) ?? basis)",
    replace: "basis",
  },
  {
    name: "is-14-read-sees-later-rows",
    description: "In a cluster, a read of a whole table sees rows that were written while it waited.",
    file: session("cluster-state.ts"),
    search: "? frozen(given, key) : given;",
    replace: "? (given ?? frozen) : given;",
  },
  {
    name: "is-14-arguments-shared",
    description: "In a cluster, an operation that waits uses arguments that its caller has changed since.",
    file: session("cluster-table.ts"),
    search: "const copy = toStored === undefined ? (copyOf(given) as A) : toStored(this.#type, given);",
    replace: "const copy = given;",
  },
  {
    name: "tb-9-own-rows-shorten-page",
    description: "In a cluster, a page lacks rows if the transaction has deleted some of its range.",
    file: session("tables/shard-table.ts"),
    search: "if (hidden.length <= extra) return fetched;",
    replace: "if (hidden.length >= 0) return fetched;",
  },
  {
    name: "rw-15-key-rounded",
    description: "A row is read with a rounded key.",
    file: core("row-codec/row-type.ts"),
    search: "if (this.mayRoundKeys) this.#checkExactKeys(batch);",
    replace: "",
  },
  {
    name: "rw-11-update-moves-baseline",
    description: "Under read committed, an update is based on its own lookup of the row.",
    file: core("row-api/keyed-table.ts"),
    search: "open.find(wanted, true)",
    replace: "open.find(wanted)",
  },
  {
    name: "rw-11-ignore-drops-unchanged-row",
    description: "Under read committed, ignore drops a row because another one has made its value a table.",
    file: core("transaction/replaced-rows.ts"),
    search: "table: Math.max(table, timestamp)",
    replace: "table",
  },
  {
    name: "rw-11-cells-not-compared",
    description: "A row of a plain value never conflicts with the change that has made the value a table.",
    file: core("transaction/replaced-rows.ts"),
    search: "isSameCell(cell, after[i]!)",
    replace: "true",
  },
  {
    name: "rw-11-other-key-ignored",
    description: "Under read committed, a row that was read by another key column counts as unread.",
    file: core("transaction/row-read-times.ts"),
    search: "(this.first ?? known) : known",
    replace: "known : known",
  },
  {
    name: "rw-4-rows-cancel-ensure",
    description: "A commit of rows forgets that it has protected their table.",
    file: core("isolation/write-set.ts"),
    search: "if (rows !== undefined) return isEnsured;",
    replace: "if (rows !== undefined) return false;",
  },
  {
    name: "rw-3-computed-value-replaces",
    description: "A value that the client has computed replaces the rows of another transaction.",
    file: session("shard-transactions.ts"),
    search: "mayReplace ? failing(based) : based",
    replace: "based",
  },
  {
    name: "is-5-hidden-row-not-read",
    description: "`ignore` drops a deletion although a range was read without its row.",
    file: core("store/tables/read-back.ts"),
    search: "committed !== undefined && ",
    replace: "committed === null && ",
  },
  {
    name: "is-5-undone-row-forgets-read",
    description: "A rollback forgets that a row was read through a later write of it.",
    file: core("engine/row-buffer.ts"),
    search: "earlier.isReadBack ||= row.isReadBack",
    replace: "earlier.isReadBack &&= row.isReadBack",
  },
  {
    name: "is-5-undone-write-forgets-read",
    description: "A rollback forgets that a value was read through a later write of it.",
    file: core("isolation/write-set.ts"),
    search: "if (isContinued) old.isReadBack ||= entries[index]!.isReadBack;",
    replace: "",
  },
];

export const rowApiMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(
    5,
    { root: "core", args: "test/read-committed-rows" },
    { root: "testkit", args: "src/transaction-suite" },
    { root: "cluster", args: "simulated/client-rows", isLong: true },
  ),
  mutants,
};
