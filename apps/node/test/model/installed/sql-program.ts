/**
 * A program that calls `sqlRows`, and sends the results to its parent. It runs in the installed project, on
 * the node whose address is its argument, or else on an embedded store.
 */
import { Khonsu } from "@khonsu/core";
import { sqlRows } from "@khonsu/sql";
import { connectCluster } from "@khonsu/transport-connect";

const address = process.argv[2];
await using store = await (address === undefined ? Khonsu.open() : connectCluster({ addresses: [address] }));

async function explained(text: string, parameters: readonly number[]): Promise<object> {
  const plan = await sqlRows(store, `explain ${text}`, parameters);
  return { route: plan.at(-1)?.explain_value, rows: await sqlRows(store, text, parameters) };
}

await sqlRows(store, "create table sales (id integer primary key, day date, price numeric(9, 2))");
const values = [1, new Date("2026-01-31"), "19.90", 2, new Date("2026-02-01"), "0.15"];
process.send!({
  inserted: await sqlRows(store, "insert into sales values (?, ?, ?), (?, ?, ?)", values),
  byKey: await explained("select id, day, price from sales where id = ?", [1]),
  total: await explained("select max(day) as last, sum(price) as sum from sales where id > ?", [0]),
});
