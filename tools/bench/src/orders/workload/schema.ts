/**
 * The nine tables of TPC-C (clause 1.3). Amounts are whole cents, and rates such as taxes are in basis
 * points, so that all stores compute exactly the same values.
 */
import { date, optional, type PartitionOptions, type RowOf, rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";

const int = new Int32();
const text = new Utf8();
/** Yearly totals exceed 32 bits. A double holds them exactly, and is read as a number. */
const cents = new Float64();

const ADDRESS = ["street_1", "street_2", "city", "state", "zip"] as const;

export type AddressColumn<P extends string> = `${P}_${(typeof ADDRESS)[number]}`;

export function addressColumns<P extends string>(prefix: P): AddressColumn<P>[] {
  return ADDRESS.map((part) => `${prefix}_${part}` as const);
}

/** A stock row has one of these for each district. */
export const DISTRICT_INFO = (["01", "02", "03", "04", "05", "06", "07", "08", "09", "10"] as const).map(
  (district) => `s_dist_${district}` as const,
);
export const DISTRICTS = DISTRICT_INFO.map((_, index) => index + 1);

/** An object with these properties, whose values come from `make`. */
export function recordOf<N extends string, T>(names: readonly N[], make: (name: N) => T): Record<N, T> {
  const record = {} as Record<N, T>;
  for (const name of names) record[name] = make(name);
  return record;
}

const texts = <N extends string>(names: readonly N[]) => recordOf(names, () => text);

/** @param column the one with the warehouse; undefined for a table that all warehouses share */
type Layout = <const N extends string = never>(column?: N) => PartitionOptions<N>;

const tablesWith = (layout: Layout) => ({
  warehouse: rowType(
    { w_id: int, w_name: text, ...texts(addressColumns("w")), w_tax: int, w_ytd: cents },
    { key: "w_id", ...layout("w_id") },
  ),
  district: rowType(
    {
      d_w_id: int,
      d_id: int,
      d_name: text,
      ...texts(addressColumns("d")),
      d_tax: int,
      d_ytd: cents,
      d_next_o_id: int,
    },
    { key: ["d_w_id", "d_id"], ...layout("d_w_id") },
  ),
  customer: rowType(
    {
      c_w_id: int,
      c_d_id: int,
      c_id: int,
      c_first: text,
      c_middle: text,
      c_last: text,
      ...texts(addressColumns("c")),
      c_phone: text,
      c_since: date(),
      c_credit: text,
      c_credit_lim: cents,
      c_discount: int,
      c_balance: cents,
      c_ytd_payment: cents,
      c_payment_cnt: int,
      c_delivery_cnt: int,
      c_data: text,
    },
    {
      key: ["c_w_id", "c_d_id", "c_id"],
      ...layout("c_w_id"),
      indexes: { byName: { on: ["c_w_id", "c_d_id", "c_last", "c_first"] } },
    },
  ),
  // TPC-C has no key here, but Khonsu requires one. The extra column numbers the payments of a customer.
  history: rowType(
    {
      h_c_w_id: int,
      h_c_d_id: int,
      h_c_id: int,
      h_number: int,
      h_w_id: int,
      h_d_id: int,
      h_date: date(),
      h_amount: cents,
      h_data: text,
    },
    { key: ["h_c_w_id", "h_c_d_id", "h_c_id", "h_number"], ...layout("h_c_w_id") },
  ),
  new_order: rowType(
    { no_w_id: int, no_d_id: int, no_o_id: int },
    { key: ["no_w_id", "no_d_id", "no_o_id"], ...layout("no_w_id") },
  ),
  orders: rowType(
    {
      o_w_id: int,
      o_d_id: int,
      o_id: int,
      o_c_id: int,
      o_entry_d: date(),
      o_carrier_id: optional(int),
      o_ol_cnt: int,
      o_all_local: int,
    },
    {
      key: ["o_w_id", "o_d_id", "o_id"],
      ...layout("o_w_id"),
      indexes: { byCustomer: { on: ["o_w_id", "o_d_id", "o_c_id", "o_id"] } },
    },
  ),
  order_line: rowType(
    {
      ol_w_id: int,
      ol_d_id: int,
      ol_o_id: int,
      ol_number: int,
      ol_i_id: int,
      ol_supply_w_id: int,
      ol_delivery_d: optional(date()),
      ol_quantity: int,
      ol_amount: cents,
      ol_dist_info: text,
    },
    { key: ["ol_w_id", "ol_d_id", "ol_o_id", "ol_number"], ...layout("ol_w_id") },
  ),
  item: rowType(
    { i_id: int, i_im_id: int, i_name: text, i_price: cents, i_data: text },
    { key: "i_id", ...layout() },
  ),
  stock: rowType(
    {
      s_w_id: int,
      s_i_id: int,
      s_quantity: int,
      ...texts(DISTRICT_INFO),
      s_ytd: int,
      s_order_cnt: int,
      s_remote_cnt: int,
      s_data: text,
    },
    { key: ["s_w_id", "s_i_id"], ...layout("s_w_id") },
  ),
});

export const TABLES = tablesWith(() => ({}));
export const PARTITIONED_TABLES = tablesWith((column) => ({
  partitionBy: column === undefined ? [] : [column],
}));

export type TableName = keyof typeof TABLES;
export type TableRow<N extends TableName> = RowOf<(typeof TABLES)[N]>;

export const TABLE_NAMES = Object.keys(TABLES) as TableName[];

export function columnsOf(table: TableName): string[] {
  return TABLES[table].schema.fields.map(({ name }) => name);
}
