/** Counts the rows that cascades delete or detach from their parents, for a tool that has to ask first. */
import type { Cells } from "../cells/cell.ts";

/** The rows of one table that cascades have reached. @internal */
export interface CascadeCount {
  readonly table: string;
  readonly deleted: number;
  readonly setToNull: number;
}

import type { RuledTable } from "./ruled-table.ts";

/** @internal */
export class CascadeCounts {
  /** By table and key, whether a row is deleted. Several references may reach one row. */
  readonly #tables = new Map<string, Map<unknown, boolean>>();

  /** A row that follows its parent to another value loses nothing, and does not count. */
  add({ name, primary }: RuledTable, moves: readonly { old: Cells; now: Cells | string }[]): void {
    for (const { old, now } of moves) {
      const isDeleted = typeof now === "string";
      if (!isDeleted && !now.some((cell, i) => cell === null && old[i] !== null)) continue;
      if (!this.#tables.has(name)) this.#tables.set(name, new Map());
      this.#tables.get(name)!.set(primary.keyOf(old), isDeleted);
    }
  }

  list(): CascadeCount[] {
    return Array.from(this.#tables, ([table, rows]) => {
      let deleted = 0;
      for (const isDeleted of rows.values()) if (isDeleted) deleted++;
      return { table, deleted, setToNull: rows.size - deleted };
    });
  }
}
