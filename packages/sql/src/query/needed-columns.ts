/** Chooses the columns of a table that the engine gets for a statement (SQ-1, SQ-2). */
import type { Scan } from "../engine/protocol.ts";
import type { NamedTable } from "../planner/statement.ts";
import { isSame, nameIn } from "../tables/names.ts";
import type { ChangeTarget } from "../text/change-target.ts";
import { readsUnnamedColumns } from "../text/target-use.ts";
import { isWord, type Token } from "../text/tokens.ts";
import { type PlannedTable, positionsOf } from "./planned-table.ts";

export function whole(table: NamedTable): PlannedTable {
  return { ...table, needed: [...table.columns.keys()], isRead: true };
}

/** A macro or an escaped string can read the target although no token has its name. */
export function scansAgain({ kind, parts, resolves }: ChangeTarget, scans: readonly Scan[]): boolean {
  const own = kind === "update" || kind === "delete" || resolves ? 1 : 0;
  return scans.filter((scan) => isSame(scan, nameIn(parts))).length > own;
}

/** The target is copied before the statement runs, so a missing column could not fail on use (SQ-2). */
export function asTarget(
  table: NamedTable,
  { kind, nameIndex, returning, resolves }: ChangeTarget,
  tokens: readonly Token[],
): PlannedTable {
  const columns = table.columns.map(({ name }) => name);
  // Without a subquery, DO UPDATE sees only the colliding row.
  const isInsert = kind === "insert" || kind === "upsert";
  const own = tokens.findIndex(
    (token, i) => resolves && isWord(token, "do") && isWord(tokens[i + 1], "update"),
  );
  const hasSubquery = tokens.slice(own).some((token) => isWord(token, "from"));
  if (readsUnnamedColumns(own < 0 || hasSubquery ? tokens : tokens.slice(0, own), nameIndex, columns))
    return whole(table);
  if (!isInsert && returning !== undefined) return whole(table);
  if (isInsert) return { ...table, needed: [], isRead: false };
  const names = tokens.map((token) => token.text);
  return { ...table, needed: positionsOf(table.columns, names), isRead: true };
}

/** @param names columns with these names are needed even if no scan lists them */
export function withScans(table: NamedTable, scans: readonly Scan[], names: readonly string[]): PlannedTable {
  const own = scans.filter((scan) => isSame(scan, table));
  const wanted = own.flatMap((scan) => scan.columns);
  // A struct of which only a part is needed is named with that part.
  const matches = (each: string, name: string) => each === name || each.startsWith(`${name}.`);
  // The engine reports a name with a line break as two names.
  const isClear = wanted.every((each) => table.columns.some(({ name }) => matches(each, name)));
  const named = new Set(positionsOf(table.columns, names));
  const needed = table.columns.flatMap(({ name }, i) =>
    !isClear || named.has(i) || wanted.some((each) => matches(each, name)) ? [i] : [],
  );
  return { ...table, needed, isRead: true };
}
