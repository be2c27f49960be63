/**
 * Decides what a conflict clause does with each new row of an INSERT. The routes differ only in how they
 * compare rows and find the stored ones (SQ-14).
 */
import type { IndexDefinition } from "@khonsu/core/tables";
import { positionsIn, type TableShape, visibleConstraints } from "./table-shape.ts";

/** OR IGNORE is "nothing", and OR REPLACE "replace". */
export type ConflictAction = "nothing" | "update" | "replace";

/**
 * The constraints to which a clause applies. Undefined if it names none of the table, or if DO UPDATE does
 * not say which of several it means.
 *
 * @param on the positions of the columns that the clause names
 */
export function arbitersOf(
  table: TableShape,
  action: ConflictAction,
  on: readonly number[],
): readonly IndexDefinition[] | undefined {
  const isNamed = (index: IndexDefinition) =>
    index.on.length === on.length && positionsIn(table.schemaOfRows, index.on).every((at) => on.includes(at));
  const all = visibleConstraints(table);
  const indexes =
    action === "replace" ? all.slice(0, 1) : on.length > 0 ? all.filter(isNamed).slice(0, 1) : all;
  return indexes.length === 0 || (action !== "nothing" && indexes.length > 1) ? undefined : indexes;
}

export interface Resolution {
  /** The numbers of the new rows that are inserted or update a stored row, in ascending order. */
  readonly kept: readonly number[];
  /** Two new rows that would update the same row, or each other. Only the last of such rows is kept. */
  readonly repeated: readonly [number, number] | undefined;
}

/**
 * @param keys for each constraint of the clause, the values of each new row in its columns. It is null if
 *   one is null or has yet to be generated, since the row then collides with none (SQ-18).
 * @param isStored whether a new row collides with a stored one
 */
export function resolveConflicts(
  action: ConflictAction,
  keys: readonly (readonly unknown[])[],
  isStored: (row: number) => boolean,
): Resolution {
  const count = keys[0]!.length;
  const taken = keys.map(() => new Map<unknown, number>());
  const superseded = new Set<number>();
  const kept: number[] = [];
  let repeated: Resolution["repeated"];
  for (let row = 0; row < count; row++) {
    let earlier: number | undefined;
    for (let i = 0; i < keys.length; i++) earlier ??= taken[i]!.get(keys[i]![row]);
    if (action === "nothing" && (earlier !== undefined || isStored(row))) continue;
    if (earlier !== undefined) {
      repeated ??= [earlier, row];
      superseded.add(earlier);
    }
    for (let i = 0; i < keys.length; i++) if (keys[i]![row] !== null) taken[i]!.set(keys[i]![row], row);
    kept.push(row);
  }
  return { kept: repeated === undefined ? kept : kept.filter((row) => !superseded.has(row)), repeated };
}
