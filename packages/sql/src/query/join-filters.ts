/**
 * The conditions that the rows of each table of a join must meet to have an effect on the result (SQ-21).
 * An equality of two columns passes a condition from one table to the other.
 */
import { isName, isSameName, withoutEnd } from "../text/clauses.ts";
import { type Condition, ConditionReader, isPlain, whereTerms } from "../text/conditions.ts";
import { type JoinedTable, joinedTables } from "../text/joins.ts";
import { isSymbol, isWord, nameAt, type Token } from "../text/tokens.ts";
import { isSame, nameIn, type PlannedTable } from "./planned-table.ts";

type Table = Pick<PlannedTable, "columns" | "metadata" | "name" | "schema">;

interface Source extends JoinedTable {
  readonly table: Table;
  readonly filters: Condition[];
}

interface SourceColumn {
  readonly source: Source;
  readonly column: Table["columns"][number];
}

/** The conditions by table. It is empty unless the statement is a plain query of a partitioned table. */
export function joinFilters(
  text: string,
  all: readonly Token[],
  tables: readonly Table[],
): ReadonlyMap<Table, readonly Condition[]> {
  const isPartitioned = tables.some(({ metadata }) => metadata?.definition?.partitioning !== undefined);
  const tokens = withoutEnd(all);
  const sources = isPartitioned ? sourcesOf(tokens, tables) : undefined;
  if (sources === undefined) return new Map();
  const passes: (readonly [from: SourceColumn, to: SourceColumn])[] = [];
  /** @param only the table on the right of a left join, whose condition keeps all rows on its left */
  const equate = (a: SourceColumn | undefined, b: SourceColumn | undefined, only: Source | undefined) => {
    if (a === undefined || b === undefined || !compareAsStored(a, b)) return;
    for (const pair of [
      [a, b],
      [b, a],
    ] as const)
      if ((only ?? pair[1].source) === pair[1].source) passes.push(pair);
  };
  const read = (term: readonly Token[], visible: readonly Source[], only?: Source) => {
    const left = nameAt(term, 0);
    const own = isColumnName(term[0]) ? columnIn(left.parts, visible) : undefined;
    if (own === undefined) return;
    const right = nameAt(term, left.next + 1);
    if (isSymbol(term[left.next], "=") && isColumnName(term[left.next + 1]) && right.next === term.length)
      equate(own, columnIn(right.parts, visible), only);
    if ((only ?? own.source) === own.source)
      own.source.filters.push(...new ConditionReader(text, tokens, own.source.name).read(term));
  };
  for (const [i, source] of sources.entries()) {
    const only = source.join === "left" ? source : undefined;
    for (const term of source.terms) read(term, sources.slice(0, i + 1), only);
    for (const name of source.using)
      equate(columnIn([name], sources.slice(0, i)), columnIn([name], [source]), only);
  }
  for (const term of whereTerms(tokens)) read(term, sources);
  // Each round carries a condition at least one table further.
  for (const _ of sources) for (const [from, to] of passes) pass(from, to);
  return new Map(sources.map(({ table, filters }) => [table, filters]));
}

/** Undefined unless FROM names each table once, since a table has one view for all its uses. */
function sourcesOf(tokens: readonly Token[], tables: readonly Table[]): readonly Source[] | undefined {
  const joined = isWord(tokens[0], "select", "from") && isPlain(tokens) ? joinedTables(tokens) : undefined;
  const sources = (joined ?? []).flatMap((each) => {
    const table = tables.find((table) => isSame(table, nameIn(each.parts)));
    return table === undefined ? [] : { ...each, table, filters: [] };
  });
  const counts = [joined?.length, sources.length, new Set(sources.map(({ table }) => table)).size];
  return counts.every((count) => count === tables.length) ? sources : undefined;
}

function isColumnName(token: Token | undefined): boolean {
  return isName(token) && !isWord(token, "null", "true", "false");
}

/** The column that a name means; undefined if that is not certain. */
function columnIn(parts: readonly string[], sources: readonly Source[]): SourceColumn | undefined {
  const name = parts.at(-1)!;
  if (parts.length > 2) return undefined;
  const [first, ...others] = sources.flatMap((source) => {
    const column = source.table.columns.find((each) => isSameName(each.name, name));
    return column && (parts.length === 1 || isSameName(source.name, parts[0]!)) ? { source, column } : [];
  });
  // USING merges its columns into the one on the left.
  const isMerged = ({ source }: SourceColumn) =>
    parts.length === 1 && source.using.some((each) => isSameName(each, name));
  return others.every(isMerged) ? first : undefined;
}

/** A cast can make different values equal, such as '01' and 1. */
function compareAsStored(a: SourceColumn, b: SourceColumn): boolean {
  const kindOf = ({ column: { type } }: SourceColumn) =>
    /^U?(TINYINT|SMALLINT|INTEGER|BIGINT)$/.test(type) ? "INTEGER" : type;
  return kindOf(a) === kindOf(b);
}

function pass(from: SourceColumn, to: SourceColumn): void {
  const { filters } = to.source;
  for (const { column, kind, constants } of [...from.source.filters]) {
    const isKnown = filters.some(
      (each) => each.constants === constants && isSameName(each.column, to.column.name),
    );
    if (kind === "in" && isSameName(column, from.column.name) && !isKnown)
      filters.push({ column: to.column.name, kind, constants });
  }
}
