/** What a table of orders must contain. It makes new rows, and is cheap enough to keep while measuring. */
import { type PickRow, pickRows } from "../workload.ts";
import { INITIAL_TOTAL, type Layout, type Order, scattered } from "./layouts.ts";
import type { Orders } from "./orders.ts";

const ROWS_PER_CUSTOMER = 10;
const ROWS_PER_LOAD = 100;

export class Model {
  /** The rows at the start. */
  readonly rows: number;
  readonly customers: number;
  /** Picks the id of one of the initial rows. */
  readonly pick: PickRow;
  readonly #layout: Layout;
  /** How the totals of the initial rows have changed. */
  readonly #amounts: Int32Array;
  /** The same for inserted rows, of which few change. */
  readonly #laterAmounts = new Map<number, number>();
  /** For each initial row, the number from which its last new value was made, or -1. */
  readonly #assigned: Int32Array;
  #first = 0;
  #next = 0;

  constructor(layout: Layout, rows: number) {
    this.rows = rows;
    this.customers = Math.ceil(rows / ROWS_PER_CUSTOMER);
    this.pick = pickRows(rows);
    this.#layout = layout;
    this.#amounts = new Int32Array(rows);
    this.#assigned = new Int32Array(rows).fill(-1);
  }

  async load(orders: Orders): Promise<void> {
    while (this.#next < this.rows) {
      const length = Math.min(ROWS_PER_LOAD, this.rows - this.#next);
      await orders.load(Array.from({ length }, () => this.newRow()));
    }
  }

  newRow(): Order {
    return this.#initialRow(this.#next++);
  }

  /** @returns the id of the oldest row */
  removeOldest(): number {
    return this.#first++;
  }

  add(id: number, amount: number): void {
    if (id < this.rows) this.#amounts[id]! += amount;
    else this.#laterAmounts.set(id, (this.#laterAmounts.get(id) ?? 0) + amount);
  }

  /** Picks another row and records a transfer to it. @returns its id */
  transferFrom(from: number): number {
    const to = (from + 1 + (this.pick() % (this.rows - 1))) % this.rows;
    this.add(from, -1);
    this.add(to, 1);
    return to;
  }

  /** Picks and records the number from which the new value of a row's column is made. */
  assign(id: number): number {
    const choice = this.pick();
    this.#assigned[id] = choice;
    return choice;
  }

  /**
   * @param changesOf makes the new values from a result of `assign`
   * @throws Error if the rows are not exactly the expected ones
   */
  check(rows: Iterable<Order>, changesOf?: (choice: number, model: Model) => Partial<Order>): void {
    const missing = new Uint8Array(this.#next - this.#first).fill(1);
    for (const row of rows) {
      const { id } = row;
      if (missing[id - this.#first] !== 1) throw new Error(`Row ${id} should not be in the table`);
      missing[id - this.#first] = 0;
      const choice = this.#assigned[id] ?? -1;
      const expected = Object.assign(this.#initialRow(id), choice < 0 ? {} : changesOf?.(choice, this), {
        total: INITIAL_TOTAL + (this.#amounts[id] ?? this.#laterAmounts.get(id) ?? 0),
      });
      for (const column of Object.keys(expected) as (keyof Order)[]) {
        // `valueOf` makes a date equal to SQLite's milliseconds.
        if (row[column]?.valueOf() !== expected[column]?.valueOf())
          throw new Error(`Row ${id} has ${column} ${row[column]} instead of ${expected[column]}`);
      }
    }
    if (missing.includes(1)) throw new Error(`Row ${this.#first + missing.indexOf(1)} is missing`);
  }

  #initialRow(id: number): Order {
    return this.#layout.rowOf(id, scattered(id) % this.customers);
  }
}
