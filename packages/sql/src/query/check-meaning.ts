/**
 * Refuses the statements that would mean something else in the engine than on the store's tables (SQ-12).
 * The tokens only tell which statements need a look; the engine's parse tree decides.
 */
import type { Engine } from "../engine/engine.ts";
import type { NameUse, Outline } from "../engine/protocol.ts";
import type { SqlError } from "../sql-error.ts";
import { isSame, nameIn } from "../tables/names.ts";
import { unsupported } from "../text/check-statement.ts";
import { isName, isSameName, tableAt } from "../text/clauses.ts";
import { hasQueryFunction, readsUnnamedColumns } from "../text/target-use.ts";
import { isWord, type Token } from "../text/tokens.ts";
import type { PlannedTable, PlannedTarget } from "./planned-table.ts";

export const ROWID = "rowid";

interface Checked {
  readonly text: string;
  readonly tables: readonly PlannedTable[];
  readonly target: PlannedTarget | undefined;
}

/**
 * @returns undefined if the statement has nothing that could mean something else
 * @throws SqlError `KHONSU_SQL_UNSUPPORTED`
 */
export async function checkedOutline(
  engine: Engine,
  { text, tables, target }: Checked,
  tokens: readonly Token[],
  signal: AbortSignal | undefined,
): Promise<Outline | undefined> {
  const verbs = tokens.filter(
    (token, i) => isWord(token, "insert", "update", "delete", "truncate") && !isWord(tokens[i - 1], "do"),
  );
  const isPlain =
    verbs.length <= (target === undefined ? 0 : 1) &&
    !tokens.some((token) => isName(token) && isSameName(token.text, ROWID)) &&
    (target === undefined ||
      (target.kind === "update" || target.kind === "delete"
        ? !target.isReadAgain &&
          !readsUnnamedColumns(
            tokens,
            target.nameIndex,
            target.table.columns.map(({ name }) => name),
          )
        : !hasQueryFunction(tokens)));
  if (isPlain) return undefined;
  const mention = target && tableAt(tokens, target.nameIndex);
  const names = mention === undefined ? [ROWID] : [ROWID, mention.alias ?? mention.parts.at(-1)!];
  const outline = await engine.call("outline", { text, names }, signal);
  // DESCRIBE or EXPLAIN may have no tree. A query runs on views, so it cannot change anything.
  if (outline === undefined && target === undefined) return undefined;
  if (outline === undefined)
    throw unsupported("A change whose parts the engine cannot list", "Split it into simpler statements.");
  if (outline.hasInnerChange)
    throw unsupported(
      "A change inside WITH",
      "Run each change as a statement of its own, in one transaction.",
    );
  const rowid = outline.uses.find((use) => isRowId(use, outline, tables));
  if (rowid !== undefined) throw rowIdRefused(rowid.position);
  return outline;
}

export function rowIdRefused(position: number | undefined): SqlError {
  const remedy = "Stored rows have no such number: use the key, as in WHERE id IN (SELECT id … LIMIT 10).";
  return unsupported("The pseudo-column rowid", remedy, position);
}

export function hasColumn({ columns }: PlannedTable, name: string): boolean {
  return columns.some((column) => isSameName(column.name, name));
}

/**
 * Whether DuckDB would take the name for the pseudo-column of a table. Such a table is a view in the engine,
 * which has none, so the name would fall to a column of an outer query.
 */
function isRowId(
  { kind, parts, sources, aliases }: NameUse,
  { commonTables }: Outline,
  tables: readonly PlannedTable[],
): boolean {
  const [last, qualifier] = [parts.at(-1)!, parts.at(-2)];
  if (kind !== "value" || !isSameName(last, ROWID)) return false;
  if (aliases.some((alias) => isSameName(alias, parts[0]!))) return false;
  const meant = sources.filter(({ name }) => qualifier === undefined || isSameName(name, qualifier));
  const lacksColumn = (path: readonly string[]) =>
    !(path.length === 1 && commonTables.some((name) => isSameName(name, path[0]!))) &&
    tables.some((table) => isSame(table, nameIn(path)) && !hasColumn(table, ROWID));
  return meant.length > 0 && meant.every(({ table }) => table !== undefined && lacksColumn(table));
}
