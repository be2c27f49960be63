/**
 * Loads the initial population (clause 4.3.3), scaled. Seven tenths of the orders are delivered, the others
 * are new.
 */
import { Prng } from "@khonsu/testkit/simulator";
import { inTransactions, upTo } from "../workload.ts";
import { lastName, lastNames, type Scale } from "./scale.ts";
import { type TableStore, TYPES, tableName, WAREHOUSE, Warehouse } from "./schema.ts";

export const PAYMENT_CENTS = 1000;

const ADDRESS = { street: "Street 1", city: "Thebes" };

export async function load(store: TableStore, scale: Scale): Promise<void> {
  const random = new Prng("tpcc").split("load");
  for (const w of upTo(scale.warehouses)) {
    const each = (
      numbers: readonly number[],
      work: (tables: Warehouse, number: number) => void,
      size?: number,
    ) => inTransactions(store, numbers, (tx, number) => work(new Warehouse(tx, w), number), size);
    await store.transact(async (tx) => {
      for (const [name, type] of Object.entries(TYPES))
        await tx.defineTable(tableName(w, name), type as never);
    });
    await each([WAREHOUSE, ...upTo(scale.districts)], (tables, d) => loadSite(tables, w, d, scale, random));
    await each(upTo(scale.items), (tables, item) => loadItem(tables, item, random), 1000);
    for (const d of upTo(scale.districts)) {
      const buyers = random.shuffled(upTo(scale.customers));
      await each(upTo(scale.customers), (tables, c) => {
        loadCustomer(tables, w, d, c, scale, random);
        loadOrder(tables, w, d, c, buyers[c - 1]!, scale, random);
      });
    }
  }
}

function loadSite(tables: Warehouse, w: number, district: number, scale: Scale, random: Prng): void {
  const isWarehouse = district === WAREHOUSE;
  const name = isWarehouse ? `W${w}` : `D${district}`;
  tables.site.upsert({ district, name, ...ADDRESS, tax: random.integer(0, 2000) / 10_000 });
  tables.ytd.upsert({ district, ytd: (isWarehouse ? scale.districts : 1) * scale.customers * PAYMENT_CENTS });
  if (!isWarehouse) tables.next.upsert({ district, nextOrder: scale.customers + 1 });
}

/** The catalogue of items is the same in each warehouse. */
function loadItem(tables: Warehouse, item: number, random: Prng): void {
  const catalogue = new Prng(item);
  tables.item.upsert({
    item,
    image: catalogue.integer(1, 10_000),
    name: `item ${item}`,
    price: catalogue.integer(100, 10_000),
    data: catalogue.chance(0.1) ? "ORIGINAL goods of good quality" : "goods of good quality, new",
  });
  tables.stock.upsert({
    item,
    quantity: random.integer(10, 100),
    ytd: 0,
    orders: 0,
    remoteOrders: 0,
    districtInfo: `stock of item ${item}`.padEnd(24),
    data: random.chance(0.1) ? "ORIGINAL stock of good quality" : "stock of good quality, new",
  });
}

function loadCustomer(
  tables: Warehouse,
  w: number,
  district: number,
  customer: number,
  scale: Scale,
  random: Prng,
): void {
  tables.customer.upsert({
    district,
    customer,
    first: `first ${customer.toString().padStart(4, "0")}`,
    last: lastName((customer - 1) % lastNames(scale)),
    ...ADDRESS,
    credit: random.chance(0.1) ? "BC" : "GC",
    discount: random.integer(0, 5000) / 10_000,
    balance: -PAYMENT_CENTS,
    ytdPayment: PAYMENT_CENTS,
    payments: 1,
    deliveries: 0,
    data: "a customer of long standing".padEnd(300, "."),
  });
  tables.history.upsert({
    id: -(district * scale.customers + customer),
    district,
    customerWarehouse: w,
    customerDistrict: district,
    customer,
    amount: PAYMENT_CENTS,
    data: "initial payment",
  });
}

/** The initially delivered orders cost nothing, so that balances agree with deliveries (clause 3.3.2.10). */
function loadOrder(
  tables: Warehouse,
  w: number,
  district: number,
  order: number,
  customer: number,
  { customers, items }: Scale,
  random: Prng,
): void {
  const isDelivered = order <= deliveredAtFirst(customers);
  const lines = random.integer(5, 15);
  for (const number of upTo(lines)) {
    tables.line.upsert({
      district,
      order,
      number,
      item: random.integer(1, items),
      supplier: w,
      deliveredAt: isDelivered ? 1 : 0,
      quantity: 5,
      amount: isDelivered ? 0 : random.integer(1, 999_999),
      districtInfo: "district".padEnd(24),
    });
  }
  const carrier = isDelivered ? random.integer(1, 10) : 0;
  tables.order.upsert({ district, order, customer, date: 1, carrier, lines, isAllLocal: 1 });
  if (!isDelivered) tables.newOrder.upsert({ district, order });
}

/** How many orders of a district are delivered in the initial population. */
export function deliveredAtFirst(customers: number): number {
  return Math.floor(customers * 0.7);
}
