/**
 * Refuses DuckDB's pseudo-column `rowid`, since stored rows have no such number (SQ-12). A statement is bound
 * against tables, which have one, but runs on views, which do not. The name would then fail, or worse, fall
 * to a column of an outer query.
 */

import { rowIdRefused } from "../engine/engine.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import { isSameName } from "../text/clauses.ts";
import { tableNamed } from "./bind-sources.ts";
import { changeIn, joinedBy, targetOf } from "./change.ts";
import type { NamedTable } from "./statement.ts";
import { eachNode, namePartsOf } from "./tree-members.ts";

export const ROWID = "rowid";

/** The members of a query or a change whose expressions do not see its own FROM. */
const OTHER_SCOPES = ["subquery", "cte_map", "select_statement"];

/** @throws SqlError `KHONSU_SQL_UNSUPPORTED` */
export function refuseRowIds(root: TreeNode, tables: readonly NamedTable[]): void {
  const commonTables: string[] = [];
  const scopes: TreeNode[] = [];
  eachNode(root, (node) => {
    commonTables.push(...(node.cte_map?.map ?? []).map(({ key }) => key));
    if (node.type === "SELECT_NODE" || node === root) scopes.push(node);
  });
  const lacksColumn = (source: TreeNode): boolean => {
    const path = source.qualified_name?.path ?? [];
    const isCommon = path.length === 1 && commonTables.some((name) => isSameName(name, path[0]!));
    const table = isCommon || source.column_name_alias ? undefined : tableNamed(source, tables);
    return table?.columns.every(({ name }) => !isSameName(name, ROWID)) === true;
  };
  for (const scope of scopes) {
    const from = changeIn(scope) === undefined ? joinedBy(scope) : [targetOf(scope), ...joinedBy(scope)];
    const sources = from.flatMap(sourcesIn);
    const isAlias = (scope.select_list ?? []).some(({ alias }) => isSameName(alias ?? "", ROWID));
    const check = (node: TreeNode): void => {
      const [name, qualifier] = namePartsOf(node).toReversed();
      if (!isSameName(name ?? "", ROWID) || (isAlias && qualifier === undefined)) return;
      const meant = sources.filter((each) => qualifier === undefined || isSameName(nameOf(each), qualifier));
      if (meant.length > 0 && meant.every(lacksColumn)) throw rowIdRefused();
    };
    if (scope.type !== "SET_OPERATION_NODE") eachNode(scope, check, OTHER_SCOPES);
  }
}

function sourcesIn(node: TreeNode): readonly TreeNode[] {
  if (node.type === "JOIN") return [node.left!, node.right!].flatMap(sourcesIn);
  return node.type === "EMPTY" ? [] : [node];
}

function nameOf({ alias, qualified_name: name }: TreeNode): string {
  return alias ?? name?.path?.at(-1) ?? "";
}
