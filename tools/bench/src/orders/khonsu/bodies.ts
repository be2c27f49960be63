/**
 * The five transactions on Khonsu. They read the columns that the peers select. As the manual advises,
 * independent reads start together, and writes are left for the commit to await.
 */
import { AppError, type Tables } from "@khonsu/app";
import type { MaybePromise } from "@khonsu/core";
import { after, all } from "../../after.ts";
import { addressColumns, DISTRICT_INFO, DISTRICTS, type TABLES } from "../workload/schema.ts";
import {
  brandOf,
  type CustomerChoice,
  historyDataOf,
  type Inputs,
  type Kind,
  middleOf,
  RECENT_ORDERS,
  type Results,
  SHOWN_DATA_LENGTH,
  stockAfter,
  totalOf,
  UNKNOWN_ITEM,
  withPayment,
} from "../workload/transactions.ts";

export type OrderTables = Tables<typeof TABLES>;
type Body<K extends Kind> = (tables: OrderTables, input: Inputs[K]) => MaybePromise<Results[K]>;

const PAID_WAREHOUSE = ["w_name", "w_ytd", ...addressColumns("w")] as const;
const PAID_DISTRICT = ["d_name", "d_ytd", ...addressColumns("d")] as const;
const PAYER = [
  ...(["c_id", "c_first", "c_middle", "c_last", ...addressColumns("c"), "c_phone", "c_since"] as const),
  ...([
    "c_credit",
    "c_credit_lim",
    "c_discount",
    "c_balance",
    "c_ytd_payment",
    "c_payment_cnt",
    "c_data",
  ] as const),
];

const newOrder: Body<"newOrder"> = (tables, { w, d, customer, lines }) => {
  const info = DISTRICT_INFO[d - 1]!;
  const stockColumns = ["s_quantity", "s_ytd", "s_order_cnt", "s_remote_cnt", "s_data", info] as const;
  const reads = [
    tables.warehouse.get(w, { columns: ["w_tax"] }),
    tables.district.get([w, d], { columns: ["d_tax", "d_next_o_id"] }),
    tables.customer.get([w, d, customer], { columns: ["c_discount", "c_last", "c_credit"] }),
    all(lines.map(({ item }) => tables.item.get(item, { columns: ["i_price", "i_name", "i_data"] }))),
    all(lines.map(({ item, supplier }) => tables.stock.get([supplier, item], { columns: stockColumns }))),
  ] as const;
  return after(reads, ([warehouse, district, buyer, items, stocks]) => {
    const order = district!.d_next_o_id;
    tables.district.update([w, d], { d_next_o_id: order + 1 });
    tables.orders.insert({
      o_w_id: w,
      o_d_id: d,
      o_id: order,
      o_c_id: customer,
      o_entry_d: new Date(),
      o_carrier_id: null,
      o_ol_cnt: lines.length,
      o_all_local: Number(lines.every(({ supplier }) => supplier === w)),
    });
    tables.new_order.insert({ no_w_id: w, no_d_id: d, no_o_id: order });
    let cents = 0;
    const confirmed = lines.map(({ item: id, supplier, quantity }, index) => {
      const [item, stock] = [items[index], stocks[index]];
      if (item === undefined || stock === undefined) throw new AppError(UNKNOWN_ITEM);
      const [left, amount] = [stockAfter(stock.s_quantity, quantity), quantity * item.i_price];
      tables.stock.update([supplier, id], {
        s_quantity: left,
        s_ytd: stock.s_ytd + quantity,
        s_order_cnt: stock.s_order_cnt + 1,
        s_remote_cnt: stock.s_remote_cnt + Number(supplier !== w),
      });
      tables.order_line.insert({
        ol_w_id: w,
        ol_d_id: d,
        ol_o_id: order,
        ol_number: index + 1,
        ol_i_id: id,
        ol_supply_w_id: supplier,
        ol_delivery_d: null,
        ol_quantity: quantity,
        ol_amount: amount,
        ol_dist_info: stock[info],
      });
      cents += amount;
      return [item.i_name, left, brandOf(item.i_data, stock.s_data), item.i_price, amount];
    });
    const total = totalOf(cents, buyer!.c_discount, warehouse!.w_tax + district!.d_tax);
    return { order, last: buyer!.c_last, credit: buyer!.c_credit, total, lines: confirmed };
  });
};

const payment: Body<"payment"> = (tables, input) => {
  const { w, d, customerW, customerD, amount } = input;
  const reads = [
    tables.warehouse.get(w, { columns: PAID_WAREHOUSE }),
    tables.district.get([w, d], { columns: PAID_DISTRICT }),
    withCustomerId(tables, customerW, customerD, input.customer, (id) =>
      tables.customer.get([customerW, customerD, id], { columns: PAYER }),
    ),
  ] as const;
  return after(reads, (rows) => {
    const [warehouse, district, payer] = [rows[0]!, rows[1]!, rows[2]!];
    const [balance, number] = [payer.c_balance - amount, payer.c_payment_cnt + 1];
    const data = payer.c_credit === "BC" ? withPayment(payer.c_data, payer.c_id, input) : undefined;
    tables.warehouse.update(w, { w_ytd: warehouse.w_ytd + amount });
    tables.district.update([w, d], { d_ytd: district.d_ytd + amount });
    tables.customer.update([customerW, customerD, payer.c_id], {
      c_balance: balance,
      c_ytd_payment: payer.c_ytd_payment + amount,
      c_payment_cnt: number,
      c_data: data,
    });
    tables.history.insert({
      h_c_w_id: customerW,
      h_c_d_id: customerD,
      h_c_id: payer.c_id,
      h_number: number,
      h_w_id: w,
      h_d_id: d,
      h_date: new Date(),
      h_amount: amount,
      h_data: historyDataOf(warehouse.w_name, district.d_name),
    });
    const { w_street_1, w_street_2, w_city, w_state, w_zip } = warehouse;
    const { d_street_1, d_street_2, d_city, d_state, d_zip } = district;
    return {
      warehouse: [w_street_1, w_street_2, w_city, w_state, w_zip],
      district: [d_street_1, d_street_2, d_city, d_state, d_zip],
      customer: [
        payer.c_id,
        payer.c_first,
        payer.c_middle,
        payer.c_last,
        payer.c_street_1,
        payer.c_street_2,
        payer.c_city,
        payer.c_state,
        payer.c_zip,
        payer.c_phone,
        payer.c_since.getTime(),
        payer.c_credit,
        payer.c_credit_lim,
        payer.c_discount,
      ],
      balance,
      data: data?.slice(0, SHOWN_DATA_LENGTH) ?? null,
    };
  });
};

const orderStatus: Body<"orderStatus"> = (tables, { w, d, customer }) =>
  withCustomerId(tables, w, d, customer, (id) => {
    const reads = [
      tables.customer.get([w, d, id], { columns: ["c_first", "c_middle", "c_last", "c_balance"] }),
      tables.orders.by("byCustomer").page({
        prefix: [w, d, id],
        reverse: true,
        limit: 1,
        columns: ["o_id", "o_entry_d", "o_carrier_id"],
      }),
    ] as const;
    return after(reads, ([buyer, newest]) => {
      const { o_id, o_entry_d, o_carrier_id } = newest.rows[0]!;
      const columns = ["ol_i_id", "ol_supply_w_id", "ol_quantity", "ol_amount", "ol_delivery_d"] as const;
      return after([tables.order_line.page({ prefix: [w, d, o_id], columns })], ([{ rows }]) => ({
        customer: [id, buyer!.c_first, buyer!.c_middle, buyer!.c_last, buyer!.c_balance],
        order: [o_id, o_entry_d.getTime(), o_carrier_id],
        lines: rows.map((line) => [
          line.ol_i_id,
          line.ol_supply_w_id,
          line.ol_quantity,
          line.ol_amount,
          line.ol_delivery_d?.getTime() ?? null,
        ]),
      }));
    });
  });

const delivery: Body<"delivery"> = (tables, { w, carrier }) =>
  all(
    DISTRICTS.map((d) => {
      const oldest = tables.new_order.page({ prefix: [w, d], limit: 1, columns: ["no_o_id"] });
      return after([oldest], ([{ rows }]) =>
        rows[0] === undefined ? null : deliver(tables, w, d, rows[0].no_o_id, carrier),
      );
    }),
  );

function deliver(
  tables: OrderTables,
  w: number,
  d: number,
  order: number,
  carrier: number,
): MaybePromise<number> {
  const reads = [
    tables.orders.get([w, d, order], { columns: ["o_c_id"] }),
    tables.order_line.page({ prefix: [w, d, order], columns: ["ol_number", "ol_amount"] }),
  ] as const;
  return after(reads, ([header, { rows: lines }]) => {
    const key = [w, d, header!.o_c_id] as const;
    return after([tables.customer.get(key, { columns: ["c_balance", "c_delivery_cnt"] })], ([buyer]) => {
      const now = new Date();
      tables.new_order.delete([w, d, order]);
      tables.orders.update([w, d, order], { o_carrier_id: carrier });
      let balance = buyer!.c_balance;
      for (const { ol_number, ol_amount } of lines) {
        tables.order_line.update([w, d, order, ol_number], { ol_delivery_d: now });
        balance += ol_amount;
      }
      tables.customer.update(key, { c_balance: balance, c_delivery_cnt: buyer!.c_delivery_cnt + 1 });
      return order;
    });
  });
}

const stockLevel: Body<"stockLevel"> = (tables, { w, d, threshold }) =>
  after([tables.district.get([w, d], { columns: ["d_next_o_id"] })], ([district]) => {
    const next = district!.d_next_o_id;
    const recent = tables.order_line.page({
      from: [w, d, next - RECENT_ORDERS],
      to: [w, d, next],
      columns: ["ol_i_id"],
    });
    return after([recent], ([{ rows }]) => {
      const items = [...new Set(rows.map(({ ol_i_id }) => ol_i_id))];
      const reads = items.map((item) => tables.stock.get([w, item], { columns: ["s_quantity"] }));
      return after(reads, (stocks) => stocks.filter((stock) => stock!.s_quantity < threshold).length);
    });
  });

function withCustomerId<R>(
  tables: OrderTables,
  w: number,
  d: number,
  customer: CustomerChoice,
  next: (id: number) => MaybePromise<R>,
): MaybePromise<R> {
  if (typeof customer === "number") return next(customer);
  const namesakes = tables.customer.by("byName").page({ prefix: [w, d, customer], columns: ["c_id"] });
  return after([namesakes], ([{ rows }]) => next(middleOf(rows).c_id));
}

export const BODIES: { readonly [K in Kind]: Body<K> } = {
  newOrder,
  payment,
  orderStatus,
  delivery,
  stockLevel,
};
