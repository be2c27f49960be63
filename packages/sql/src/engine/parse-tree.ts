/** The engine's parse tree, as `json_serialize_sql` gives it. Empty members are left out. */

/** The members that this package reads. A node has only those of its `type`. */
export interface TreeNode {
  readonly type?: string;
  /** Set for an expression. */
  readonly class?: string;
  /** In bytes. It is no safe integer if the parser has made the node itself. */
  readonly query_location?: number;
  readonly alias?: string;
  readonly qualified_name?: { readonly path?: readonly string[] };

  // Expressions
  readonly column_names?: readonly string[];
  readonly relation_name?: string;
  readonly index?: number;
  readonly literal?: { readonly kind: string; readonly text?: string };
  readonly identifier?: string;
  readonly children?: readonly TreeNode[];
  readonly child?: TreeNode;
  readonly left?: TreeNode;
  readonly right?: TreeNode;
  readonly lhs?: TreeNode;
  readonly input?: TreeNode;
  readonly lower?: TreeNode;
  readonly upper?: TreeNode;
  readonly function_name?: string;
  readonly arguments?: readonly { readonly expression: TreeNode; readonly name?: string }[];
  readonly catalog?: string;
  readonly schema?: string;
  readonly order_bys?: TreeNode;
  readonly type_expr?: TreeNode;
  readonly type_name?: string;
  readonly subquery?: { readonly node: TreeNode };
  readonly subquery_type?: string;
  readonly comparison_type?: string;
  readonly case_checks?: readonly { readonly when_expr: TreeNode; readonly then_expr: TreeNode }[];
  readonly else_expr?: TreeNode;

  // The parts of FROM
  readonly column_name_alias?: readonly string[];
  readonly function?: TreeNode;
  readonly join_type?: string;
  readonly ref_type?: string;
  readonly using_columns?: readonly string[];
  readonly values?: readonly (readonly TreeNode[])[];

  // Statements and their clauses
  readonly statements?: readonly { readonly node: TreeNode }[];
  readonly cte_map?: { readonly map?: readonly { readonly key: string; readonly value: CommonTable }[] };
  readonly select_list?: readonly TreeNode[];
  readonly from_table?: TreeNode;
  readonly where_clause?: TreeNode;
  readonly setop_type?: string;
  readonly sample?: object;
  readonly aggregate_handling?: string;
  readonly modifiers?: readonly TreeNode[];
  readonly orders?: readonly { type: string; null_order: string; expression: TreeNode }[];
  readonly limit?: TreeNode;
  readonly offset?: TreeNode;
  readonly limit_type?: string;
  readonly table?: TreeNode | string;
  readonly table_ref?: TreeNode;
  readonly using_clauses?: readonly TreeNode[];
  readonly condition?: TreeNode;
  readonly set_info?: TreeNode;
  /** Names, except that `*` has a flag of this name. */
  readonly columns?: readonly string[];
  readonly expressions?: readonly TreeNode[];
  readonly returning_list?: readonly TreeNode[];
  readonly select_statement?: { readonly node: TreeNode };
  readonly default_values?: boolean;
  readonly column_order?: string;
  readonly on_conflict_info?: TreeNode;
  readonly action_type?: string;
  readonly indexed_columns?: readonly string[];
}

export interface CommonTable {
  readonly query_node: TreeNode;
  readonly aliases?: readonly string[];
}

/** The engine serializes only queries, but a change can be the WITH clause of one. */
const BEFORE_STATEMENT = "WITH statement AS (";

/** @param text one statement, without a semicolon */
export function asQuery(text: string): string {
  return `${BEFORE_STATEMENT}${text}) SELECT 1`;
}

/** The statement in the tree of `asQuery`. Undefined if the engine has no tree for its kind. */
export function statementIn(json: string): TreeNode | undefined {
  const tree: TreeNode = JSON.parse(json, json.includes('"sample":') ? keepDouble : undefined);
  const [statement] = tree.statements ?? [];
  return statement && statement.node.cte_map!.map![0]!.value.query_node;
}

/** The size of a sample is a double, which the engine does not take back as an integer. */
function keepDouble(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" && context!.source!.includes(".") ? JSON.rawJSON(context!.source!) : value;
}
