/**
 * Conflict keys for the entries of indexes (TB-8). A commit touches the names of the old and new entries of
 * each row that it changes. They sort as the entries do, so a read of a range is a scan over names, and
 * serializable snapshot isolation and `retry` treat it like a scan over keys.
 */
import type { KeyRange } from "../isolation/predicate.ts";
import { anyRowOf, indexNamesOf, nameOfRow } from "../isolation/row-names.ts";
import { WriteEntry } from "../isolation/write-set.ts";
import type { ChangedPlaces } from "../table/row-table.ts";
import { Rows } from "../table/rows.ts";
import { toBatch } from "../table/stored-value.ts";
import { type IndexRange, orderedName } from "../table-index/index-range.ts";
import { definitionOf, replaceRows } from "../table-rules/table-writes.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { ROWS_BY_NAME_MAX } from "./row-writes.ts";

const TOUCH = { kind: "touch", isDeletion: false } as const;

export function namesOfRange(table: string, { index, low, high }: IndexRange): KeyRange {
  const prefix = indexNamesOf(table);
  return {
    low: prefix + orderedName(index, low.values, low.isAfter),
    high: prefix + orderedName(index, high.values, high.isAfter),
    isHighIncluded: false,
  };
}

/** Gives values that were written whole the definition that their key has at the commit (TB-2). */
export function keepDefinitions(entries: readonly Entry[]): readonly Entry[] {
  for (const entry of entries) {
    const { key, base, result, isDerived, isDropped, ownsDefinition } = entry;
    if (isDropped || isDerived || ownsDefinition || result === undefined) continue;
    if (definitionOf(base) !== undefined) entry.result = replaceRows(base, result, key);
    else if (definitionOf(result) !== undefined) entry.result = toBatch(result);
  }
  return [];
}

/** Like `keepDefinitions`. Returns the names that the validated changes of declared tables touch. */
export function keepDefinitionsAndTouch(entries: readonly Entry[]): readonly Entry[] {
  keepDefinitions(entries);
  const touched: Entry[] = [];
  for (const entry of entries) {
    const { key, base, result, operation, policy } = entry;
    if (entry.isDropped || !entry.isDerived || !(base instanceof Rows) || !(result instanceof Rows)) continue;
    if (base.declaration === undefined || base.declaration !== result.declaration) continue;
    const changes = result.placesSince(base);
    const isByRow = operation.kind === "rows";
    const whole = entries.find(
      (each) => each.operation.kind === "touch any" && each.operation.whole === entry,
    );
    const count = changes === undefined ? 0 : changes.changed.length + result.places - changes.addedFrom;
    if (changes === undefined || (!isByRow && count > ROWS_BY_NAME_MAX)) {
      // The rows have new row ids. To range readers this looks like a write of the whole table.
      if (isByRow) touched.push(new WriteEntry(anyRowOf(key), TOUCH, undefined, policy));
      continue;
    }
    if (whole !== undefined) whole.isDropped = true;
    for (const name of namesChanged(key, base, result, changes, !isByRow)) {
      touched.push(new WriteEntry(name, TOUCH, undefined, policy));
    }
  }
  return touched;
}

function namesChanged(
  key: string,
  base: Rows,
  result: Rows,
  changes: ChangedPlaces,
  hasRowNames: boolean,
): Set<string> {
  const names = new Set<string>();
  const prefix = indexNamesOf(key);
  const add = (table: Rows, place: number) => {
    if (!table.has(place)) return;
    if (hasRowNames) names.add(nameOfRow(key, table.keyAt(place)!));
    for (const [number, { definition }] of table.indexes.plans.entries()) {
      names.add(prefix + orderedName(definition.name, table.indexes.entryAt(number, place)));
    }
  };
  for (const place of changes.changed) for (const table of [base, result]) add(table, place);
  for (let place = changes.addedFrom; place < result.places; place++) add(result, place);
  return names;
}
