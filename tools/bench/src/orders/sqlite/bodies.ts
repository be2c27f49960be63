/** The five transactions on SQLite. The statements are prepared once, and select only what is needed. */
import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { AppError } from "@khonsu/app";
import { addressColumns, columnsOf, DISTRICT_INFO, DISTRICTS, type TableName } from "../workload/schema.ts";
import {
  brandOf,
  type Cells,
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

type Body<K extends Kind> = (input: Inputs[K]) => Results[K];

/** Most rows are known to exist, so `get` is typed as if it always found one. */
interface Query<R> {
  get(...parameters: SQLInputValue[]): R;
  all(...parameters: SQLInputValue[]): R[];
}

const IS_DISTRICT = "d_w_id = ? and d_id = ?";
const IS_CUSTOMER = "c_w_id = ? and c_d_id = ? and c_id = ?";
const IS_STOCK = "s_w_id = ? and s_i_id = ?";
const IS_ORDER = "o_w_id = ? and o_d_id = ? and o_id = ?";
const IS_OF_ORDER = "ol_w_id = ? and ol_d_id = ? and ol_o_id = ?";

export function bodiesOn(db: DatabaseSync): { readonly [K in Kind]: Body<K> } {
  return {
    newOrder: newOrder(db),
    payment: payment(db),
    orderStatus: orderStatus(db),
    delivery: delivery(db),
    stockLevel: stockLevel(db),
  };
}

/** Its rows are arrays, which node:sqlite makes faster than objects. */
export function query<R = Cells>(db: DatabaseSync, sql: string): Query<R> {
  const statement = db.prepare(sql);
  statement.setReturnArrays(true);
  return statement as unknown as Query<R>;
}

export function insertInto(db: DatabaseSync, table: TableName): StatementSync {
  return db.prepare(`insert into ${table} values (${columnsOf(table).fill("?").join(", ")})`);
}

function newOrder(db: DatabaseSync): Body<"newOrder"> {
  const warehouse = query<[number]>(db, "select w_tax from warehouse where w_id = ?");
  const district = query<[number, number]>(
    db,
    `select d_tax, d_next_o_id from district where ${IS_DISTRICT}`,
  );
  const buyer = query<[number, string, string]>(
    db,
    `select c_discount, c_last, c_credit from customer where ${IS_CUSTOMER}`,
  );
  const items = query<[number, string, string] | undefined>(
    db,
    "select i_price, i_name, i_data from item where i_id = ?",
  );
  const stocks = DISTRICT_INFO.map((info) =>
    query<[number, string, string]>(db, `select s_quantity, s_data, ${info} from stock where ${IS_STOCK}`),
  );
  const updateDistrict = db.prepare(`update district set d_next_o_id = ? where ${IS_DISTRICT}`);
  const updateStock = db.prepare(`
    update stock set s_quantity = ?, s_ytd = s_ytd + ?, s_order_cnt = s_order_cnt + 1,
      s_remote_cnt = s_remote_cnt + ?
    where ${IS_STOCK}`);
  const insertOrder = insertInto(db, "orders");
  const insertNewOrder = insertInto(db, "new_order");
  const insertLine = insertInto(db, "order_line");
  return ({ w, d, customer, lines }) => {
    const [warehouseTax] = warehouse.get(w);
    const [districtTax, order] = district.get(w, d);
    const [discount, last, credit] = buyer.get(w, d, customer);
    const isLocal = lines.every(({ supplier }) => supplier === w);
    updateDistrict.run(order + 1, w, d);
    insertOrder.run(w, d, order, customer, Date.now(), null, lines.length, Number(isLocal));
    insertNewOrder.run(w, d, order);
    let cents = 0;
    const confirmed = lines.map(({ item: id, supplier, quantity }, index) => {
      const item = items.get(id);
      if (item === undefined) throw new AppError(UNKNOWN_ITEM);
      const [price, name, itemData] = item;
      const [inStock, stockData, info] = stocks[d - 1]!.get(supplier, id);
      const [left, amount] = [stockAfter(inStock, quantity), quantity * price];
      updateStock.run(left, quantity, Number(supplier !== w), supplier, id);
      insertLine.run(w, d, order, index + 1, id, supplier, null, quantity, amount, info);
      cents += amount;
      return [name, left, brandOf(itemData, stockData), price, amount];
    });
    const total = totalOf(cents, discount, warehouseTax + districtTax);
    return { order, last, credit, total, lines: confirmed };
  };
}

function payment(db: DatabaseSync): Body<"payment"> {
  const idOf = customerIds(db);
  const warehouses = query<[string, ...Cells]>(
    db,
    `select w_name, ${addressColumns("w")} from warehouse where w_id = ?`,
  );
  const districts = query<[string, ...Cells]>(
    db,
    `select d_name, ${addressColumns("d")} from district where ${IS_DISTRICT}`,
  );
  const payers = query<[number, number, string | null, ...Cells]>(
    db,
    `select c_balance, c_payment_cnt, case c_credit when 'BC' then c_data end, c_id, c_first, c_middle,
      c_last, ${addressColumns("c")}, c_phone, c_since, c_credit, c_credit_lim, c_discount
    from customer where ${IS_CUSTOMER}`,
  );
  const updateWarehouse = db.prepare("update warehouse set w_ytd = w_ytd + ? where w_id = ?");
  const updateDistrict = db.prepare(`update district set d_ytd = d_ytd + ? where ${IS_DISTRICT}`);
  const updatePayer = db.prepare(`
    update customer set c_balance = ?, c_ytd_payment = c_ytd_payment + ?, c_payment_cnt = ?,
      c_data = ifnull(?, c_data)
    where ${IS_CUSTOMER}`);
  const insertHistory = insertInto(db, "history");
  return (input) => {
    const { w, d, customerW, customerD, amount } = input;
    const id = idOf(customerW, customerD, input.customer);
    const [warehouseName, ...warehouse] = warehouses.get(w);
    const [districtName, ...district] = districts.get(w, d);
    const [oldBalance, payments, oldData, ...customer] = payers.get(customerW, customerD, id);
    const balance = oldBalance - amount;
    const data = oldData === null ? null : withPayment(oldData, id, input);
    updateWarehouse.run(amount, w);
    updateDistrict.run(amount, w, d);
    updatePayer.run(balance, amount, payments + 1, data, customerW, customerD, id);
    const names = historyDataOf(warehouseName, districtName);
    insertHistory.run(customerW, customerD, id, payments + 1, w, d, Date.now(), amount, names);
    return { warehouse, district, customer, balance, data: data?.slice(0, SHOWN_DATA_LENGTH) ?? null };
  };
}

function orderStatus(db: DatabaseSync): Body<"orderStatus"> {
  const idOf = customerIds(db);
  const buyer = query(
    db,
    `select c_id, c_first, c_middle, c_last, c_balance from customer where ${IS_CUSTOMER}`,
  );
  const newest = query<[number, ...Cells]>(
    db,
    `select o_id, o_entry_d, o_carrier_id from orders indexed by byCustomer
    where o_w_id = ? and o_d_id = ? and o_c_id = ? order by o_id desc limit 1`,
  );
  const lines = query(
    db,
    `select ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d from order_line
    where ${IS_OF_ORDER}`,
  );
  return ({ w, d, customer }) => {
    const id = idOf(w, d, customer);
    const order = newest.get(w, d, id);
    return { customer: buyer.get(w, d, id), order, lines: lines.all(w, d, order[0]) };
  };
}

function delivery(db: DatabaseSync): Body<"delivery"> {
  const oldest = query<[number | null]>(
    db,
    "select min(no_o_id) from new_order where no_w_id = ? and no_d_id = ?",
  );
  const buyer = query<[number]>(db, `select o_c_id from orders where ${IS_ORDER}`);
  const amounts = query<[number]>(db, `select sum(ol_amount) from order_line where ${IS_OF_ORDER}`);
  const deleteNewOrder = db.prepare(
    "delete from new_order where no_w_id = ? and no_d_id = ? and no_o_id = ?",
  );
  const updateOrder = db.prepare(`update orders set o_carrier_id = ? where ${IS_ORDER}`);
  const updateLines = db.prepare(`update order_line set ol_delivery_d = ? where ${IS_OF_ORDER}`);
  const updateBuyer = db.prepare(`
    update customer set c_balance = c_balance + ?, c_delivery_cnt = c_delivery_cnt + 1 where ${IS_CUSTOMER}`);
  return ({ w, carrier }) =>
    DISTRICTS.map((d) => {
      const [order] = oldest.get(w, d);
      if (order === null) return null;
      const [customer] = buyer.get(w, d, order);
      const [amount] = amounts.get(w, d, order);
      deleteNewOrder.run(w, d, order);
      updateOrder.run(carrier, w, d, order);
      updateLines.run(Date.now(), w, d, order);
      updateBuyer.run(amount, w, d, customer);
      return order;
    });
}

function stockLevel(db: DatabaseSync): Body<"stockLevel"> {
  const district = query<[number]>(db, `select d_next_o_id from district where ${IS_DISTRICT}`);
  // A cross join fixes the order of the loops. The planner has no statistics, and might scan the stock.
  const scarce = query<[number]>(
    db,
    `select count(distinct ol_i_id) from order_line cross join stock on s_w_id = ol_w_id and s_i_id = ol_i_id
    where ol_w_id = ? and ol_d_id = ? and ol_o_id between ? and ? and s_quantity < ?`,
  );
  return ({ w, d, threshold }) => {
    const [next] = district.get(w, d);
    return scarce.get(w, d, next - RECENT_ORDERS, next - 1, threshold)[0];
  };
}

function customerIds(db: DatabaseSync): (w: number, d: number, customer: CustomerChoice) => number {
  const namesakes = query<[number]>(
    db,
    `select c_id from customer indexed by byName
    where c_w_id = ? and c_d_id = ? and c_last = ? order by c_first`,
  );
  return (w, d, customer) =>
    typeof customer === "number" ? customer : middleOf(namesakes.all(w, d, customer))[0];
}
