/**
 * The new-order transaction (clause 2.4), the main part of the workload. Its user rolls back one in a
 * hundred.
 */
import type { Prng } from "@khonsu/testkit/simulator";
import { drawCustomer, drawItem, drawRemote, type Scale } from "./scale.ts";
import { loaded, type TableTransaction, WAREHOUSE, Warehouse } from "./schema.ts";

interface Wanted {
  readonly item: number;
  readonly supplier: number;
  readonly quantity: number;
}

export interface NewOrder {
  readonly warehouse: number;
  readonly district: number;
  readonly customer: number;
  readonly date: number;
  readonly wanted: readonly Wanted[];
}

/**
 * Signals that the user asked for an item that does not exist. The transaction is then rolled back (clause
 * 2.4.2.3).
 */
export class UnusedItem extends Error {}

export function drawNewOrder(random: Prng, warehouse: number, date: number, scale: Scale): NewOrder {
  const lines = random.integer(5, 15);
  const isMistaken = random.chance(0.01);
  const wanted = Array.from({ length: lines }, (_, index) => ({
    item: isMistaken && index === lines - 1 ? 0 : drawItem(random, scale),
    supplier: random.chance(0.01) ? drawRemote(random, warehouse, scale) : warehouse,
    quantity: random.integer(1, 10),
  }));
  const district = random.integer(1, scale.districts);
  return { warehouse, district, customer: drawCustomer(random, scale), date, wanted };
}

/** @throws UnusedItem if an item does not exist */
export async function newOrder(tx: TableTransaction, placed: NewOrder): Promise<void> {
  const { warehouse: w, district, customer, date, wanted } = placed;
  const tables = new Warehouse(tx, w);
  const stockOf = ({ supplier }: Wanted) => new Warehouse(tx, supplier).stock;
  // Reads that start together take a cluster one round trip.
  const [next, items, stocks] = await Promise.all([
    loaded(tables.next.get(district)),
    Promise.all(wanted.map(({ item }) => tables.item.get(item))),
    Promise.all(wanted.map((each) => stockOf(each).get(each.item))),
    tables.site.get(WAREHOUSE),
    tables.site.get(district),
    tables.customer.get([district, customer]),
  ]);
  const order = next.nextOrder;
  tables.next.upsert({ district, nextOrder: order + 1 });
  const isAllLocal = wanted.every(({ supplier }) => supplier === w) ? 1 : 0;
  tables.order.upsert({ district, order, customer, date, carrier: 0, lines: wanted.length, isAllLocal });
  tables.newOrder.upsert({ district, order });
  for (const [at, each] of wanted.entries()) {
    const { item, supplier, quantity } = each;
    const price = items[at]?.price;
    if (price === undefined) throw new UnusedItem("Item number is not valid");
    // An item that is ordered twice continues with the stock that its first line left.
    const stock = stocks[wanted.findIndex((other) => other.item === item && other.supplier === supplier)]!;
    stock.quantity += stock.quantity - quantity >= 10 ? -quantity : 91 - quantity;
    stock.ytd += quantity;
    stock.orders++;
    if (supplier !== w) stock.remoteOrders++;
    stockOf(each).upsert(stock);
    const { districtInfo } = stock;
    tables.line.upsert({
      district,
      order,
      number: at + 1,
      item,
      supplier,
      deliveredAt: 0,
      quantity,
      amount: quantity * price,
      districtInfo,
    });
  }
}
