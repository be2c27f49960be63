/**
 * The names of a table's rows. A name is certified like a key: it is a key that is always absent, and only
 * the times of its writes count. So transactions that change different rows of a table do not conflict
 * (RW-1 to RW-11 in docs/internals/spec/isolation.md).
 *
 * Names have a lone surrogate in them, which no key has. In the order of keys the names of a table follow it
 * directly.
 */
import type { KeyRange } from "./predicate.ts";

const SEPARATOR = "\udc00";
const BEHIND_NAMES = "\udc01";
/** The key of a row has one byte in each character, so it does not start with this one. */
const INDEX_MARK = "\u0100";

/** The key of a row in the key column. Equal keys give one name. */
export type RowKey = string | number | bigint | boolean;

let lastTable = "";
let lastAny = SEPARATOR;

/** The name that is written when a table changes as a whole. */
export function anyRowOf(table: string): string {
  if (table !== lastTable) {
    lastTable = table;
    lastAny = table + SEPARATOR;
  }
  return lastAny;
}

/**
 * The names that were made last, each at the place that its row gives. Most transactions need the name of a
 * row twice, and a string that has been looked up before knows its hash.
 */
const RECENT = 256;
const recent: { table: string; row: RowKey; name: string }[] = Array.from({ length: RECENT }, () => {
  return { table: "", row: "", name: SEPARATOR };
});

export function nameOfRow(table: string, row: RowKey): string {
  const known = recent[placeOf(row)]!;
  if (known.row !== row || known.table !== table) {
    known.table = table;
    known.row = row;
    known.name = `${table}${SEPARATOR}${row}`;
  }
  return known.name;
}

function placeOf(row: RowKey): number {
  if (typeof row === "number") return row & (RECENT - 1);
  if (typeof row !== "string" || row === "") return 0;
  return (row.length + 31 * row.charCodeAt(row.length - 1)) & (RECENT - 1);
}

/** What the names of a table's index entries start with. */
export function indexNamesOf(table: string): string {
  return table + SEPARATOR + INDEX_MARK;
}

/** All names of a table. */
export function namesOf(table: string): KeyRange {
  return { low: table + SEPARATOR, high: table + BEHIND_NAMES, isHighIncluded: false };
}

export function isName(key: string): boolean {
  return separatorIn(key) >= 0;
}

/** Where the separator stands in a name; -1 in a key, which may have it as the second half of a character. */
function separatorIn(key: string): number {
  let at = key.indexOf(SEPARATOR);
  while (at > 0 && isFirstHalf(key.charCodeAt(at - 1))) at = key.indexOf(SEPARATOR, at + 1);
  return at;
}

function isFirstHalf(unit: number): boolean {
  return unit >= 0xd800 && unit < 0xdc00;
}

/** The table of a name, and its row; `row` is undefined for the name of any row. */
export function describeName(name: string): { readonly key: string; readonly row: string | undefined } {
  const end = separatorIn(name);
  return {
    key: name.slice(0, end),
    row: name[end + 1] === INDEX_MARK ? undefined : name.slice(end + 1) || undefined,
  };
}
