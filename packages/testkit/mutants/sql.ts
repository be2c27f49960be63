// Bugs in the planner of SQL and in its direct path (docs/internals/spec/sql.md).

import { type Mutant, type MutantSuite, testTrial } from "../src/mutants/mutant.ts";

const source = (file: string) => `packages/sql/src/${file}`;
const generatedTrial = testTrial("sql", "test/both-ways.slow.test.ts");

const mutants: readonly Mutant[] = [
  {
    name: "sq-4-negation-keeps-bound",
    trial: generatedTrial,
    description: "NOT (a < b) loses the rows in which both are equal.",
    file: source("planner/bind-expression.ts"),
    search: '"<": ">=",\n  "<=": ">",',
    replace: '"<": ">",\n  "<=": ">",',
  },
  {
    name: "sq-4-mirror-forgotten",
    trial: generatedTrial,
    description: "A limit with the column on its right bounds the other end.",
    file: source("planner/lookups.ts"),
    search: "isMirrored ? MIRRORED[condition.operator] : condition.operator",
    replace: "condition.operator",
  },
  {
    name: "sq-4-branch-dropped",
    description: "A branch of OR that has no index is left out.",
    file: source("planner/lookups.ts"),
    search: "if (!branches.includes(undefined)) choices.push(branches.flatMap((each) => each!));",
    replace: "if (branches[0] !== undefined) choices.push(branches.flatMap((each) => each ?? []));",
  },
  {
    name: "sq-4-subquery-overlooked",
    description: "A table gets only some rows although a subquery reads it too.",
    file: source("planner/bind-statement.ts"),
    search: ".length === mentions.get(table)",
    replace: ".length > 0",
  },
  {
    name: "sq-4-left-join-made-inner",
    description: "IS NULL on the right table turns a left join into an inner one.",
    file: source("planner/bind-sources.ts"),
    search: "return condition.isNegated && isOwn(condition.operand);",
    replace: "return isOwn(condition.operand);",
  },
  {
    name: "sq-8-range-includes-nulls",
    description: "A range without an upper limit includes the nulls.",
    file: source("direct/lookup-binder.ts"),
    search: "        high = beforeNulls;\n",
    replace: "",
  },
  {
    name: "sq-8-nulls-in-index-order",
    description: "A page has its nulls where the index has them.",
    file: source("planner/lookups.ts"),
    search: "      readsNullsApart = true;\n",
    replace: "",
  },
  {
    name: "sq-8-mixed-directions",
    description: "An index is taken to have an order whose directions differ.",
    file: source("planner/lookups.ts"),
    search: " || (next > fixed && isDescending !== isReverse)",
    replace: "",
  },
  {
    name: "sq-8-page-ends-early",
    description: "A page is taken for complete while a range has earlier rows left.",
    file: source("direct/direct-select.ts"),
    search: "last !== undefined && this.#compareFirst(row, last) >= 0",
    replace: "last !== undefined || row === last",
  },
  {
    name: "sq-8-row-found-twice",
    description: "A row that two branches of OR find counts twice.",
    file: source("direct/step-reader.ts"),
    search: "this.lookups.length > 1 ? rows.map",
    replace: "this.lookups.length > 9 ? rows.map",
  },
  {
    name: "sq-8-not-in-ignores-null",
    description: "NOT IN holds although its list has a null.",
    file: source("direct/compiler.ts"),
    search: "!all.has(own) && !all.has(null)",
    replace: "!all.has(own)",
  },
  {
    name: "sq-8-alias-after-column",
    description: "ORDER BY prefers a column of the table to an alias.",
    file: source("planner/bind-statement.ts"),
    search: "named[0]?.operand ?? list.scope()(parts)",
    replace: "list.scope()(parts) ?? named[0]?.operand",
  },
  {
    name: "sq-8-position-shared",
    description: "Statements share a plan although they order by different positions.",
    file: source("planner/literal-list.ts"),
    search: " || entries.length !== written.length",
    replace: "",
  },
  {
    name: "sq-8-sign-lost",
    description: "A shared plan reads a negative literal without its sign.",
    file: source("planner/literal-list.ts"),
    search: "scalarOf(isNegative ?",
    replace: "scalarOf(isNegative && position < 0 ?",
  },
  {
    name: "sq-8-plan-outlives-index",
    description: "A plan is used after an index of its table has gone.",
    file: source("query/open-plan.ts"),
    search: " && isDeclaredAs(a, b)",
    replace: "",
  },
  {
    name: "sq-8-unique-values-by-row",
    description: "Rows that exchange unique values are written one by one.",
    file: source("change/write-direct.ts"),
    search: "edits.length > 1 ? constraints.length :",
    replace: "edits.length < 0 ? constraints.length :",
  },
  {
    name: "sq-21-left-join-restricts-left",
    trial: testTrial("sql", "test/partitions.test.ts", "the partitions of"),
    description: "The ON of a left join selects the partitions of its left table.",
    file: source("planner/reading.ts"),
    search: "[...(on ?? conditions)]",
    replace: "[...conditions, ...(on ?? sources.flatMap((each) => each.on ?? []))]",
  },
  {
    name: "sq-24-member-overlooked",
    description: "FILTER and DISTINCT in a count are ignored.",
    file: source("planner/bind-expression.ts"),
    search: '!otherMember(node, "function_name", "arguments", "order_bys", "is_operator")',
    replace: "true",
  },
  {
    name: "sq-25-lock-not-refused",
    trial: testTrial("sql", "test/builder-clauses.test.ts"),
    description: "FOR UPDATE is accepted below serializable isolation.",
    file: source("query/open-plan.ts"),
    search: '(isImplicit && kind === "query")',
    replace: 'isImplicit || kind === "query"',
  },
];

export const sqlMutants: MutantSuite = {
  packages: ["sql", "core", "files"],
  trial: testTrial("sql", "test/planner.test.ts"),
  mutants,
};
