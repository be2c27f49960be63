/** What the parse tree says about an INSERT, UPDATE or DELETE, whichever route it takes. */
import type { TreeNode } from "../engine/parse-tree.ts";
import type { Column } from "../tables/columns.ts";
import type { ConflictAction } from "../tables/conflicts.ts";
import { isSame, nameIn } from "../tables/names.ts";
import { isSameName } from "../text/clauses.ts";
import { isPlainSelect } from "./bind-expression.ts";
import { otherMember, someNode } from "./tree-members.ts";

export interface Change {
  readonly kind: "insert" | "update" | "delete";
  /** The parts of the name of the table that it changes, which is called its target. */
  readonly path: readonly string[];
  /** The name by which its expressions know the target. */
  readonly alias: string;
  /** The columns that UPDATE or DO UPDATE gives new values. */
  readonly assigned: readonly string[];
  /** OR IGNORE counts as DO NOTHING. */
  readonly onConflict: ConflictAction | undefined;
  /** Whether it has RETURNING. */
  readonly returns: boolean;
}

const KINDS: ReadonlyMap<string | undefined, Change["kind"]> = new Map([
  ["INSERT_QUERY_NODE", "insert"],
  ["UPDATE_QUERY_NODE", "update"],
  ["DELETE_QUERY_NODE", "delete"],
]);

const ACTIONS: ReadonlyMap<string | undefined, ConflictAction> = new Map([
  ["NOTHING", "nothing"],
  ["UPDATE", "update"],
  ["REPLACE", "replace"],
]);

/** Undefined for a query. */
export function changeIn(root: TreeNode): Change | undefined {
  const kind = KINDS.get(root.type);
  if (kind === undefined) return undefined;
  const target = targetOf(root);
  const path = target.qualified_name!.path!;
  return {
    kind,
    path,
    alias: target.alias ?? path.at(-1)!,
    assigned: setClauseOf(root)?.columns ?? [],
    onConflict: ACTIONS.get(root.on_conflict_info?.action_type),
    returns: root.returning_list !== undefined,
  };
}

/** The target as a part of FROM. An INSERT has such a node only if it has a conflict clause. */
export function targetOf({ table, table_ref: ref, qualified_name: name }: TreeNode): TreeNode {
  return typeof table === "object" ? table : (ref ?? { type: "BASE_TABLE", qualified_name: name! });
}

/** The SET clause of an UPDATE or of DO UPDATE. */
export function setClauseOf(root: TreeNode): TreeNode | undefined {
  return root.set_info ?? root.on_conflict_info?.set_info;
}

/** The tables in FROM of an UPDATE, or in USING of a DELETE. */
export function joinedBy({ from_table: from, using_clauses: using }: TreeNode): readonly TreeNode[] {
  return from === undefined ? (using ?? []) : [from];
}

/** The rows of a query that is nothing but VALUES. */
export function valuesListOf(query: TreeNode): readonly (readonly TreeNode[])[] | undefined {
  const [first, other] = query.select_list ?? [];
  const selectsAll = first?.class === "STAR" && other === undefined && !otherMember(first);
  return selectsAll && isPlainSelect(query) ? query.from_table?.values : undefined;
}

/** The positions of the columns with these names, in the order of the names. It is -1 for an unknown one. */
export function positionsNamed(columns: readonly Column[], names: readonly string[]): readonly number[] {
  return names.map((name) => columns.findIndex((column) => isSameName(column.name, name)));
}

/** Whether WITH has an INSERT, UPDATE or DELETE. */
export function hasInnerChange(root: TreeNode): boolean {
  return someNode(root, (node) => node !== root && KINDS.has(node.type));
}

/** Whether a FROM within the change names its target. */
export function namesTargetAgain(root: TreeNode): boolean {
  const target = targetOf(root);
  const name = nameIn(target.qualified_name!.path!);
  return someNode(
    root,
    (node) =>
      node !== target && node.type === "BASE_TABLE" && isSame(nameIn(node.qualified_name!.path!), name),
  );
}
