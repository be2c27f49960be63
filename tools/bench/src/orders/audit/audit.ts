/**
 * Checks the consistency conditions of TPC-C (clause 3.3.2), and that a store has exactly the orders and
 * payments that it has acknowledged. The conditions on single orders and customers are checked on their sums.
 */
import { assertEqual, upTo } from "../../workloads/workload.ts";
import type { Acknowledged } from "../workload/drive.ts";
import { DISTRICTS } from "../workload/schema.ts";
import { type Figure, groupOf, type Totals } from "./totals.ts";

export interface Expected extends Readonly<Acknowledged> {
  readonly warehouses: number;
  /** The totals before the first transaction. */
  readonly loaded: Totals;
}

/** @throws Error that names the first violation */
export function audit(totals: Totals, { warehouses, loaded, orders, payments }: Expected): void {
  for (const w of upTo(warehouses)) {
    auditWarehouse(totals, w);
    for (const d of DISTRICTS) auditDistrict(totals, w, d);
  }
  const added = (figure: Figure) => sum(Object.values(totals[figure])) - sum(Object.values(loaded[figure]));
  assertEqual("the new orders, against those acknowledged", added("orders"), orders);
  assertEqual("the new payments, against those acknowledged", added("payments"), payments);
  assertEqual("the payments that customers count", added("paymentCounts"), payments);
  assertEqual("the deliveries that customers count", added("deliveryCounts"), added("deliveredOrders"));
  assertEqual("the order lines that the stock counts", added("stockOrders"), added("lines"));
  assertEqual("condition 10, the balances", added("balances"), added("deliveredAmount") - added("paid"));
}

function auditWarehouse(totals: Totals, w: number): void {
  const ytd = totals.warehouseYtd[groupOf(w)] ?? Number.NaN;
  const ofDistricts = (figure: Figure) => sum(DISTRICTS.map((d) => totals[figure][groupOf(w, d)] ?? 0));
  assertEqual(`condition 1, w_ytd of warehouse ${w}`, ytd, ofDistricts("districtYtd"));
  assertEqual(`condition 8, w_ytd of warehouse ${w}`, ytd, ofDistricts("paid"));
}

function auditDistrict(totals: Totals, w: number, d: number): void {
  const of = (figure: Figure) => totals[figure][groupOf(w, d)] ?? 0;
  const check = (condition: number, what: string, actual: number, expected: number) =>
    assertEqual(`condition ${condition}, ${what} of district ${d} in warehouse ${w}`, actual, expected);
  check(2, "the last order", of("lastOrder"), of("nextOrder") - 1);
  if (of("pending") > 0) {
    check(2, "the last new order", of("lastPending"), of("nextOrder") - 1);
    check(3, "the new orders", of("pending"), of("lastPending") - of("firstPending") + 1);
  }
  check(4, "the order lines", of("lines"), of("lineCounts"));
  check(5, "the orders without a carrier", of("orders") - of("deliveredOrders"), of("pending"));
  check(7, "the delivered lines", of("deliveredLines"), of("deliveredLineCounts"));
  check(9, "d_ytd", of("districtYtd"), of("paid"));
  check(12, "the accounts", of("balances") + of("customerYtd"), of("deliveredAmount"));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
