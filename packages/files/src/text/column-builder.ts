/**
 * Builds an Arrow column from cells. Most types convert cells directly from their bytes; the others collect
 * plain values first.
 */
import type { Data, Field } from "@khonsu/core/apache-arrow";
import { shown } from "../values/build-column.ts";
import { type Cells, JSON_NESTED, JSON_NUMBER, JSON_WORD, MISSING } from "./cells.ts";
import type { ColumnPlan } from "./column-plan.ts";
import { RowFault } from "./row-fault.ts";

export abstract class ColumnBuilder {
  protected readonly field: Field;
  protected rows = 0;
  readonly #at: number;
  readonly #capacity: number;
  #nulls = 0;
  #validity: Uint8Array | undefined;

  constructor({ field, at }: ColumnPlan, capacity: number) {
    this.field = field;
    this.#at = at;
    this.#capacity = capacity;
  }

  /**
   * Adds the column's cells of the rows `from` to `to`, excluding `to`.
   * @throws RowFault
   */
  add(cells: Cells, from: number, to: number): void {
    const { first, kind } = cells;
    const column = this.#at;
    for (let row = from; row < to; row++) {
      const at = first[row]! + column;
      const isThere = column >= 0 && at < first[row + 1]! && kind[at] !== MISSING;
      if (!isThere || !this.take(cells, at, row)) this.#addNull(cells, row);
      this.rows++;
    }
  }

  abstract finish(): Data;

  /**
   * Stores the value of a cell for a row.
   * @returns whether the cell has a value
   */
  protected abstract take(cells: Cells, at: number, row: number): boolean;

  /** Writes the buffer contents for a null. */
  protected skip(): void {}

  protected get nulls(): { readonly nullCount?: number; readonly nullBitmap?: Uint8Array } {
    return this.#validity === undefined ? {} : { nullCount: this.#nulls, nullBitmap: this.#validity };
  }

  protected fault(cells: Cells, at: number, row: number, why: string): RowFault {
    const kind = cells.kind[at];
    const text = cells.textAt(at);
    const isBare = kind === JSON_NUMBER || kind === JSON_WORD || kind === JSON_NESTED;
    const value = isBare ? (text.length > 60 ? `${text.slice(0, 57)}...` : text) : shown(text);
    return new RowFault(cells.lineOf(row), `column ${JSON.stringify(this.field.name)}: ${value} ${why}`);
  }

  #addNull(cells: Cells, row: number): void {
    if (!this.field.nullable)
      throw new RowFault(cells.lineOf(row), `column ${JSON.stringify(this.field.name)} may not be null`);
    if (this.#validity === undefined)
      this.#validity = new Uint8Array(Math.ceil(this.#capacity / 8)).fill(255);
    this.#validity[this.rows >> 3]! &= ~(1 << (this.rows & 7));
    this.#nulls++;
    this.skip();
  }
}
