/** The payment transaction (clause 2.5). In 15 of 100 payments the customer belongs to another warehouse. */
import type { RowOf } from "@khonsu/core";
import type { Prng } from "@khonsu/testkit/simulator";
import { drawCustomer, drawLastName, drawRemote, type Scale } from "./scale.ts";
import { loaded, type TableTransaction, type TYPES, WAREHOUSE, Warehouse } from "./schema.ts";

/** A customer by number, or by last name. */
export type CustomerSelector = number | string;

export interface Payment {
  readonly warehouse: number;
  readonly district: number;
  readonly customerWarehouse: number;
  readonly customerDistrict: number;
  readonly customer: CustomerSelector;
  readonly amount: number;
  readonly date: number;
}

export function drawCustomerSelector(random: Prng, scale: Scale): CustomerSelector {
  return random.chance(0.6) ? drawLastName(random, scale) : drawCustomer(random, scale);
}

export function drawPayment(random: Prng, warehouse: number, date: number, scale: Scale): Payment {
  const district = random.integer(1, scale.districts);
  const isRemote = random.chance(0.15);
  return {
    warehouse,
    district,
    customerWarehouse: isRemote ? drawRemote(random, warehouse, scale) : warehouse,
    customerDistrict: isRemote ? random.integer(1, scale.districts) : district,
    customer: drawCustomerSelector(random, scale),
    amount: random.integer(100, 500_000),
    date,
  };
}

export async function payment(tx: TableTransaction, paid: Payment): Promise<void> {
  const { warehouse: w, district, customerWarehouse, customerDistrict, amount, date } = paid;
  const [tables, home] = [new Warehouse(tx, w), new Warehouse(tx, customerWarehouse)];
  const [payer, sites, totals] = await Promise.all([
    find(home, customerDistrict, paid.customer),
    Promise.all([WAREHOUSE, district].map((d) => loaded(tables.site.get(d)))),
    Promise.all([WAREHOUSE, district].map((d) => loaded(tables.ytd.get(d)))),
  ]);
  for (const total of totals) tables.ytd.upsert({ ...total, ytd: total.ytd + amount });
  const { customer } = payer;
  const note = `${customer} ${customerDistrict} ${customerWarehouse} ${district} ${w} ${amount}|`;
  home.customer.upsert({
    ...payer,
    balance: payer.balance - amount,
    ytdPayment: payer.ytdPayment + amount,
    payments: payer.payments + 1,
    data: payer.credit === "BC" ? `${note}${payer.data}`.slice(0, 500) : payer.data,
  });
  const data = sites.map(({ name }) => name).join("    ");
  tables.history.upsert({ id: date, district, customerWarehouse, customerDistrict, customer, amount, data });
}

/** For a last name, it is the middle one of the customers with that name. */
export async function find(
  tables: Warehouse,
  d: number,
  selector: CustomerSelector,
): Promise<RowOf<typeof TYPES.customer>> {
  if (typeof selector === "number") return loaded(tables.customer.get([d, selector]));
  const { rows } = await tables.customer.by("byName").page({ prefix: [d, selector] });
  return loaded(rows[Math.ceil(rows.length / 2) - 1]);
}
