/**
 * The tables of TPC-C (revision 5.11, clause 1.3) as declared tables.
 *
 * Each warehouse has its own tables, whose names begin with the warehouse and "/". This is the placement
 * prefix, so all data of a warehouse is in one shard. Each has a copy of the catalogue, which never changes.
 *
 * Clause 1.4 allows tables to be split. The columns of a warehouse and of a district that change are separate
 * from those that do not, so payments do not conflict with new orders. Columns that no transaction uses
 * separately are merged: there is one address line and city, and one text in place of the ten S_DIST_xx.
 * Amounts of money are whole cents in doubles, so that sums are exact.
 */
import { rowType, type TransactionContext } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";

/** The part of a transaction that TPC-C uses. The peer offers it too. */
export type TableTransaction = Pick<TransactionContext, "table" | "defineTable">;

export interface TableStore {
  transact<R>(
    body: (tx: TableTransaction) => Promise<R>,
    options?: { readonly readOnly?: boolean },
  ): Promise<R>;
}

const [int, float, text] = [new Int32(), new Float64(), new Utf8()];

/** The `district` of the rows of `site` and `ytd` that belong to the warehouse itself. */
export const WAREHOUSE = 0;

export const TYPES = {
  site: rowType({ district: int, name: text, street: text, city: text, tax: float }, { key: "district" }),
  /** W_YTD and D_YTD. */
  ytd: rowType({ district: int, ytd: float }, { key: "district" }),
  /** D_NEXT_O_ID. */
  next: rowType({ district: int, nextOrder: int }, { key: "district" }),
  customer: rowType(
    {
      district: int,
      customer: int,
      first: text,
      last: text,
      street: text,
      city: text,
      credit: text,
      discount: float,
      balance: float,
      ytdPayment: float,
      payments: int,
      deliveries: int,
      data: text,
    },
    { key: ["district", "customer"], indexes: { byName: { on: ["district", "last", "first"] } } },
  ),
  /** The `id` is the date of the payment, which is unique, or negative for an initial payment. */
  history: rowType(
    {
      id: int,
      district: int,
      customerWarehouse: int,
      customerDistrict: int,
      customer: int,
      amount: float,
      data: text,
    },
    { key: "id" },
  ),
  newOrder: rowType({ district: int, order: int }, { key: ["district", "order"] }),
  /** A `carrier` of 0 means that the order is not delivered yet. */
  order: rowType(
    { district: int, order: int, customer: int, date: float, carrier: int, lines: int, isAllLocal: int },
    { key: ["district", "order"], indexes: { byCustomer: { on: ["district", "customer", "order"] } } },
  ),
  /** A `deliveredAt` of 0 means that the line is not delivered yet. */
  line: rowType(
    {
      district: int,
      order: int,
      number: int,
      item: int,
      supplier: int,
      deliveredAt: float,
      quantity: int,
      amount: float,
      districtInfo: text,
    },
    { key: ["district", "order", "number"] },
  ),
  item: rowType({ item: int, image: int, name: text, price: float, data: text }, { key: "item" }),
  stock: rowType(
    { item: int, quantity: int, ytd: float, orders: int, remoteOrders: int, districtInfo: text, data: text },
    { key: "item" },
  ),
};

export const tableName = (w: number, table: string): string => `w${w}/${table}`;

/** The tables of one warehouse in one transaction. */
export class Warehouse {
  readonly #tx: TableTransaction;
  readonly #w: number;

  constructor(tx: TableTransaction, w: number) {
    this.#tx = tx;
    this.#w = w;
  }

  get site() {
    return this.#tx.table(tableName(this.#w, "site"), TYPES.site);
  }

  get ytd() {
    return this.#tx.table(tableName(this.#w, "ytd"), TYPES.ytd);
  }

  get next() {
    return this.#tx.table(tableName(this.#w, "next"), TYPES.next);
  }

  get customer() {
    return this.#tx.table(tableName(this.#w, "customer"), TYPES.customer);
  }

  get history() {
    return this.#tx.table(tableName(this.#w, "history"), TYPES.history);
  }

  get newOrder() {
    return this.#tx.table(tableName(this.#w, "newOrder"), TYPES.newOrder);
  }

  get order() {
    return this.#tx.table(tableName(this.#w, "order"), TYPES.order);
  }

  get line() {
    return this.#tx.table(tableName(this.#w, "line"), TYPES.line);
  }

  get item() {
    return this.#tx.table(tableName(this.#w, "item"), TYPES.item);
  }

  get stock() {
    return this.#tx.table(tableName(this.#w, "stock"), TYPES.stock);
  }
}

/** @throws Error if the row is missing: a benchmark reads only what it has loaded */
export async function loaded<R>(row: R | undefined | Promise<R | undefined>): Promise<R> {
  const found = await row;
  if (found === undefined) throw new Error("Invariant: a row that was loaded exists");
  return found;
}
