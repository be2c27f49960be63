/** Finds the columns of a result that are plain columns of the only table of a query. */
import { isName, isSameName, itemsOf, outermost, tableAt, withoutEnd } from "./clauses.ts";
import { readsUnnamedColumns } from "./target-use.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

export interface SelectedColumn {
  /** Its position in the table. */
  readonly position: number;
  /** Whether the query uses it only in its result and in ORDER BY. */
  readonly isOnlyReturned: boolean;
}

const AFTER_TABLE = ["where", "order", "group", "limit", "offset"];
const SET_OPERATIONS = ["union", "intersect", "except"];

/**
 * @param columns the names of the table's columns
 * @returns for each column of the result the one that it selects, if any; empty if that is not certain
 */
export function selectedColumns(
  all: readonly Token[],
  columns: readonly string[],
): readonly (SelectedColumn | undefined)[] {
  const tokens = withoutEnd(all);
  const top = outermost(tokens);
  const from = tokens.indexOf(top.find((token) => isWord(token, "from"))!);
  if (!isWord(tokens[0], "select", "from") || top.some((token) => isWord(token, ...SET_OPERATIONS)))
    return [];
  const { parts, next } = tableAt(tokens, from + 1);
  // A clause may have been taken for an alias.
  const end = isWord(tokens[next - 1], ...AFTER_TABLE) ? next - 1 : next;
  if (from < 0 || parts.length === 0 || (end < tokens.length && !isWord(tokens[end], ...AFTER_TABLE)))
    return [];
  if (top.some((token, i) => i > 0 && isWord(token, "select"))) return [];

  const selected: { readonly position: number; readonly alias?: string | undefined }[] = [];
  const plain = new Set<Token>();
  const list = tokens.slice(isWord(tokens[1], "distinct", "all") ? 2 : 1, from);
  for (const item of from === 0 ? [[]] : itemsOf(list)) {
    const [first, ...rest] = unqualified(item);
    const alias = rest.at(-1);
    const isAliased = rest.length === (isWord(rest[0], "as") ? 2 : 1) && isName(alias);
    const position = isName(first) ? columns.findIndex((name) => isSameName(name, first.text)) : -1;
    if (from === 0 || (isSymbol(first, "*") && rest.length === 0))
      selected.push(...columns.map((_, position) => ({ position })));
    else if (position >= 0 && (rest.length === 0 || isAliased))
      selected.push({ position, alias: alias?.text });
    else if (isSymbol(first, "*") || item.some((token) => isWord(token, "columns", "unnest"))) return [];
    else {
      selected.push({ position: -1 });
      continue;
    }
    for (const token of item) plain.add(token);
  }

  const order = tokens.indexOf(top.find((token) => isWord(token, "order"))!);
  for (const item of order < 0 ? [] : itemsOf(tokens.slice(order + 2))) {
    const [name, after] = unqualified(item);
    if (name && (after === undefined || isWord(after, "asc", "desc", "nulls", "limit", "offset")))
      plain.add(name);
  }
  const others = tokens.filter((token) => !plain.has(token));
  const usesAll = readsUnnamedColumns(others, others.indexOf(tokens[from + 1]!), columns);
  const isUsed = (name: string | undefined) =>
    name !== undefined && others.some((token) => isName(token) && isSameName(token.text, name));
  return selected.map(({ position }) => {
    if (position < 0) return undefined;
    const names = [
      columns[position],
      ...selected.map((each) => (each.position === position ? each.alias : undefined)),
    ];
    return { position, isOnlyReturned: !usesAll && !names.some(isUsed) };
  });
}

function unqualified(item: readonly Token[]): readonly Token[] {
  return isName(item[0]) && isSymbol(item[1], ".") ? item.slice(2) : item;
}
