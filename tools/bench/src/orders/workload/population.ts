/** The rows that a store has at the start (clause 4.3.3). Equal scales give equal rows. */
import { Prng } from "@khonsu/testkit/simulator";
import { upTo } from "../../workloads/workload.ts";
import { BOUNDS, lastName, type Scale, SKEWS, skewed } from "./distributions.ts";
import {
  type AddressColumn,
  DISTRICT_INFO,
  DISTRICTS,
  recordOf,
  type TableName,
  type TableRow,
} from "./schema.ts";

const LOADED_AT = new Date("2026-01-01T00:00:00Z");
const FIRST_PAYMENT = 1000;
const DELIVERED_SHARE = 0.7;
const PIECE_ROWS = 10_000;
const ALPHABET = [..."abcdefghijklmnopqrstuvwxyz0123456789"];

/** The random values of one table. Texts are parts of one long text, which is faster than drawing each. */
class Values extends Prng {
  readonly #letters = Array.from({ length: 50_000 }, () => this.pick(ALPHABET)).join("");

  text(min: number, max = min): string {
    const start = this.integer(0, this.#letters.length - max);
    return this.#letters.slice(start, start + this.integer(min, max));
  }

  digits(length: number): string {
    return Array.from({ length }, () => this.integer(0, 9)).join("");
  }

  description(): string {
    return this.chance(0.1) ? `${this.text(9, 21)}ORIGINAL${this.text(9, 21)}` : this.text(26, 50);
  }

  address<P extends string>(prefix: P): Record<AddressColumn<P>, string> {
    return {
      [`${prefix}_street_1`]: this.text(10, 20),
      [`${prefix}_street_2`]: this.text(10, 20),
      [`${prefix}_city`]: this.text(10, 20),
      [`${prefix}_state`]: this.text(2),
      [`${prefix}_zip`]: `${this.digits(4)}11111`,
    } as Record<AddressColumn<P>, string>;
  }
}

function districtsOf({ warehouses }: Scale): [warehouse: number, district: number][] {
  return upTo(warehouses).flatMap((w) => DISTRICTS.map((d): [number, number] => [w, d]));
}

const ROWS: { [N in TableName]: (scale: Scale, values: Values) => Iterable<TableRow<N>> } = {
  *warehouse({ warehouses, customers }, values) {
    for (const w_id of upTo(warehouses))
      yield {
        w_id,
        w_name: values.text(6, 10),
        ...values.address("w"),
        w_tax: values.integer(0, 2000),
        w_ytd: DISTRICTS.length * customers * FIRST_PAYMENT,
      };
  },
  *district(scale, values) {
    for (const [d_w_id, d_id] of districtsOf(scale))
      yield {
        d_w_id,
        d_id,
        d_name: values.text(6, 10),
        ...values.address("d"),
        d_tax: values.integer(0, 2000),
        d_ytd: scale.customers * FIRST_PAYMENT,
        d_next_o_id: scale.customers + 1,
      };
  },
  *customer(scale, values) {
    for (const [c_w_id, c_d_id] of districtsOf(scale))
      for (const c_id of upTo(scale.customers))
        yield {
          c_w_id,
          c_d_id,
          c_id,
          c_first: values.text(8, 16),
          c_middle: "OE",
          // Every name occurs, so a search by name always finds a customer.
          c_last: lastName(c_id <= scale.names ? c_id : skewed(values, SKEWS.loadedName, scale.names)),
          ...values.address("c"),
          c_phone: values.digits(16),
          c_since: LOADED_AT,
          c_credit: values.chance(0.1) ? "BC" : "GC",
          c_credit_lim: 5_000_000,
          c_discount: values.integer(0, 5000),
          c_balance: -FIRST_PAYMENT,
          c_ytd_payment: FIRST_PAYMENT,
          c_payment_cnt: 1,
          c_delivery_cnt: 0,
          c_data: values.text(300, 500),
        };
  },
  *history(scale, values) {
    for (const [w, d] of districtsOf(scale))
      for (const h_c_id of upTo(scale.customers))
        yield {
          h_c_w_id: w,
          h_c_d_id: d,
          h_c_id,
          h_number: 1,
          h_w_id: w,
          h_d_id: d,
          h_date: LOADED_AT,
          h_amount: FIRST_PAYMENT,
          h_data: values.text(12, 24),
        };
  },
  *orders(scale, values) {
    for (const [o_w_id, o_d_id] of districtsOf(scale))
      for (const [index, o_c_id] of values.shuffled(upTo(scale.customers)).entries())
        yield {
          o_w_id,
          o_d_id,
          o_id: index + 1,
          o_c_id,
          o_entry_d: LOADED_AT,
          o_carrier_id: index < scale.customers * DELIVERED_SHARE ? values.integer(...BOUNDS.carrier) : null,
          o_ol_cnt: values.integer(...BOUNDS.lines),
          o_all_local: 1,
        };
  },
  *new_order(scale) {
    for (const { o_w_id, o_d_id, o_id, o_carrier_id } of rowsOf("orders", scale))
      if (o_carrier_id === null) yield { no_w_id: o_w_id, no_d_id: o_d_id, no_o_id: o_id };
  },
  *order_line(scale, values) {
    for (const { o_w_id, o_d_id, o_id, o_carrier_id, o_ol_cnt } of rowsOf("orders", scale))
      for (const ol_number of upTo(o_ol_cnt))
        yield {
          ol_w_id: o_w_id,
          ol_d_id: o_d_id,
          ol_o_id: o_id,
          ol_number,
          ol_i_id: values.integer(1, scale.items),
          ol_supply_w_id: o_w_id,
          ol_delivery_d: o_carrier_id === null ? null : LOADED_AT,
          ol_quantity: 5,
          ol_amount: o_carrier_id === null ? values.integer(1, 999_999) : 0,
          ol_dist_info: values.text(24),
        };
  },
  *item({ items }, values) {
    for (const i_id of upTo(items))
      yield {
        i_id,
        i_im_id: values.integer(1, 10_000),
        i_name: values.text(14, 24),
        i_price: values.integer(100, 10_000),
        i_data: values.description(),
      };
  },
  *stock({ warehouses, items }, values) {
    for (const s_w_id of upTo(warehouses))
      for (const s_i_id of upTo(items))
        yield {
          s_w_id,
          s_i_id,
          s_quantity: values.integer(10, 100),
          ...recordOf(DISTRICT_INFO, () => values.text(24)),
          s_ytd: 0,
          s_order_cnt: 0,
          s_remote_cnt: 0,
          s_data: values.description(),
        };
  },
};

function rowsOf<N extends TableName>(table: N, scale: Scale): Iterable<TableRow<N>> {
  return ROWS[table](scale, new Values(`orders/${table}`));
}

export type AnyRow = Readonly<Record<string, string | number | Date | null>>;

/** The rows of a table in pieces, so that a load need not hold all of them as objects. */
export function* piecesOf(table: TableName, scale: Scale): Generator<AnyRow[]> {
  let piece: AnyRow[] = [];
  for (const row of rowsOf(table, scale)) {
    if (piece.push(row) < PIECE_ROWS) continue;
    yield piece;
    piece = [];
  }
  if (piece.length > 0) yield piece;
}
