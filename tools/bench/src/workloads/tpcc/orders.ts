/** Reads all orders of a district with their lines, for the consistency conditions. */
import type { RowOf } from "@khonsu/core";
import type { TYPES, Warehouse } from "./schema.ts";

export interface OrderWithLines {
  readonly row: RowOf<typeof TYPES.order>;
  readonly lines: readonly RowOf<typeof TYPES.line>[];
}

export interface DistrictOrders {
  readonly orders: ReadonlyMap<number, OrderWithLines>;
  /** The numbers of the orders that are not delivered yet. */
  readonly fresh: ReadonlySet<number>;
  /** The number of order lines, including those without an order. */
  readonly lines: number;
}

export async function readOrders(tables: Warehouse, d: number): Promise<DistrictOrders> {
  const range = { prefix: [d] };
  const [lines, orders, fresh] = await Promise.all([
    tables.line.page(range),
    tables.order.page(range),
    tables.newOrder.page(range),
  ]);
  const linesOf = Map.groupBy(lines.rows, ({ order }) => order);
  return {
    orders: new Map(orders.rows.map((row) => [row.order, { row, lines: linesOf.get(row.order) ?? [] }])),
    fresh: new Set(fresh.rows.map(({ order }) => order)),
    lines: lines.rows.length,
  };
}
