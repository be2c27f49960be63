/**
 * The inputs and results of the five transactions (clauses 2.4 to 2.8), and the arithmetic that Khonsu and
 * SQLite share. `w` is the id of a warehouse, and `d` that of a district in it. Times are in milliseconds.
 */

/** An id, or a last name. A name selects the middle one of its customers, ordered by first name. */
export type CustomerChoice = number | string;

export interface Inputs {
  newOrder: { w: number; d: number; customer: number; lines: OrderedLine[] };
  payment: {
    w: number;
    d: number;
    customerW: number;
    customerD: number;
    customer: CustomerChoice;
    amount: number;
  };
  orderStatus: { w: number; d: number; customer: CustomerChoice };
  delivery: { w: number; carrier: number };
  stockLevel: { w: number; d: number; threshold: number };
}

export interface OrderedLine {
  item: number;
  supplier: number;
  quantity: number;
}

/** The values of a row, in the order in which they are selected. */
export type Cells = (string | number | null)[];

export interface Results {
  newOrder: { order: number; last: string; credit: string; total: number; lines: Cells[] };
  payment: { warehouse: Cells; district: Cells; customer: Cells; balance: number; data: string | null };
  orderStatus: { customer: Cells; order: Cells; lines: Cells[] };
  /** The delivered order of each district, if it had one. */
  delivery: (number | null)[];
  stockLevel: number;
}

export type Kind = keyof Inputs;
export type OrderRequest<K extends Kind = Kind> = {
  [N in K]: { readonly kind: N; readonly input: Inputs[N] };
}[K];

/** The code of the `AppError` that rolls back a new order. */
export const UNKNOWN_ITEM = "UNKNOWN_ITEM";
/** How many of a district's orders the stock level looks at. */
export const RECENT_ORDERS = 20;
export const SHOWN_DATA_LENGTH = 200;

export function middleOf<T>(sorted: readonly T[]): T {
  return sorted[Math.ceil(sorted.length / 2) - 1]!;
}

/** Stock that would run low is refilled. */
export function stockAfter(inStock: number, ordered: number): number {
  const left = inStock - ordered;
  return left < 10 ? left + 91 : left;
}

export function brandOf(itemData: string, stockData: string): "B" | "G" {
  return itemData.includes("ORIGINAL") && stockData.includes("ORIGINAL") ? "B" : "G";
}

export function totalOf(cents: number, discount: number, taxes: number): number {
  return Math.round(cents * (1 - discount / 10_000) * (1 + taxes / 10_000));
}

/** The new `c_data` of a customer with bad credit. */
export function withPayment(data: string, id: number, payment: Inputs["payment"]): string {
  const { w, d, customerW, customerD, amount } = payment;
  return `${id} ${customerD} ${customerW} ${d} ${w} ${amount} ${data}`.slice(0, 500);
}

export function historyDataOf(warehouseName: string, districtName: string): string {
  return `${warehouseName}    ${districtName}`;
}
