/** The servers of the suite `orders` do the same work, and each of its groups runs and passes its audits. */
import { expect, test } from "vitest";
import { ifAvailable } from "../compare.ts";
import { Contest } from "../orders/contest.ts";
import { GROUPS } from "../orders/groups.ts";
import { postgresStore } from "../orders/postgres/postgres-store.ts";
import { soak } from "../orders/soak.ts";
import { NodeStore } from "../orders/stores/node-store.ts";
import type { OrderStore } from "../orders/stores/order-store.ts";
import { scaleOf } from "../orders/workload/distributions.ts";
import { Terminal } from "../orders/workload/terminal.ts";
import { silent } from "../progress.ts";
import { memory } from "./memory.ts";

const scale = scaleOf(2, 1000);
const plan = { scale, rounds: 1, seconds: 1, warmSeconds: 0, compileSeconds: 0.1, progress: silent };

test("the same requests have the same effects on a node and on PostgreSQL", async ({ skip }) => {
  await using postgres = await ifAvailable("PostgreSQL", postgresStore, silent);
  if (postgres === undefined) return skip();
  await using node = await NodeStore.create("khonsu", 1);
  await node.start();
  const terminal = new Terminal({ scale, callers: 1, seed: 1 }, 0);
  const requests = Array.from({ length: 500 }, () => terminal.next());
  const effectsOn = async (store: OrderStore) => {
    await store.load(scale);
    return [await store.execute(requests), await store.totals()];
  };
  expect(await effectsOn(postgres)).toEqual(await effectsOn(node));
}, 120_000);

test.each(Object.entries(GROUPS))(
  "the group %s yields figures",
  async (_, group) => {
    await using contest = new Contest(plan);
    const { rows } = await group(contest);
    expect(rows[0]?.subject).toMatch(/^khonsu/);
    for (const row of rows) expect(row.p99_us).toBeGreaterThan(0);
  },
  120_000,
);

test("a long run reports its intervals and a restart", async () => {
  await using contest = new Contest(plan);
  const [interval, restart] = (await soak(contest, 1)).details;
  expect(interval?.rows).toBeGreaterThan(scale.items);
  expect(restart?.["restart s"]).toBeGreaterThan(0);
}, 120_000);

test("the suite memory finds that more data takes more memory", async () => {
  const { details } = await memory({ quick: true, progress: silent });
  const lines = details.filter(({ figure }) => figure === "MiB after the restart");
  expect(lines.map(({ store }) => store)).toEqual(["embedded, on disk", "one node"]);
  for (const line of lines) expect(Math.min(+line.fixed!, +line["for each MiB of data"]!)).toBeGreaterThan(0);
}, 300_000);
