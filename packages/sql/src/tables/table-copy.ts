/** The engine's copy of some columns of one version of a table. */

import type { Data, RecordBatch } from "@khonsu/core/apache-arrow";
import type { TableDifference } from "@khonsu/core/tables";
import { batchBytes } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { Patch } from "../engine/protocol.ts";
import { interimValue, mayEqualOthers } from "../values/equal-values.ts";
import type { Column } from "./columns.ts";
import { engineColumns, piecesOf, selected } from "./engine-rows.ts";

/** After this many deletions a copy is rewritten, which frees their memory and speeds up scans. */
const UNUSED_MAX = 4096;

let tables = 0;

export class TableCopy {
  readonly #engine: Engine;
  /** The table of the engine; undefined as long as it has no column. */
  #table: string | undefined;
  /** Tables that `#table` has replaced. Statements that are in progress may read them. */
  readonly #replaced: string[] = [];
  #ids: RowIds;
  /** The positions in the store's table, in the order of the copy. */
  columns: readonly number[] = [];
  bytes = 0;
  /** The size of each column when it was loaded. */
  #loadedBytes: ReadonlyMap<number, number> = new Map();

  constructor(engine: Engine, rows: number) {
    this.#engine = engine;
    this.#ids = new RowIds(rows);
  }

  get rows(): number {
    return this.#ids.rows;
  }

  /** The table expression for FROM. */
  get source(): string {
    return this.#table === undefined ? `range(${this.#ids.rows}) AS rows(rowid)` : this.#path(this.#table);
  }

  /** An expression for the position of a row of `source`. */
  get position(): string {
    return this.#ids.unused.length === 0 ? "rowid" : "row_number() OVER () - 1";
  }

  /** Adds the wanted columns that the copy lacks. */
  async load(batches: readonly RecordBatch[], columns: readonly Column[], wanted: readonly number[]) {
    const missing = wanted.filter((column) => !this.columns.includes(column));
    if (missing.length === 0) return;
    const table = `t${++tables}`;
    await this.#exec(`CREATE TABLE ${this.#path(table)} (${engineColumns(columns, missing)})`);
    const bytes = missing.map(() => 0);
    try {
      for (const batch of batches)
        for (const piece of piecesOf(selected(batch, columns, missing))) {
          for (const [at, column] of piece.data.children.entries()) bytes[at]! += column.byteLength;
          await this.#engine.call("load", { table, rows: batchBytes(piece) });
        }
      if (this.#table === undefined) this.#table = table;
      else await this.#rewrite(`${this.source} POSITIONAL JOIN ${this.#path(table)}`);
    } finally {
      if (this.#table !== table) this.#drop(table);
    }
    this.columns = [...this.columns, ...missing];
    this.bytes += bytes.reduce((sum, each) => sum + each, 0);
    this.#loadedBytes = new Map([...this.#loadedBytes, ...missing.map((i, at) => [i, bytes[at]!] as const)]);
  }

  /**
   * Makes this the copy of a later version. No statement may be reading it. It is invalid after a failure,
   * and loses the columns that it cannot update.
   */
  async apply(difference: TableDifference, columns: readonly Column[]): Promise<void> {
    const ids = this.#ids;
    const [updated, deleted] = [ids.at(difference.updated), ids.at(difference.deleted)];
    const { assigned, lost } = await this.#updatable(this.columns, updated, difference, columns);
    await this.#dropColumns(lost);
    this.#ids = ids.after(deleted, difference.rows.numRows - updated.length);
    if (this.#table === undefined) {
      this.#ids = new RowIds(this.#ids.rows);
      return;
    }
    const own = selected(difference.rows, columns, this.columns);
    // A checkpoint lets the engine use the ids at the end again.
    const isEndUnused = ids.unused.at(-1) === ids.next - 1 || deleted.at(-1) === ids.next - 1;
    const lastId = isEndUnused && this.#ids.next > ids.next ? this.#ids.next - 1 : undefined;
    const rows = batchBytes(own);
    await this.#engine.call("patch", { table: this.#table, updated, assigned, deleted, rows, lastId });
    this.bytes += own.data.byteLength;
    if (this.#ids.unused.length > UNUSED_MAX) await this.#rewrite(this.source);
  }

  /**
   * The changes for one query, which the engine rolls back afterwards. The copy must have a column.
   *
   * @param differences the positions of each are those of the copy
   * @returns undefined if a wanted column cannot be updated
   */
  async patchesFor(
    differences: readonly TableDifference[],
    columns: readonly Column[],
    wanted: readonly number[],
  ): Promise<Patch[] | undefined> {
    const patches: Patch[] = [];
    for (const difference of differences) {
      const [updated, deleted] = [this.#ids.at(difference.updated), this.#ids.at(difference.deleted)];
      const patch = { table: this.#table!, updated, deleted };
      const rows = batchBytes(selected(difference.rows, columns, this.columns));
      const { assigned, lost } = await this.#updatable(wanted, updated, difference, columns);
      // The other columns were compared with the copy as it is before the earlier patches.
      const isStale = (earlier: Patch) =>
        earlier.updated.length > 0 && earlier.assigned.some((name) => !assigned.includes(name));
      if (lost.length > 0 || patches.some(isStale)) return undefined;
      patches.push({ ...patch, assigned, rows });
    }
    return patches;
  }

  /**
   * Sorts columns into those that the engine can update, by their names, and others that have changed. It
   * moves a row to the end when it updates a list in it.
   */
  async #updatable(
    positions: readonly number[],
    ids: readonly number[],
    { rows }: TableDifference,
    columns: readonly Column[],
  ): Promise<{ readonly assigned: readonly string[]; readonly lost: readonly number[] }> {
    const isSkipped = (column: Data) =>
      interimValue(column.type) === undefined && mayEqualOthers(column, ids.length);
    const isFixed = (i: number) => /\[|MAP\(/.test(columns[i]!.type) || isSkipped(rows.data.children[i]!);
    const fixed = ids.length === 0 ? [] : positions.filter(isFixed);
    const assigned = positions.filter((i) => !fixed.includes(i)).map((i) => `c${i}`);
    if (fixed.length === 0) return { assigned, lost: [] };
    const request = { table: this.#table!, ids, rows: batchBytes(selected(rows, columns, fixed)) };
    const changed = await this.#engine.call("compare", request);
    return { assigned, lost: fixed.filter((i) => changed.includes(`c${i}`)) };
  }

  async #dropColumns(lost: readonly number[]): Promise<void> {
    if (lost.length === 0) return;
    this.columns = this.columns.filter((i) => !lost.includes(i));
    if (this.columns.length > 0) {
      for (const i of lost) await this.#exec(`ALTER TABLE ${this.source} DROP COLUMN c${i}`);
    } else {
      this.#drop(this.#table!);
      this.#table = undefined;
    }
    for (const i of lost) this.bytes -= this.#loadedBytes.get(i) ?? 0;
  }

  /** Fills this copy, which is empty, from another one. */
  async copyFrom(other: TableCopy): Promise<void> {
    const { source, columns, bytes } = other;
    this.#loadedBytes = other.#loadedBytes;
    this.#ids = new RowIds(other.#ids.rows);
    if (other.#table !== undefined) await this.#rewrite(source);
    [this.columns, this.bytes] = [columns, bytes];
  }

  /** No statement may be reading the copy. */
  dropReplaced(): void {
    for (const table of this.#replaced.splice(0)) this.#drop(table);
  }

  drop(): void {
    this.dropReplaced();
    if (this.#table !== undefined) this.#drop(this.#table);
  }

  async #rewrite(source: string): Promise<void> {
    const table = `t${++tables}`;
    await this.#exec(`CREATE TABLE ${this.#path(table)} AS SELECT * FROM ${source}`);
    if (this.#table !== undefined) this.#replaced.push(this.#table);
    this.#table = table;
    this.#ids = new RowIds(this.#ids.rows);
  }

  #drop(table: string): void {
    // If the engine has exited, there is nothing to drop.
    this.#exec(`DROP TABLE ${this.#path(table)}`).catch(() => {});
  }

  #path(table: string): string {
    return `${this.#engine.catalog}.main.${table}`;
  }

  async #exec(sql: string): Promise<void> {
    await this.#engine.call("exec", { sql });
  }
}

/**
 * The engine's ids of the rows of a copy. A deleted row leaves its id unused, and new rows get higher ones.
 */
class RowIds {
  /** The ids of deleted rows, ascending. */
  readonly unused: readonly number[];
  /** The id of the next new row. */
  readonly next: number;

  constructor(next: number, unused: readonly number[] = []) {
    this.next = next;
    this.unused = unused;
  }

  get rows(): number {
    return this.next - this.unused.length;
  }

  /** @param positions of rows, ascending */
  at(positions: readonly number[]): readonly number[] {
    let skipped = 0;
    return positions.map((position) => {
      while (skipped < this.unused.length && this.unused[skipped]! <= position + skipped) skipped++;
      return position + skipped;
    });
  }

  after(deletedIds: readonly number[], added: number): RowIds {
    const unused =
      deletedIds.length === 0 ? this.unused : [...this.unused, ...deletedIds].sort((a, b) => a - b);
    return new RowIds(this.next + added, unused);
  }
}
