/**
 * Writes one query from parts of a change. It numbers the parameters that the query uses, and lets its
 * expressions see the changed table as they did in the change (SQ-13).
 */
import type { Engine } from "../engine/engine.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import { callOf } from "../planner/bind-expression.ts";
import { tableNamed } from "../planner/bind-sources.ts";
import { positionsNamed, targetOf } from "../planner/change.ts";
import { namePartsOf, namesIn, rewritten, someNode } from "../planner/tree-members.ts";
import { POSITION, TARGET } from "../query/inputs.ts";
import type { Plan } from "../query/plan.ts";
import { type PlannedTarget, pathOf } from "../query/planned-table.ts";
import { spell } from "../query/speller.ts";
import { unsupported } from "../text/check-statement.ts";
import { foldedName, isSameName } from "../text/clauses.ts";
import { quotedName } from "../values/quote.ts";

export interface Query {
  readonly text: string;
  /** For each of its parameters the position of the statement's, or `NOW`. */
  readonly parameters: readonly number[];
  /** For a query on rows that Khonsu supplies, the positions of the columns that it reads. */
  readonly needed: readonly number[];
  /** Whether it may use a row of the target as a whole, and so columns that it does not name. */
  readonly readsWholeRow: boolean;
}

/** Stands for the time of the statement, which its defaults and all of its queries share. */
export const NOW = -1;

const CLOCKS: readonly unknown[] = ["now", "get_current_timestamp", "transaction_timestamp"];

const ZONED: TreeNode = {
  class: "TYPE",
  type: "TYPE",
  type_name: "TIMESTAMPTZ",
  qualified_name: { path: ["TIMESTAMPTZ"] },
};

/** The new row of DO UPDATE is one struct, so that a name without a table still means the stored row. */
const EXCLUDED = "khonsu:excluded";

/** In the rows of DO UPDATE, the name of a column of the new row. */
export function excludedName(position: number): string {
  return `${EXCLUDED}:${position}`;
}

/** The clauses of an UPDATE, a DELETE or DO UPDATE. */
interface Clauses {
  /** A node with the `cte_map` of WITH. */
  readonly common: TreeNode;
  readonly joined: readonly TreeNode[];
  readonly condition: TreeNode | undefined;
  readonly values: readonly TreeNode[];
}

interface ClauseTexts {
  /** WITH, or nothing. */
  readonly head: string;
  /** The source of the rows, which has the column `POSITION`. */
  readonly from: string;
  /** With its keyword, or nothing. */
  readonly where: string;
  readonly values: readonly string[];
}

export class QueryWriter {
  readonly #engine: Engine;
  readonly #plan: Plan;
  readonly #target: PlannedTarget;
  readonly #root: TreeNode;
  readonly #signal: AbortSignal | undefined;
  readonly #positions: ReadonlyMap<string, number>;
  /** The numbers of the query's parameters, by the positions of the statement's. */
  readonly #numbers = new Map<number, number>();
  #needed: readonly number[] = [];
  #readsWholeRow = false;

  constructor(engine: Engine, plan: Plan, root: TreeNode, signal: AbortSignal | undefined) {
    this.#engine = engine;
    this.#plan = plan;
    this.#target = plan.target!;
    this.#root = root;
    this.#signal = signal;
    this.#positions = new Map(plan.parameters.fields.map(({ name }, i) => [foldedName(name), i]));
  }

  /** The position of a parameter among those of the statement. */
  positionOf({ identifier }: TreeNode): number {
    return this.#positions.get(foldedName(identifier!))!;
  }

  /** @param text must contain all parts that this writer has spelled */
  query(text: string): Query {
    return {
      text,
      parameters: [...this.#numbers.keys()],
      needed: this.#needed,
      readsWholeRow: this.#readsWholeRow,
    };
  }

  /** As `spell`. */
  texts(parts: readonly TreeNode[]): Promise<readonly string[]> {
    const numbered = parts.map((part) => rewritten(part, (node) => this.#numbered(node)));
    return spell(this.#engine, numbered, this.#signal);
  }

  /** The query for RETURNING. It allows no subquery, so the view of the table can have the returned rows. */
  async returning(list: readonly TreeNode[]): Promise<Query> {
    const { alias, table } = this.#target;
    const expands = someNode(list, (node) => node.class === "STAR" || node.class === "POSITIONAL_REFERENCE");
    this.#needed = this.#columnsIn(list, expands || this.#mayReadWholeRow(list));
    const source = targetOf(this.#root).alias === undefined ? "" : ` AS ${quotedName(alias)}`;
    return this.query(`SELECT ${(await this.texts(list)).join(", ")} FROM ${pathOf(table)}${source}`);
  }

  async onTarget({ common, joined, condition, values }: Clauses): Promise<ClauseTexts> {
    const { alias, kind, table } = this.#target;
    const expressions = (condition === undefined ? values : [...values, condition]).map((part) =>
      rewritten(part, (node) => this.#withoutPosition(node), ["subquery"]),
    );
    const parts = [...joined, ...expressions].map((part) => rewritten(part, (node) => this.#renamed(node)));
    this.#readsWholeRow = this.#mayReadWholeRow(parts);
    this.#needed = this.#columnsIn(parts, this.#readsWholeRow);
    const [head, ...texts] = await this.texts([common, ...parts]);
    const rows = kind === "insert" ? this.#withExcluded(parts) : TARGET;
    const own = this.#readsWholeRow ? apartFromPosition(rows, table) : rows;
    return {
      head: head!,
      from: [`${own} AS ${quotedName(alias)}`, ...texts.splice(0, joined.length)].join(", "),
      where: condition === undefined ? "" : ` WHERE ${texts.pop()}`,
      values: texts,
    };
  }

  #numbered(node: TreeNode): TreeNode {
    const position = node.class === "PARAMETER" ? this.positionOf(node) : this.#isNow(node) ? NOW : undefined;
    if (position === undefined) return node;
    const identifier = String(this.#numbers.getOrInsert(position, this.#numbers.size + 1));
    const parameter = { class: "PARAMETER", type: "VALUE_PARAMETER", identifier };
    // GROUP BY and ORDER BY take `now()`, but no bare parameter.
    const own =
      position === NOW
        ? { class: "CAST", type: "OPERATOR_CAST", child: parameter, type_expr: ZONED }
        : parameter;
    return node.alias === undefined ? own : { ...own, alias: node.alias };
  }

  #isNow(node: TreeNode): boolean {
    if (node.class === "FUNCTION") return node.arguments === undefined && CLOCKS.includes(callOf(node)?.name);
    const [name, other] = node.column_names ?? [];
    if (name === undefined || other !== undefined || !isSameName(name, "current_timestamp")) return false;
    return this.#plan.tables.every(({ columns }) => positionsNamed(columns, [name])[0] === -1);
  }

  /** `#2` counts the columns of FROM, of which the query has more than the change. */
  #withoutPosition(node: TreeNode): TreeNode {
    if (node.class !== "POSITIONAL_REFERENCE") return node;
    const { alias, table } = this.#target;
    const column = table.columns[node.index! - 1];
    if (column === undefined)
      throw unsupported("#n for a column of FROM or USING in a change", "Name the column.");
    return { class: "COLUMN_REF", type: "COLUMN_REF", column_names: [alias, column.name] };
  }

  /** Follows the names that the target and `excluded` have in the query. */
  #renamed(node: TreeNode): TreeNode {
    const parts = namePartsOf(node);
    const [first, second] = parts;
    if (first === undefined) return node;
    const { alias, kind, table } = this.#target;
    const isColumn = positionsNamed(table.columns, [first])[0] !== -1;
    const isNewRow =
      kind === "insert" && isSameName(first, "excluded") && (second !== undefined || !isColumn);
    // An alias takes no schema, so `eu.flights.id` becomes `flights.id`.
    const hasSchema = !isColumn && isSameName(first, table.schema) && isSameName(second ?? "", alias);
    if (!isNewRow && !(hasSchema && this.#hasOneMeaning())) return node;
    const renamed = isNewRow ? parts.with(0, EXCLUDED) : parts.slice(1);
    if (node.class === "COLUMN_REF") return { ...node, column_names: renamed };
    const { catalog: _, schema: __, ...call } = node;
    return { ...call, qualified_name: { path: [...renamed, node.function_name!] } };
  }

  /** Whether the name of the target stands for no other table in the statement. */
  #hasOneMeaning(): boolean {
    const { alias, table } = this.#target;
    return !someNode(this.#root, (node) => {
      const name = node.alias ?? (node.type === "BASE_TABLE" ? node.qualified_name!.path!.at(-1)! : "");
      const isTarget = node.alias === undefined && tableNamed(node, [table]) !== undefined;
      return node.class === undefined && isSameName(name, alias) && !isTarget;
    });
  }

  /** Any doubt counts as yes, which only makes the query slower. */
  #mayReadWholeRow(parts: readonly TreeNode[]): boolean {
    const { alias } = this.#target;
    return someNode(
      parts,
      (node) =>
        isSameName(node.relation_name ?? namePartsOf(node).at(-1) ?? "", alias) ||
        isSameName(node.function?.function_name ?? "", "query"),
    );
  }

  #columnsIn(parts: readonly TreeNode[], needsAll: boolean): readonly number[] {
    const names = namesIn(parts);
    return this.#target.table.columns.flatMap(({ name }, i) =>
      needsAll || names.has(foldedName(name)) ? i : [],
    );
  }

  /** The rows of DO UPDATE, with the struct for the new row. */
  #withExcluded(parts: readonly TreeNode[]): string {
    const { columns } = this.#target.table;
    const isWhole = someNode(parts, (node) => namePartsOf(node).at(-1) === EXCLUDED);
    const read = namesIn(parts).has(EXCLUDED) ? this.#columnsIn(parts, isWhole) : [];
    if (read.length === 0) return TARGET;
    this.#needed = [...this.#needed, ...read.map((position) => columns.length + position)];
    const members = read.map((i) => `${quotedName(columns[i]!.name)} := ${quotedName(excludedName(i))}`);
    return `(SELECT *, struct_pack(${members.join(", ")}) AS ${quotedName(EXCLUDED)} FROM ${TARGET})`;
  }
}

/**
 * The same rows as two parts of FROM, of which the second has exactly the columns of the table. The engine
 * evaluates a lateral subquery once for equal values, such as 0.0 and -0.0, so it also reads the position.
 */
function apartFromPosition(rows: string, { columns }: PlannedTarget["table"]): string {
  const hidden = columns.map((_, i) => quotedName(`khonsu:${i}`));
  const own = columns.map(({ name }, i) => `${hidden[i]} AS ${quotedName(name)}`);
  return `${rows} AS "khonsu:row"(${hidden.join(", ")}), LATERAL (SELECT ${own.join(", ")} WHERE ${POSITION} >= 0)`;
}
