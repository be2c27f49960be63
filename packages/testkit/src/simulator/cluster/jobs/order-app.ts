// An app whose jobs count their own effects in tables, so that the end of a run shows how often each has
// committed. Its actions call a service that only takes note.

import { type ActionContext, AppError, app, type MutationContext } from "@khonsu/app";
import { type Runtime, rowType } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import type { ShopTables } from "../shop-tables.ts";

export const SHOPS = ["north", "south", "east", "west"] as const;
export const TARGETS = ["work", "pay", "payOnce"] as const;
/** How a job behaves. One that is passed on adds a job on another route, which then has its effect. */
export const STYLES = ["plain", "flaky", "alone", "waits", "passedOn"] as const;
export const TICK_MS = 700;

export interface Order {
  readonly key: string;
  readonly shop: string;
  readonly target: (typeof TARGETS)[number];
  readonly style: (typeof STYLES)[number];
  readonly afterMs: number;
}

const COLUMNS = { shop: new Utf8(), key: new Utf8(), count: new Int32() };
export const countType = (counts: ShopTables) =>
  rowType(COLUMNS, { key: ["shop", "key"], ...counts.partitioning });
const args = {
  "~standard": {
    version: 1,
    vendor: "testkit",
    validate: (value: unknown) => ({ value: value as Order }),
    types: undefined as { input: Order; output: Order } | undefined,
  },
} as const;

type Context = MutationContext<Record<string, ReturnType<typeof countType>>, "public">;

/** @param onAttempt stands for the service that the actions call */
export function orderApp(
  counts: ShopTables,
  runtime: Runtime,
  onAttempt: (order: Order, job: ActionContext["job"]) => void,
) {
  const Count = countType(counts);
  const tables = Object.fromEntries(SHOPS.map((shop) => [counts.tableOf(shop), Count]));
  async function count(context: Context, shop: string, key: string): Promise<void> {
    const table = context.tables[counts.tableOf(shop)]!;
    table.upsert({ shop, key, count: ((await table.get([shop, key]))?.count ?? 0) + 1 });
  }
  const { action, define, mutation } = app({ tables });
  const sleep = (ms: number) => new Promise<void>((resolve) => runtime.schedule(ms, resolve));
  const work = mutation({
    access: "internal",
    args,
    attempts: 100,
    async run(context, order): Promise<void> {
      const { key, shop, style } = order;
      if (style === "passedOn") {
        await context.jobs.add(
          work,
          { ...order, style: "plain" },
          { route: counts.routeOf(`${shop}-later`) },
        );
        return;
      }
      await count(context, shop, `ended ${key}`);
      // After more failures, the pause would outlast the run.
      if (style === "flaky" && context.job!.attempt <= 4 && runtime.random() < 0.4) throw new Error("flaky");
      if (style === "alone") context.tx.savepoint("alone");
      if (style === "waits") await sleep(20);
    },
  });
  const paying = (attempts: number) =>
    action({
      args,
      attempts,
      timeoutMs: 500,
      async run({ job }, order) {
        onAttempt(order, job);
        await sleep(runtime.random() * (order.style === "waits" ? 800 : 100));
        if (order.style === "flaky" && runtime.random() < 0.4) throw new Error("flaky");
        if (order.style === "passedOn") throw new AppError("DECLINED");
      },
      async finish(context, { key, shop, style }) {
        await count(context, shop, `ended ${key}`);
        if (style === "alone") context.tx.savepoint("alone");
      },
    });
  const targets = { work, pay: paying(3), payOnce: paying(1) };
  const route = counts.routeOf("{shop}");
  return define({
    ...targets,
    order: mutation({
      access: "public",
      args,
      route,
      async run(context, order) {
        await count(context, order.shop, `ordered ${order.key}`);
        await context.jobs.add(targets[order.target], order, { afterMs: order.afterMs, key: order.key });
      },
    }),
    cancel: mutation({
      access: "public",
      args,
      route,
      async run(context, { key, shop, target }) {
        if (await context.jobs.cancel(targets[target], key)) await count(context, shop, `cancelled ${key}`);
      },
    }),
    tick: mutation({
      access: "internal",
      everyMs: TICK_MS,
      route: "north/counts",
      // The row already has the time of the next run, which thus names this one.
      async run(context) {
        const row = await context.tx.table("north/counts/khonsu.jobs.v1").get("tick*");
        await count(context, "north", `tick ${row!.dueAt}`);
      },
    }),
  });
}
