/**
 * Recognizes a row of units below the header. It is read as data, because it could be data, so the user has
 * to learn why its columns are text.
 */
import { type Cells, MISSING } from "../text/cells.ts";
import { ANY, SEEN_NUMBER, typesOf } from "./cell-types.ts";
import { hasValue, isTyped } from "./find-header.ts";

export interface UnitRow {
  readonly line: number;
  /** The unit of each column that is text only because of it, by name. */
  readonly units: ReadonlyMap<string, string>;
}

const SAMPLE_ROWS = 100;
const NAMED_MAX = 3;

/** @param cells the first block below the header */
export function findUnitRow(cells: Cells, names: readonly string[]): UnitRow | undefined {
  const textAt = (row: number, column: number): string => {
    const at = cells.first[row]! + column;
    return cells.kind[at] === MISSING ? "" : cells.textAt(at).trim();
  };
  const first = names.map((_, column) => textAt(0, column));
  // Codes such as 007 and +41 are values too.
  if (first.some((text) => hasValue(text) && (isTyped(text) || /^\+?\d+$/.test(text)))) return undefined;
  const length = Math.min(cells.rows - 1, SAMPLE_ROWS);
  const units = new Map<string, string>();
  let hasNumbers = false;
  let hasWords = false;
  for (const [column, text] of first.entries()) {
    if (!hasValue(text)) continue;
    const below = Array.from({ length }, (_, row) => textAt(row + 1, column));
    const types = below.filter(hasValue).map(typesOf);
    if (types.length > 0 && types.reduce((common, each) => common & each, ANY) !== 0) {
      units.set(names[column]!, text);
      hasNumbers ||= types.some((each) => each & SEEN_NUMBER);
    } else hasWords ||= /\p{L}/u.test(text);
  }
  // A single odd cell beside ordinary text is more likely a value, such as "unknown".
  return hasNumbers && (units.size > 1 || !hasWords) ? { line: cells.lineOf(0), units } : undefined;
}

export function unitRowNote({ line, units }: UnitRow): string {
  // A dash, for a column without a unit, shows the cause least.
  const named = [...units]
    .sort(([, a], [, b]) => Number(a === "-") - Number(b === "-"))
    .slice(0, NAMED_MAX)
    .map(([name, unit]) => `${JSON.stringify(unit.slice(0, 40))} in column ${JSON.stringify(name)}`);
  if (units.size > NAMED_MAX) named.push(`and ${units.size - NAMED_MAX} more`);
  return (
    `line ${line} looks like units (${named.join(", ")}) but was read as data, so the values below them ` +
    `stay text: delete the line, make it the header with --header-line ${line}, ` +
    "or declare the columns as utf8 with --schema"
  );
}
