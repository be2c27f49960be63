/** The aggregates that the audit needs. A peer computes them in SQL, and Khonsu's come from a scan. */
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "apache-arrow";
import { recordOf, type TableName } from "../workload/schema.ts";

const FOLDS = {
  count: (total = 0) => total + 1,
  sum: (total = 0, value: number) => total + value,
  min: (total = Number.POSITIVE_INFINITY, value: number) => Math.min(total, value),
  max: (total = Number.NEGATIVE_INFINITY, value: number) => Math.max(total, value),
};

/** The columns with the warehouse and the district of a row. */
const GROUPS = {
  warehouse: ["w_id"],
  district: ["d_w_id", "d_id"],
  customer: ["c_w_id", "c_d_id"],
  history: ["h_w_id", "h_d_id"],
  new_order: ["no_w_id", "no_d_id"],
  orders: ["o_w_id", "o_d_id"],
  order_line: ["ol_w_id", "ol_d_id"],
  stock: ["s_w_id"],
} as const satisfies Partial<Record<TableName, readonly string[]>>;

interface Aggregate {
  readonly table: keyof typeof GROUPS;
  readonly fold: keyof typeof FOLDS;
  readonly column: string;
  /** Rows with null in this column are left out. Default: `column`. */
  readonly ifSet?: string;
}

const AGGREGATES = {
  warehouseYtd: { table: "warehouse", fold: "sum", column: "w_ytd" },
  districtYtd: { table: "district", fold: "sum", column: "d_ytd" },
  nextOrder: { table: "district", fold: "max", column: "d_next_o_id" },
  balances: { table: "customer", fold: "sum", column: "c_balance" },
  customerYtd: { table: "customer", fold: "sum", column: "c_ytd_payment" },
  paymentCounts: { table: "customer", fold: "sum", column: "c_payment_cnt" },
  deliveryCounts: { table: "customer", fold: "sum", column: "c_delivery_cnt" },
  payments: { table: "history", fold: "count", column: "h_amount" },
  paid: { table: "history", fold: "sum", column: "h_amount" },
  pending: { table: "new_order", fold: "count", column: "no_o_id" },
  firstPending: { table: "new_order", fold: "min", column: "no_o_id" },
  lastPending: { table: "new_order", fold: "max", column: "no_o_id" },
  orders: { table: "orders", fold: "count", column: "o_id" },
  lastOrder: { table: "orders", fold: "max", column: "o_id" },
  deliveredOrders: { table: "orders", fold: "count", column: "o_carrier_id" },
  lineCounts: { table: "orders", fold: "sum", column: "o_ol_cnt" },
  deliveredLineCounts: { table: "orders", fold: "sum", column: "o_ol_cnt", ifSet: "o_carrier_id" },
  lines: { table: "order_line", fold: "count", column: "ol_number" },
  deliveredLines: { table: "order_line", fold: "count", column: "ol_delivery_d" },
  deliveredAmount: { table: "order_line", fold: "sum", column: "ol_amount", ifSet: "ol_delivery_d" },
  stockOrders: { table: "stock", fold: "sum", column: "s_order_cnt" },
} as const satisfies Record<string, Aggregate>;

export type Figure = keyof typeof AGGREGATES;
/** Each figure by `groupOf`. A group without rows is absent. */
export type Totals = Record<Figure, Record<number, number>>;

const FIGURES = Object.keys(AGGREGATES) as Figure[];

/** @param d 0 for a table that has no districts */
export function groupOf(w: number, d = 0): number {
  return w * 100 + d;
}

/** A query whose rows `totalsOfRows` reads. */
export const TOTALS_SQL = FIGURES.map((figure) => {
  const { table, fold, column, ifSet = column }: Aggregate = AGGREGATES[figure];
  const [w, d = "0"] = GROUPS[table];
  const selected = `'${figure}', ${w}, ${d}, ${fold}(${column})`;
  return `select ${selected} from ${table} where ${ifSet} is not null group by ${GROUPS[table].join(", ")}`;
}).join(" union all ");

export function totalsOfRows(rows: readonly (readonly unknown[])[]): Totals {
  const totals: Totals = recordOf(FIGURES, () => ({}));
  for (const [figure, w, d, value] of rows)
    totals[figure as Figure][groupOf(Number(w), Number(d))] = Number(value);
  return totals;
}

export async function totalsIn(tx: TransactionContext): Promise<Totals> {
  const totals: Totals = recordOf(FIGURES, () => ({}));
  for (const table of Object.keys(GROUPS)) {
    const figures = FIGURES.filter((figure) => AGGREGATES[figure].table === table);
    for (const batch of (await tx.readTable(table))?.batches ?? [])
      for (const figure of figures) accumulate(totals[figure], AGGREGATES[figure], batch);
  }
  return totals;
}

function accumulate(totals: Record<number, number>, aggregate: Aggregate, batch: RecordBatch): void {
  const { table, fold, column, ifSet = column } = aggregate;
  const valuesOf = (name: string): ArrayLike<number> => batch.getChild(name)!.toArray();
  const [warehouses, districts] = GROUPS[table].map(valuesOf);
  const [values, filter, add] = [valuesOf(column), batch.getChild(ifSet)!, FOLDS[fold]];
  for (let row = 0; row < batch.numRows; row++) {
    if (!filter.isValid(row)) continue;
    const group = groupOf(warehouses![row]!, districts?.[row]);
    totals[group] = add(totals[group], values[row]!);
  }
}
