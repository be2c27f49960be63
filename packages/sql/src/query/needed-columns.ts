/** Chooses the columns of a table that the engine gets for a statement (SQ-1). */
import type { Scan } from "../engine/protocol.ts";
import type { Change } from "../planner/change.ts";
import type { NamedTable } from "../planner/statement.ts";
import { isSame, nameIn } from "../tables/names.ts";
import { type PlannedTable, positionsOf } from "./planned-table.ts";

export function whole(table: NamedTable): PlannedTable {
  return { ...table, needed: [...table.columns.keys()], isRead: true };
}

/** Whether the engine's plan reads the target of a change in a further place, as a macro may. */
export function scansAgain({ kind, path, onConflict }: Change, scans: readonly Scan[]): boolean {
  const own = kind !== "insert" || onConflict === "nothing" || onConflict === "update" ? 1 : 0;
  return scans.filter((scan) => isSame(scan, nameIn(path))).length > own;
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
