/** The transactions of the workloads, which Khonsu and SQLite each implement in their own way. */
import type { Order } from "./layouts.ts";

type Result<T> = T | Promise<T>;

export type Changes = { readonly note: string } | { readonly customer: number } | { readonly status: string };

/** Each method is one transaction. */
export interface Orders {
  load(rows: readonly Order[]): Result<unknown>;
  get(id: number): Result<Order | undefined>;
  getByNumber(number: string): Result<Order | undefined>;
  /** The first rows from this customer on, in the order of the index. */
  page(customer: number, limit: number): Result<readonly Order[]>;
  /** Reads both rows and moves 1 from one total to the other. */
  transfer(from: number, to: number): Result<unknown>;
  /** The same, with an `await` at each step if the store allows that. */
  transferAwaiting(from: number, to: number): Result<unknown>;
  update(id: number, changes: Changes): Result<unknown>;
  insert(row: Order): Result<unknown>;
  insertAndDelete(row: Order, id: number): Result<unknown>;
  /** Reads a page, inserts the row, and adds 1 to the total of the page's first row, whose id it returns. */
  placeOrder(customer: number, row: Order): Result<number>;
  all(): Result<Iterable<Order>>;
}

/** The rows that `placeOrder` reads. */
export const ORDER_PAGE = 5;
