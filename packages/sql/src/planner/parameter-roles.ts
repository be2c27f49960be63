/**
 * Finds out where the parameters of a change end up. The engine infers their types too, but it gives up on
 * all of them once it meets one that it cannot infer, such as that of `= ANY(?)`. What a parameter stores
 * must not depend on that (SQ-26).
 */
import type { TreeNode } from "../engine/parse-tree.ts";
import type { Column } from "../tables/columns.ts";
import { foldedName, isSameName } from "../text/clauses.ts";
import { callOf } from "./bind-expression.ts";
import { joinedBy, positionsNamed, setClauseOf, valuesListOf } from "./change.ts";
import { eachNode } from "./tree-members.ts";

/** Parameters are identified by their folded names, and columns by their positions in the target. */
export interface ParameterRoles {
  /** The parameters outside of conditions, whose values can reach a column. */
  readonly stored: ReadonlySet<string>;
  /** The columns that can get the value of a parameter as it is. */
  readonly assigned: ReadonlyMap<string, ReadonlySet<number>>;
  /** The column whose value is computed from a parameter. */
  readonly operands: ReadonlyMap<string, number>;
  /** The parameters that occur more than once. */
  readonly repeated: ReadonlySet<string>;
  /** The operands of `/`. */
  readonly divided: ReadonlySet<string>;
}

/** An expression whose value a column can get. */
export interface AssignedValue {
  readonly position: number;
  readonly value: TreeNode;
}

/** The members of the tree that decide which rows count, and store nothing. */
const CONDITIONS = ["where_clause", "condition", "having", "qualify", "when_expr", "returning_list"];

export function parameterRolesIn(root: TreeNode, columns: readonly Column[]): ParameterRoles {
  const [assigned, operands] = [new Map<string, Set<number>>(), new Map<string, number>()];
  for (const { position, value } of assignedValuesIn(root, columns)) {
    if (value.class === "PARAMETER")
      assigned.getOrInsert(foldedName(value.identifier!), new Set()).add(position);
    else if (value.class !== "CONSTANT") for (const name of storedIn(value)) operands.set(name, position);
  }
  const [seen, repeated, divided] = [new Set<string>(), new Set<string>(), new Set<string>()];
  eachNode(root, ({ identifier, function_name: name, arguments: given = [] }) => {
    if (identifier !== undefined)
      (seen.has(foldedName(identifier)) ? repeated : seen).add(foldedName(identifier));
    for (const { expression } of name === "/" ? given : [])
      if (expression.identifier !== undefined) divided.add(foldedName(expression.identifier));
  });
  return { stored: storedIn(root), assigned, operands, repeated, divided };
}

function storedIn(root: TreeNode): ReadonlySet<string> {
  const names = new Set<string>();
  const note = (node: TreeNode) => node.class === "PARAMETER" && names.add(foldedName(node.identifier!));
  eachNode(root, note, CONDITIONS);
  return names;
}

/** What a change can store in each column, looking through choices such as COALESCE, and subqueries. */
export function assignedValuesIn(root: TreeNode, columns: readonly Column[]): readonly AssignedValue[] {
  const finder = new ValueFinder(root);
  const at = (position: number, values: readonly TreeNode[]): readonly AssignedValue[] =>
    position < 0 ? [] : values.map((value) => ({ position, value }));
  const set = setClauseOf(root);
  const ofSet = positionsNamed(columns, set?.columns ?? []).flatMap((position, i) =>
    at(position, finder.ofExpression(set!.expressions![i]!, joinedBy(root))),
  );
  const source = root.select_statement?.node;
  if (source === undefined) return ofSet;
  const names = root.column_order === "INSERT_BY_NAME" ? namesOf(source) : root.columns;
  const listed = names === undefined ? [...columns.keys()] : positionsNamed(columns, names);
  return ofSet.concat(listed.flatMap((position, i) => at(position, finder.ofColumn(source, i))));
}

/** The names of a query's columns, as far as the tree shows them. */
function namesOf(query: TreeNode): readonly string[] {
  if (query.type === "SET_OPERATION_NODE") return namesOf(query.children![0]!);
  return (query.select_list ?? []).map(({ alias, column_names: parts }) => alias ?? parts?.at(-1) ?? "");
}

/** A query that FROM names, with the names of its columns. */
interface Subquery {
  readonly name: string | undefined;
  readonly query: TreeNode;
  readonly columns: readonly string[];
}

class ValueFinder {
  readonly #commonTables = new Map<string, Omit<Subquery, "name">>();
  /** The queries that are being searched. A common table expression may refer to a table of its own name. */
  readonly #open = new Set<TreeNode>();

  constructor(root: TreeNode) {
    for (const node of [root, root.select_statement?.node])
      for (const { key, value } of node?.cte_map?.map ?? []) {
        const query = value.query_node;
        this.#commonTables.set(foldedName(key), { query, columns: value.aliases ?? namesOf(query) });
      }
  }

  /** @param from the parts of FROM whose columns the expression can name */
  ofExpression(node: TreeNode, from: readonly TreeNode[]): readonly TreeNode[] {
    const choices = choicesOf(node);
    if (choices !== undefined) return choices.flatMap((choice) => this.ofExpression(choice, from));
    if (node.subquery_type === "SCALAR") return this.ofColumn(node.subquery!.node, 0);
    if (node.class !== "COLUMN_REF") return [node];
    const [name, qualifier] = node.column_names!.toReversed();
    return from
      .flatMap((each) => this.#subqueriesIn(each))
      .filter((each) => qualifier === undefined || isSameName(each.name ?? "", qualifier))
      .flatMap(({ query, columns }) => {
        const index = columns.findIndex((column) => isSameName(column, name!));
        return index < 0 ? [] : this.ofColumn(query, index);
      });
  }

  ofColumn(query: TreeNode, index: number): readonly TreeNode[] {
    if (this.#open.has(query)) return [];
    this.#open.add(query);
    const values = this.#search(query, index);
    this.#open.delete(query);
    return values;
  }

  #search(query: TreeNode, index: number): readonly TreeNode[] {
    if (query.setop_type === "UNION") return query.children!.flatMap((each) => this.ofColumn(each, index));
    const rows = valuesListOf(query);
    if (rows !== undefined)
      return rows.flatMap((row) => (row[index] ? this.ofExpression(row[index], []) : []));
    const [list, from] = [query.select_list ?? [], query.from_table];
    if (list.slice(0, index + 1).every((item) => item.class !== "STAR"))
      return list[index] === undefined ? [] : this.ofExpression(list[index], [from!]);
    const isAll = list.length === 1 && valuesListOf({ ...query, from_table: { values: [] } }) !== undefined;
    const [only] = isAll && from!.type !== "JOIN" ? this.#subqueriesIn(from!) : [];
    return only === undefined ? [] : this.ofColumn(only.query, index);
  }

  #subqueriesIn(from: TreeNode): readonly Subquery[] {
    if (from.type === "JOIN") return [from.left!, from.right!].flatMap((each) => this.#subqueriesIn(each));
    const query = from.subquery?.node;
    const [table, other] = from.qualified_name?.path ?? [];
    const common = table === undefined || other ? undefined : this.#commonTables.get(foldedName(table));
    const found = query === undefined ? common : { query, columns: namesOf(query) };
    if (found === undefined) return [];
    return [
      { name: from.alias ?? table, query: found.query, columns: from.column_name_alias ?? found.columns },
    ];
  }
}

/** The operands of an expression whose value is that of one of them. */
function choicesOf(node: TreeNode): readonly TreeNode[] | undefined {
  if (node.type === "OPERATOR_COALESCE") return node.children;
  if (node.class === "CASE") return [...node.case_checks!.map((check) => check.then_expr), node.else_expr!];
  const call = node.class === "FUNCTION" ? callOf(node) : undefined;
  if (call?.name === "if") return call.values.slice(1);
  if (call?.name === "nullif") return call.values.slice(0, 1);
  return call?.name === "greatest" || call?.name === "least" ? call.values : undefined;
}
