/** Translates the parse tree of a statement that the engine has accepted. */
import type { TreeNode } from "../engine/parse-tree.ts";
import { foldedName, isSameName } from "../text/clauses.ts";
import { callOf, ExpressionBinder, isTimeName, type Scope } from "./bind-expression.ts";
import { SourceList, tableNamed } from "./bind-sources.ts";
import { changeIn, targetOf, valuesListOf } from "./change.ts";
import { LiteralList } from "./literal-list.ts";
import {
  type Assignments,
  type Conflict,
  conjunctsOf,
  type NamedTable,
  type Operand,
  type OrderKey,
  type Statement,
  unknown,
} from "./statement.ts";
import { eachNode, otherMember } from "./tree-members.ts";

type Action = Statement["action"];

/** The functions in FROM that cannot read a table. */
const GENERATORS = ["range", "generate_series", "unnest"];

const CLAUSES: Readonly<Record<string, string>> = {
  group_expressions: "GROUP BY",
  group_sets: "GROUP BY",
  having: "HAVING",
  qualify: "QUALIFY",
  from_table: "FROM",
  using_clauses: "USING",
  DISTINCT_MODIFIER: "DISTINCT",
};

/** Ends the translation of an action. */
class NotUnderstood extends Error {}

export function notUnderstood(what: string): Statement {
  return { sources: [], conditions: [], confined: [], action: unknown(what) };
}

export class StatementBinder {
  readonly literals: LiteralList = new LiteralList();
  readonly #tables: readonly NamedTable[];
  readonly #parameters: ReadonlyMap<string, number>;

  /** @param parameters their names, in the order of their values */
  constructor(tables: readonly NamedTable[], parameters: readonly string[]) {
    this.#tables = tables;
    this.#parameters = new Map(parameters.map((name, i) => [foldedName(name), i]));
  }

  statement(root: TreeNode): Statement {
    const mentions = this.#mentionsIn(root);
    if (typeof mentions === "string") return notUnderstood(mentions);
    const isInsert = root.type === "INSERT_QUERY_NODE";
    const node = isInsert ? root.select_statement?.node : root;
    const target = typeof root.table === "object" ? [root.table] : [];
    const from = [...target, ...(node?.from_table ? [node.from_table] : []), ...(root.using_clauses ?? [])];
    const list = this.#newList();
    // USING SAMPLE applies before WHERE.
    const isPlain = from.length > 0 && node!.sample === undefined && from.every((each) => list.add(each));
    if (!isPlain && !isInsert)
      return notUnderstood("a FROM with more than tables, inner joins and left joins");
    if (isPlain) list.restrict(node!.where_clause ?? node!.condition ?? node!.set_info?.condition);
    const { sources, conditions } = isPlain ? list : notUnderstood("");
    const confined = this.#tables.filter(
      (table) => sources.filter((each) => each.table === table).length === mentions.get(table),
    );
    try {
      const action = isInsert
        ? this.#insert(root)
        : target.length > 0
          ? this.#modify(root, list)
          : this.#select(root, list);
      return { sources, conditions, confined, action };
    } catch (error) {
      if (error instanceof NotUnderstood)
        return { sources, conditions, confined, action: unknown(error.message) };
      throw error;
    }
  }

  /** How often the statement names each table, or else the part of it that makes its names uncertain. */
  #mentionsIn(root: TreeNode): ReadonlyMap<NamedTable | undefined, number> | string {
    const mentions = new Map<NamedTable | undefined, number>();
    let hiding: string | undefined;
    eachNode(root, (node) => {
      const table = node.type === "BASE_TABLE" ? tableNamed(node, this.#tables) : null;
      if (table !== null) mentions.set(table, (mentions.get(table) ?? 0) + 1);
      if (node.cte_map?.map !== undefined) hiding = "WITH";
      else if (isTimeName(node.alias ?? "")) hiding ??= `the alias ${node.alias}`;
      else if (node.type === "SHOW_REF") hiding ??= "DESCRIBE or SUMMARIZE";
      else if (node.type === "SET_OPERATION_NODE" && node === root) hiding ??= "UNION, INTERSECT or EXCEPT";
      else if (node.type === "TABLE_FUNCTION" && !GENERATORS.includes(callOf(node.function!)?.name ?? ""))
        hiding ??= "a function in FROM";
    });
    return hiding ?? (mentions.has(undefined) ? "a table of the engine" : mentions);
  }

  #select(node: TreeNode, list: SourceList): Action {
    only(node, "cte_map", "select_list", "from_table", "where_clause", "aggregate_handling", "modifiers");
    if (node.aggregate_handling !== "STANDARD_HANDLING") throw new NotUnderstood("GROUP BY");
    const binder = this.#binder(list.scope());
    const isCount = node.select_list!.every((item) => /^count(_star)?$/.test(callOf(item)?.name ?? ""));
    const items = node.select_list!.flatMap((item) =>
      (isCount ? [this.#counted(item, list)] : this.#output(item, list)).map((operand) => ({
        operand,
        item,
      })),
    );
    const output = items.map(({ operand }) => operand);
    const ordered = ({ column_names: parts, literal }: TreeNode): Operand | undefined => {
      if (literal?.kind === "INTEGER") return output[Number(literal.text) - 1];
      if (parts === undefined) return undefined;
      // A name in the result comes before one in a table.
      const named = items.filter(({ operand, item }) => {
        const own =
          operand.kind === "column"
            ? list.sources[operand.source]!.table.columns[operand.position]!.name
            : "";
        return parts.length === 1 && isSameName(item.alias ?? own, parts[0]!);
      });
      return named.length > 1 ? undefined : (named[0]?.operand ?? list.scope()(parts) ?? undefined);
    };
    const order: OrderKey[] = [];
    let [limit, offset]: (Operand | undefined)[] = [];
    for (const modifier of node.modifiers ?? []) {
      if (modifier.type === "LIMIT_MODIFIER" && modifier.limit_type === "ROW_COUNT" && !(limit ?? offset)) {
        only(modifier, "limit", "offset", "limit_type");
        [limit, offset] = [modifier.limit, modifier.offset].map((each) => each && binder.operand(each));
        continue;
      }
      if (modifier.type !== "ORDER_MODIFIER" || order.length > 0 || (limit ?? offset) || isCount)
        throw new NotUnderstood(CLAUSES[modifier.type!] ?? "this ORDER BY or LIMIT");
      for (const { expression, type, null_order: nulls } of modifier.orders!) {
        const column = ordered(expression);
        if (column?.kind !== "column") throw new NotUnderstood("ORDER BY an expression");
        order.push({ column, isDescending: type === "DESCENDING", nullsFirst: nulls === "NULLS FIRST" });
      }
    }
    return { kind: "select", output, isCount, order, limit, offset };
  }

  #counted(node: TreeNode, list: SourceList): Operand {
    const [value] = callOf(node)!.values;
    if (value === undefined) return { kind: "fixed", value: { kind: "boolean", value: true } };
    return value.class === "STAR" ? unknown("the function count") : this.#output(value, list)[0]!;
  }

  /** The names and types of the result depend on its literals, so no plan may get others in their place. */
  #output(node: TreeNode, list: SourceList): readonly Operand[] {
    if (node.class === "STAR") {
      only(node, "relation_name");
      return list.columns(node.relation_name === undefined ? [] : [node.relation_name]);
    }
    const literals = new LiteralList();
    const fixed = (operand: Operand): Operand => {
      if (operand.kind === "literal") return { kind: "fixed", value: literals.values[operand.index]! };
      if (operand.kind === "cast") return unknown("a cast");
      if (operand.kind !== "arithmetic") return operand;
      return { ...operand, left: fixed(operand.left), right: fixed(operand.right) };
    };
    // The type of a parameter could change that of the result, so none is known here.
    return [fixed(new ExpressionBinder(list.scope(), new Map(), literals).operand(node))];
  }

  #modify(node: TreeNode, list: SourceList): Action {
    only(node, "cte_map", "table", "set_info", "condition", "returning_list");
    const kind = node.set_info === undefined ? "delete" : "update";
    return { kind, assignments: this.#assignments(node.set_info, list), output: this.#returned(node, list) };
  }

  #returned({ returning_list: items = [] }: TreeNode, list: SourceList): readonly Operand[] {
    return items.flatMap((item) => this.#output(item, list));
  }

  #assignments(node: TreeNode | undefined, list: SourceList): Assignments {
    if (node === undefined) return new Map();
    only(node, "columns", "expressions", "condition");
    const binder = this.#binder(list.scope());
    return new Map(
      positionsOf(node.columns!, list).map((at, i) => [at, binder.operand(node.expressions![i]!)]),
    );
  }

  #insert(node: TreeNode): Action {
    const members =
      "table schema table_ref columns column_order default_values select_statement on_conflict_info";
    only(node, "cte_map", "returning_list", ...members.split(" "));
    const source = node.select_statement?.node;
    const values = source === undefined ? [[]] : valuesListOf(source);
    if (values === undefined || node.column_order !== "INSERT_BY_POSITION")
      throw new NotUnderstood("INSERT from a query");
    const list = this.#newList();
    if (!list.add(targetOf(node))) throw new NotUnderstood("this name of a table");
    const { table } = list.sources[0]!;
    const positions =
      node.columns === undefined ? [...table.columns.keys()] : positionsOf(node.columns, list);
    const binder = this.#binder(() => undefined);
    const rows = values.map(
      (row) =>
        new Map(
          row.flatMap((value, i) =>
            value.class === "DEFAULT" ? [] : [[positions[i]!, binder.operand(value)]],
          ),
        ),
    );
    const output = this.#returned(node, list);
    const conflict = node.on_conflict_info && this.#conflict(node, list, positions);
    return { kind: "insert", table, rows, conflict, output };
  }

  /** @param listed the positions of the columns that the INSERT lists */
  #conflict(root: TreeNode, list: SourceList, listed: readonly number[]): Conflict {
    const node = root.on_conflict_info!;
    only(node, "action_type", "indexed_columns", "set_info");
    const action = changeIn(root)!.onConflict;
    if (action === undefined) throw new NotUnderstood("this ON CONFLICT");
    const on = positionsOf(node.indexed_columns ?? [], list);
    list.addExcluded();
    const excluded = list.columns([], 1);
    const where = node.set_info?.condition;
    return {
      action,
      on,
      assignments:
        action === "replace"
          ? new Map(listed.map((at) => [at, excluded[at]!]))
          : this.#assignments(node.set_info, list),
      conditions: where === undefined ? [] : conjunctsOf(this.#binder(list.scope()).condition(where)),
    };
  }

  #newList(): SourceList {
    return new SourceList(this.#tables, (scope) => this.#binder(scope));
  }

  #binder(scope: Scope): ExpressionBinder {
    return new ExpressionBinder(scope, this.#parameters, this.literals);
  }
}

function only(node: TreeNode, ...handled: readonly string[]): void {
  const other = otherMember(node, ...handled);
  if (other !== undefined) throw new NotUnderstood(CLAUSES[other] ?? `a part of the kind ${other}`);
}

/** Those of columns of the first source. */
function positionsOf(names: readonly string[], list: SourceList): readonly number[] {
  const scope = list.scope(0, 1);
  return names.map((name) => {
    const column = scope([name]);
    if (!column) throw new NotUnderstood(`the name ${name}`);
    return column.position;
  });
}
