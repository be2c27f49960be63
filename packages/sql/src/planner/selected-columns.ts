/** Finds the columns of a result that are plain columns of the only table of a query. */
import type { TreeNode } from "../engine/parse-tree.ts";
import { foldedName, isSameName } from "../text/clauses.ts";
import { tableNamed } from "./bind-sources.ts";
import { positionsNamed } from "./change.ts";
import type { NamedTable } from "./statement.ts";
import { namePartsOf, namesIn, otherMember, someNode } from "./tree-members.ts";

export interface SelectedColumn {
  /** Its position in the table. */
  readonly position: number;
  /** Whether the query uses it only in its result and in ORDER BY. */
  readonly isOnlyReturned: boolean;
}

/** @returns for each column of the result the one that it selects, if any; empty if that is not certain */
export function selectedColumns(query: TreeNode, table: NamedTable): readonly (SelectedColumn | undefined)[] {
  const { select_list: list, from_table: from, modifiers = [] } = query;
  const isPlain = from?.type === "BASE_TABLE" && !otherMember(from, "table_name", "schema_name");
  if (!isPlain || query.cte_map?.map !== undefined || tableNamed(from, [table]) === undefined) return [];
  const { columns } = table;
  const name = from.alias ?? table.name;
  const positionOf = ({ column_names: parts = [] }: TreeNode): number => {
    const isOwn = parts.length === 1 || (parts.length === 2 && isSameName(parts[0]!, name));
    return isOwn ? positionsNamed(columns, parts.slice(-1))[0]! : -1;
  };
  const isStar = (item: TreeNode) => item.class === "STAR" && !otherMember(item, "relation_name");
  const computed = list!.filter((item) => !isStar(item) && positionOf(item) < 0);
  const expands = (node: TreeNode) => node.class === "STAR" || node.function_name === "unnest";
  if (someNode(computed, expands, ["subquery"])) return [];
  const selected = list!.flatMap((item): { position: number; alias?: string | undefined }[] =>
    isStar(item)
      ? columns.map((_, position) => ({ position }))
      : [{ position: positionOf(item), alias: item.alias }],
  );
  // A column keeps its order in any unit, so ORDER BY may name it.
  const others = {
    ...query,
    select_list: computed,
    from_table: {},
    modifiers: modifiers.map((each) => ({
      ...each,
      orders: each.orders?.filter(({ expression }) => expression.class !== "COLUMN_REF") ?? [],
    })),
  };
  const used = namesIn(others);
  const usesAll = someNode(
    others,
    (node) =>
      ["STAR", "POSITIONAL_REFERENCE"].includes(node.class!) ||
      ["BASE_TABLE", "TABLE_FUNCTION"].includes(node.type!) ||
      isSameName(namePartsOf(node).at(-1) ?? "", name),
  );
  return selected.map(({ position }) => {
    if (position < 0) return undefined;
    const aliases = selected.flatMap((each) => (each.position === position ? (each.alias ?? []) : []));
    const isUsed = [columns[position]!.name, ...aliases].some((each) => used.has(foldedName(each)));
    return { position, isOnlyReturned: !usesAll && !isUsed };
  });
}
