// The app of the simulated nodes. Its functions read lists and append to them, so the history of their calls
// can be checked like that of transactions.

import { AppError, app, type FunctionContext } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import type { MicroOp } from "../../../history/index.ts";
import type { ShopTables } from "../shop-tables.ts";

export const SHOPS = ["north", "south"] as const;
/** Each version of the app names one of these. */
export const routesOf = (lists: ShopTables) => [lists.routeOf("{shop}"), lists.routeOf("north"), "elsewhere"];

/** How a call behaves besides its steps. All but the first two have a row of their own for the outcome. */
export const STYLES = ["plain", "refuses", "alone", "waits", "long"] as const;

export interface Arguments {
  readonly shop: string;
  /** A key is a shop, a slash and the name of a list. */
  readonly steps: readonly MicroOp[];
  readonly style: (typeof STYLES)[number];
}

export interface Result {
  readonly ops: readonly MicroOp[];
  readonly padding: string;
}

const COLUMNS = { shop: new Utf8(), key: new Utf8(), elements: new Utf8() };
const args = {
  "~standard": {
    version: 1,
    vendor: "testkit",
    validate: (value: unknown) => ({ value: value as Arguments }),
  },
} as const;

export function listApp(lists: ShopTables, route: string, sleep: (milliseconds: number) => Promise<void>) {
  const List = rowType(COLUMNS, { key: ["shop", "key"], ...lists.partitioning });
  const tables = Object.fromEntries(SHOPS.map((shop) => [lists.tableOf(shop), List]));
  async function run(context: FunctionContext<typeof tables, "public">, given: unknown): Promise<Result> {
    const { steps, style } = given as Arguments;
    const ops: MicroOp[] = [];
    for (const step of steps) {
      const key = String(step[1]);
      const shop = key.split("/")[0]!;
      const table = context.tables[lists.tableOf(shop)]!;
      const list: number[] = JSON.parse((await table.get([shop, key]))?.elements ?? "[]");
      if (step[0] === "append") table.upsert({ shop, key, elements: JSON.stringify([...list, step[2]]) });
      ops.push(step[0] === "r" ? ["r", key, list] : step);
    }
    if (style === "refuses") throw new AppError("REFUSED");
    if (style === "alone") context.tx.savepoint("alone");
    if (style === "waits") await sleep(5);
    return { ops, padding: style === "long" ? "x".repeat(1000) : "" };
  }
  const { query, mutation, define } = app({ tables });
  const options = { access: "public", args, route, run } as const;
  return define({ read: query(options), change: mutation(options) });
}
