/**
 * Row names: what a prepared transaction locks in a shard, and what a client queues for after a conflict.
 * Committed changes need none, because a table finds its conflicts in its undo log.
 *
 * Names contain a lone surrogate, which no key does. In key order, a table's names directly follow its key.
 */

import type { KeyRange } from "./predicate.ts";
import type { TrackedKey } from "./row-tracker.ts";

const SEPARATOR = "\udc00";
const AFTER_NAMES = "\udc01";
/** A row key encodes one byte per character, so it cannot start with this character. */
const INDEX_MARK = "\u0100";

export type { TrackedKey };

/** The name that is written when a table changes as a whole. */
export function anyRowOf(table: string): string {
  return table + SEPARATOR;
}

export function nameOfRow(table: string, row: TrackedKey): string {
  return `${table}${SEPARATOR}${row}`;
}

/** The prefix of the names of a table's index entries. */
export function indexNamesOf(table: string): string {
  return table + SEPARATOR + INDEX_MARK;
}

/** All names of a table. */
export function namesOf(table: string): KeyRange {
  return { low: table + SEPARATOR, high: table + AFTER_NAMES, isHighIncluded: false };
}

export function isName(key: string): boolean {
  return separatorIn(key) >= 0;
}

/**
 * The position of the separator in a name; -1 in a key, where it can only be the second half of a surrogate
 * pair.
 */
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
