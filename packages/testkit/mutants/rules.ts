// Bugs in defaults, references and checks (TB-19 to TB-32 in docs/internals/spec/tables.md).

import { type Mutant, type MutantSuite, testTrial } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const cluster = (file: string) => `packages/cluster/src/${file}`;
const shardTrial = testTrial("cluster", "src/shard/tables/rule-guards.test.ts");
const clusterTrial = (name: string) =>
  testTrial("testkit", "src/transaction-suite/cluster.slow.test.ts", name);
const simulatedTrial = testTrial("cluster", "test/simulated/rules.slow.test.ts");
const rangesTrial = testTrial("cluster", "test/simulated/sequence-ranges.test.ts");

const mutants: readonly Mutant[] = [
  {
    name: "tb-19-unguarded-write-accepted",
    trial: shardTrial,
    description: "A shard accepts the write of a client that knows no rules.",
    file: cluster("shard/tables/rule-guards.ts"),
    search: "hashOf(key) !== 0 ||",
    replace: "hashOf(key) < 0 ||",
  },
  {
    name: "tb-20-mark-not-raised",
    trial: simulatedTrial,
    description: "A reservation raises the mark by only one value.",
    file: core("rules/sequence-marks.ts"),
    search: "marks.upsert({ id, next: end })",
    replace: "marks.upsert({ id, next: next + 1 })",
  },
  {
    name: "tb-21-update-not-checked",
    description: "The change of a stored row skips the checks.",
    file: core("rules/row-writes.ts"),
    search: "isChecked && !table.passesChecks(now)",
    replace: "isChecked && now.length < 0",
  },
  {
    name: "tb-21-kept-cell-not-checked",
    description: "A check of two columns takes the one that an update does not assign for null.",
    file: core("rules/row-writes.ts"),
    search: "(isChecked && !assignsAll(cells, table.checkedPositions))",
    replace: "(isChecked && !assignsAll(cells, []))",
  },
  {
    name: "tb-22-rollback-keeps-verified",
    description: "A rollback leaves the obligations closed that were verified after its savepoint.",
    file: core("rules/references.ts"),
    search: "for (const obligation of removed) this.#open.push(obligation);",
    replace: "void removed;",
  },
  {
    name: "tb-23-embedded-parent-not-certified",
    trial: testTrial("threads", "test/rules.test.ts"),
    description: "An embedded commit does not test what its rules have relied on.",
    file: core("store/tables/embedded-guards.ts"),
    search: "if (isKept(guard, manager.store.find(guard.name))) continue;",
    replace: "if (guard !== undefined || isKept(guard, undefined)) continue;",
  },
  {
    name: "tb-23-shard-ignores-guards",
    trial: simulatedTrial,
    description: "A shard certifies neither parents nor searches for children.",
    file: cluster("shard/tables/rule-guards.ts"),
    search: "return ranges.some(hasChanged) || !hasParents(guard, versions);",
    replace: "return false;",
  },
  {
    name: "tb-23-parent-not-locked",
    trial: shardTrial,
    description: "A prepared child does not lock its parent.",
    file: cluster("shard/footprint.ts"),
    search: "for (const query of parents) indexReads.push({ key, query, isParent: true });",
    replace: "",
  },
  {
    name: "tb-23-deletion-after-update-passes",
    trial: shardTrial,
    description: "A write that puts a parent counts as keeping it, even if its next step deletes it.",
    file: cluster("shard/footprint.ts"),
    search: "changesRowsOnce(operation) && ",
    replace: "",
  },
  {
    name: "tb-24-cascade-stops-early",
    description: "A cascade does not reach grandchildren.",
    file: core("rules/cascades.ts"),
    search: "next.push(...levelOf(child, ofChild));",
    replace: "",
  },
  {
    name: "tb-25-policy-resolves-conflict",
    description: "A policy resolves the conflict of a row that was already checked.",
    file: core("rules/rule-store.ts"),
    search: 'table.isStrict && policy.onConflict !== "fail" ? failOnConflict(policy) : policy',
    replace: "policy",
  },
  {
    name: "tb-26-rows-not-verified",
    description: "A new rule is not verified against the existing rows.",
    file: core("rules/rule-changes.ts"),
    search: "yield* verifyRows(store, table, table.references.slice(stored.references.length));",
    replace: "",
  },
  {
    name: "tb-27-marks-not-restored",
    trial: simulatedTrial,
    description: "A restore leaves out the marks of the sequences.",
    file: core("rules/sequence-marks.ts"),
    search: "advanceMark(tx, id, next)));",
    replace: "[tx, id, next]));",
  },
  {
    name: "tb-20-generated-key-replaces",
    description: "An upsert of a batch treats a generated key as a given one, and does not test it.",
    file: core("rules/free-values.ts"),
    search: "if (!areTaken.includes(true)) return first;",
    replace: "if (areTaken.length >= 0) return first;",
  },
  {
    name: "tb-28-mark-not-raised-at-commit",
    trial: clusterTrial("TB-28"),
    description: "An explicit value counts only in the process that has written it.",
    file: core("rules/transaction-sequences.ts"),
    search: "if (!counter.note(cell)) return;",
    replace: "if (!counter.note(cell) || cell > 0) return;",
  },
  {
    name: "tb-28-end-raises",
    description: "A value at the end of the range uses the sequence up.",
    file: core("rules/largest-values.ts"),
    search: "cell >= start && cell < last",
    replace: "cell >= start && cell <= last",
  },
  {
    name: "tb-29-raised-after-deletion",
    description: "A stored sequence is raised only at its first value, when its largest row may be gone.",
    file: core("rules/transaction-sequences.ts"),
    search: "this.#removed.set(filler, table.name);",
    replace: "",
  },
  {
    name: "tb-31-no-range-in-advance",
    trial: rangesTrial,
    description: "A partition takes a range only once it has no value left.",
    file: core("rules/partition-ranges.ts"),
    search: "if (valuesLeft(own) < size / 2)",
    replace: "if (size < 0)",
  },
  {
    name: "tb-32-owner-not-raised",
    trial: rangesTrial,
    description: "An explicit value raises only the ranges that its writer happens to know.",
    file: core("rules/partition-ranges.ts"),
    search: "if (!this.areKnown(spans)) {",
    replace: "if (spans.length < 0) {",
  },
  {
    name: "tb-30-leader-marks-nothing",
    trial: clusterTrial("TB-30"),
    description: "A shard stores null for a column with a default of SQL that a blind write omits.",
    file: cluster("replica/shard-replica.ts"),
    search: "featureVersion >= DEFAULTS_VERSION",
    replace: "featureVersion > DEFAULTS_VERSION",
  },
];

export const rulesMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring", "threads"],
  trial: testTrial("testkit", "src/transaction-suite/transaction-suite.test.ts", "TB-2"),
  mutants,
};
