/** AP-49, AP-50: a key keeps finding its job through deployments. */
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { MARKER_SLOT } from "@khonsu/core/internal";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { AppError, app, type Migration } from "../src/index.ts";
import {
  cancelJobs,
  findJobs,
  jobSettingsOf,
  pauseJobs,
  resumeJobs,
  retryJobs,
} from "../src/jobs/job-admin.ts";
import { isMoving } from "../src/jobs/job-settings.ts";
import { jobTable, jobTableOf } from "../src/jobs/job-table.ts";
import { describeRoute, routeFor, withPartitionCount } from "../src/route.ts";
import { finished } from "./job-app.ts";
import { embedded, STORES, start, type TestStore, wallClockOf } from "./stores.ts";

interface Version {
  readonly route?: string;
  readonly isAuditFirst?: boolean;
  readonly partitions?: number;
  readonly names?: readonly string[];
  readonly migrate?: "add" | "cancel";
  readonly tickNames?: readonly string[];
  /** With it, the recurring mutation adds a job with the key "today". */
  readonly addingTickRoute?: string;
  readonly isBroken?: boolean;
}

const HOUR_MS = 3_600_000;
const args = z.object({
  shop: z.int().optional(),
  region: z.string().optional(),
  key: z.union([z.string(), z.int()]),
  route: z.string().optional(),
  afterMs: z.int().default(HOUR_MS),
});

async function deploy(
  on: TestStore,
  {
    addingTickRoute,
    isAuditFirst,
    isBroken,
    migrate,
    names = ["release"],
    partitions,
    route,
    tickNames = ["tick"],
  }: Version = {},
) {
  const layout = partitions === undefined ? {} : { partitionBy: ["shop" as const], partitions };
  const holds = rowType({ shop: new Int32(), key: new Utf8() }, { key: ["shop", "key"], ...layout });
  const audits = rowType({ text: new Utf8() }, { key: "text" });
  const tables = isAuditFirst ? { audits, holds } : { holds, audits };
  const migrations: Migration<typeof tables>[] = [];
  if (partitions) migrations.push({ name: `${partitions}`, run: ({ tx }) => tx.alterTable("holds", layout) });
  if (migrate === "add")
    migrations.push({
      name: migrate,
      run: ({ jobs }) => void jobs.add(release, { key: "m" }, { key: "m", afterMs: HOUR_MS }),
    });
  if (migrate === "cancel") migrations.push({ name: migrate, run: ({ jobs }) => jobs.cancel(release, "m") });
  const { action, define, mutation } = app({ tables, migrations });
  const [ran, ticks] = [[] as string[], [] as string[]];
  const common = { access: "internal", args, ...(route && { route }) } as const;
  const release = mutation({
    ...common,
    run({ tx }, { key, shop }) {
      if (isBroken) throw new AppError("BROKEN");
      tx.onCommit(() => void ran.push(`${shop} ${key}`));
    },
  });
  const slow = action({
    args,
    attempts: 1,
    run: () => on.runtime.sleep(5000),
    finish: (_, __, { error }) => ran.push(error?.code ?? "sent"),
  });
  const tick = mutation({
    access: "internal",
    everyMs: 60_000,
    ...(addingTickRoute && { route: addingTickRoute }),
    async run({ job, jobs, tx }) {
      tx.onCommit(() => void ticks.push(job!.id));
      if (addingTickRoute) await jobs.add(release, { key: "today" }, { key: "today", afterMs: HOUR_MS });
    },
  });
  const definition = define({
    ...(Object.fromEntries(names.map((name) => [name, release])) as object),
    slow,
    ...(Object.fromEntries(tickNames.map((name) => [name, tick])) as object),
    hold: mutation({
      ...common,
      run: ({ jobs }, { afterMs, key, route, shop }) =>
        jobs.add(release, { shop, key }, { afterMs, key, route }),
    }),
    send: mutation({ ...common, run: ({ jobs }, { key }) => jobs.add(slow, { key }, { key }) }),
    pay: mutation({ ...common, run: ({ jobs }, { key, route }) => jobs.cancel(release, key, { route }) }),
  });
  on.runtime.schedule(0, () => {});
  const { running } = await start(definition, on);
  const call = (name: "hold" | "pay" | "send") => (given: z.input<typeof args>) =>
    finished(on, running.internal[name](given) as Promise<unknown>);
  return {
    ran,
    ticks,
    hold: call("hold"),
    pay: call("pay"),
    send: call("send"),
    close: () => finished(on, running.close()),
  };
}

/** The routes of the jobs that do not recur. */
async function routesOf(on: TestStore): Promise<string[]> {
  const { jobs } = await finished(on, findJobs(on.store, {}));
  return jobs.flatMap(({ key, route }) => (key === undefined ? [] : describeRoute(route))).sort();
}

const isStillMoving = async (on: TestStore) => isMoving(await finished(on, jobSettingsOf(on.store)));
const partitionOf = (shop: number, count: number) =>
  routeFor(withPartitionCount(`holds(${shop})`, count), undefined);
const change = (on: TestStore, body: (tx: TransactionContext) => unknown) =>
  finished(on, on.store.transact(body));

/** Leaves a store as format 1 has it, but for the columns. */
function asFormat1(on: TestStore, route: string): Promise<unknown> {
  return change(on, async (tx) => {
    const table = jobTable(tx, route);
    for (const { slot } of (await table.page()).rows) await table.update(slot, { origin: null });
    await table.update(MARKER_SLOT, { attempt: 0 });
    tx.delete("khonsu.scheduler.v1");
  });
}

describe.each(STORES)("on %s", (_, open) => {
  const partitioned = (partitions: number): Version => ({ route: "holds({shop})", partitions });

  test.each<[string, Version, Version, string]>([
    ["another table is first", {}, { isAuditFirst: true }, "audits"],
    ["the route changes", {}, { route: "elsewhere" }, "elsewhere"],
    ["the route gets a placeholder", {}, { route: "shop-{shop}" }, "shop-3"],
    ["the route loses its placeholder", { route: "shop-{shop}" }, {}, "holds"],
    ["the function gets a second name", {}, { names: ["release", "free"] }, "holds"],
    ["the table is converted", {}, partitioned(4), describeRoute(partitionOf(3, 4))],
    ["the table gets more partitions", partitioned(4), partitioned(8), describeRoute(partitionOf(3, 8))],
  ])("both versions find a key after %s", async (_, before, after, route) => {
    await using on = await open();
    const old = await deploy(on, before);
    for (const key of ["paid", "paid late", "postponed", 7]) await old.hold({ shop: 3, key });
    const next = await deploy(on, after);
    expect([await routesOf(on), await isStillMoving(on)]).toEqual([Array(4).fill(route), false]);
    await old.hold({ shop: 3, key: "of the old" });
    await next.hold({ shop: 3, key: "of the new" });
    await next.hold({ shop: 3, key: "postponed", afterMs: 2000 });
    const paid = [];
    for (const key of ["paid", "7", "of the old", "paid"]) paid.push(await next.pay({ shop: 3, key }));
    for (const key of ["paid late", "of the new"]) paid.push(await old.pay({ shop: 3, key }));
    expect(paid).toEqual([true, true, true, false, true, true]);
    await old.close();
    await on.runtime.elapse(2500);
    expect([next.ran, await routesOf(on)]).toEqual([["3 postponed"], []]);
  });

  test("the shops of a partition have their own keys, also after it is divided", async () => {
    await using on = await open();
    const shops = [1, 2, 3, 4, 5, 6];
    const old = await deploy(on, partitioned(2));
    for (const shop of [...shops, ...shops]) await old.hold({ shop, key: "today" });
    expect([await old.pay({ shop: 1, key: "today" }), await old.pay({ shop: 1, key: "today" })]).toEqual([
      true,
      false,
    ]);
    const next = await deploy(on, partitioned(4));
    const paid = [];
    for (const shop of shops) paid.push(await next.pay({ shop, key: "today" }));
    expect([paid, await routesOf(on)]).toEqual([shops.map((shop) => shop !== 1), []]);
  });

  test("a migration adds and cancels jobs, also in a deployment that moves them", async () => {
    await using on = await open();
    await deploy(on, { migrate: "add" });
    expect(await routesOf(on)).toEqual(["holds"]);
    await deploy(on, { migrate: "cancel", isAuditFirst: true });
    expect(await routesOf(on)).toEqual([]);
  });
});

test("a route that the option names stays separate and in its place, and takes arguments", async () => {
  await using on = await embedded();
  const old = await deploy(on);
  await old.hold({ key: "named", route: "holds" });
  for (const shop of [1, 2]) await old.hold({ shop, key: "today", route: "shop-{shop}" });
  const next = await deploy(on, { isAuditFirst: true });
  expect(await routesOf(on)).toEqual(["holds", "shop-1", "shop-2"]);
  expect([await next.pay({ key: "named" }), await next.pay({ key: "named", route: "holds" })]).toEqual([
    false,
    true,
  ]);
  await expect(next.pay({ key: "today", route: "shop-{shop}" })).rejects.toMatchObject({
    cause: { message: expect.stringContaining("placeholders") },
  });
  expect(await next.pay({ shop: 2, key: "today", route: "shop-{shop}" })).toBe(true);
  expect(await routesOf(on)).toEqual(["shop-1"]);
});

test("a job of format 1 is found where it is, by each shop of its partition, until it has ended", async () => {
  await using on = await embedded();
  const old = await deploy(on, { route: "holds({shop})", partitions: 2 });
  for (const key of ["paid", "unpaid"]) await old.hold({ shop: 3, key, afterMs: 100_000 });
  await old.close();
  await asFormat1(on, partitionOf(3, 2));
  const next = await deploy(on, { route: "holds({shop})", partitions: 8 });
  const neighbour = Array.from({ length: 40 }, (_, i) => 4 + i).find(
    (shop) => partitionOf(shop, 2) === partitionOf(3, 2),
  )!;
  expect([await next.pay({ shop: neighbour, key: "paid" }), await isStillMoving(on)]).toEqual([true, true]);
  await on.runtime.elapse(200_000);
  expect([next.ran, await isStillMoving(on)]).toEqual([["3 unpaid"], false]);
});

test("a job that a node of format 1 has replaced does not keep the shop of the former one", async () => {
  await using on = await embedded();
  const { hold, pay } = await deploy(on, { route: "holds({shop})", partitions: 1 });
  await hold({ shop: 3, key: "k" });
  await change(on, (tx) => jobTable(tx, partitionOf(3, 1)).update("release:k", { id: "another" }));
  expect(await pay({ shop: 4, key: "k" })).toBe(true);
});

test("a job whose new route needs an argument that it lacks is found where it is", async () => {
  await using on = await embedded();
  await (await deploy(on)).hold({ region: "north", key: "k" });
  const next = await deploy(on, { route: "region-{region}" });
  expect([await routesOf(on), await next.pay({ region: "north", key: "k" })]).toEqual([["holds"], true]);
});

test.each<[string, Version]>([
  ["its location there is not known", { route: "region-{region}" }],
  ["another job would have its key", { route: "all" }],
])(
  "a deployment is refused before it changes anything, if a job cannot move because %s",
  async (why, version) => {
    await using on = await embedded();
    const old = await deploy(on, { route: "shop-{shop}" });
    for (const shop of [1, 2]) await old.hold({ shop, region: "north", key: "today" });
    await expect(deploy(on, { ...version, migrate: "add" })).rejects.toThrow(why);
    expect(await routesOf(on)).toEqual(["shop-1", "shop-2"]);
    for (const shop of [1, 2]) expect(await old.pay({ shop, key: "today" })).toBe(true);
    await deploy(on, version);
  },
);

test("another first table is refused if a job would leave a mutation that names the former one", async () => {
  await using on = await embedded();
  const old = await deploy(on, { route: "holds", migrate: "add" });
  await old.hold({ key: "stays" });
  await expect(deploy(on, { route: "holds", isAuditFirst: true })).rejects.toThrow("would move away from");
  expect(await old.pay({ key: "m" })).toBe(true);
  const next = await deploy(on, { route: "holds", isAuditFirst: true });
  expect(await next.pay({ key: "stays" })).toBe(true);
});

test("an action that is running ends where it is, and keeps its key meanwhile", async () => {
  await using on = await embedded();
  const old = await deploy(on);
  const id = await old.send({ key: "k" });
  await on.runtime.elapse(1000);
  const next = await deploy(on, { route: "elsewhere" });
  expect(await next.send({ key: "k" })).toBe(id);
  await on.runtime.elapse(130_000);
  expect([old.ran, next.ran, await isStillMoving(on)]).toEqual([["sent"], [], false]);
});

test("a recurring mutation moves with its id, and runs once for both versions", async () => {
  await using on = await embedded();
  const old = await deploy(on);
  await on.runtime.elapse(60_000);
  const next = await deploy(on, { isAuditFirst: true });
  await on.runtime.elapse(120_000);
  expect([...old.ticks, ...next.ticks]).toEqual(Array(3).fill(old.ticks[0]));
  expect(await change(on, (tx) => tx.table(jobTableOf("holds")).get("tick*"))).toBeUndefined();
});

describe("a failed job that is retried", () => {
  const shared: Version = { route: "holds({shop})", partitions: 1, isBroken: true };
  const retry = (on: TestStore) =>
    finished(on, retryJobs(on.store, { state: "failed" }, wallClockOf(on) + HOUR_MS));
  const refusal = { changed: 0, refused: [{ why: "a newer job has its key" }] };

  test("is refused if its shop has a newer job in the other slot of the key", async () => {
    await using on = await embedded();
    const { hold, pay } = await deploy(on, shared);
    await hold({ shop: 1, key: "k" });
    await hold({ shop: 2, key: "k", afterMs: 100 });
    await on.runtime.elapse(1000);
    await pay({ shop: 1, key: "k" });
    await hold({ shop: 2, key: "k" });
    expect(await retry(on)).toMatchObject(refusal);
  });

  test("is refused if a newer job has its key under another name of the function", async () => {
    await using on = await embedded();
    const old = await deploy(on, { isBroken: true });
    await old.hold({ key: "k", afterMs: 100 });
    await on.runtime.elapse(1000);
    await (await deploy(on, { names: ["release", "free"] })).hold({ key: "k" });
    expect(await retry(on)).toMatchObject(refusal);
  });

  test("is found by its key, although it could not follow a change of its route", async () => {
    await using on = await embedded();
    const old = await deploy(on, { isBroken: true });
    await old.hold({ key: "k", afterMs: 100 });
    await on.runtime.elapse(1000);
    await old.close();
    await asFormat1(on, "holds");
    const { pay } = await deploy(on, { route: "elsewhere" });
    expect(await retry(on)).toEqual({ changed: 1, refused: [], silent: [] });
    expect(await pay({ key: "k" })).toBe(true);
  });

  test("is not refused for the job of another shop, and its key finds it", async () => {
    await using on = await embedded();
    const { hold, pay } = await deploy(on, shared);
    await hold({ shop: 1, key: "k", afterMs: 100 });
    await on.runtime.elapse(1000);
    await hold({ shop: 2, key: "k" });
    expect(await retry(on)).toEqual({ changed: 1, refused: [], silent: [] });
    expect([await pay({ shop: 1, key: "k" }), await pay({ shop: 2, key: "k" })]).toEqual([true, true]);
  });
});

test("a pause holds for all names of a function, and each of them ends it", async () => {
  await using on = await embedded();
  await (await deploy(on)).close();
  await finished(on, pauseJobs(on.store, "release"));
  const { hold, ran } = await deploy(on, { names: ["release", "free"] });
  await hold({ shop: 1, key: "k", afterMs: 100 });
  await on.runtime.elapse(1000);
  expect(ran).toEqual([]);
  await finished(on, resumeJobs(on.store, "free"));
  await on.runtime.elapse(11_000);
  expect(ran).toEqual(["1 k"]);
});

test("a recurring mutation that is renamed keeps one row and its id in both versions, also after a rollback", async () => {
  await using on = await embedded();
  const old = await deploy(on);
  await on.runtime.elapse(60_000);
  const next = await deploy(on, { tickNames: ["tick", "beat"] });
  await on.runtime.elapse(150_000);
  await old.close();
  await on.runtime.elapse(70_000);
  expect([new Set([...old.ticks, ...next.ticks]).size, next.ticks.length > 0]).toEqual([1, true]);
  await next.close();
  const back = await deploy(on);
  await on.runtime.elapse(60_000);
  expect(back.ticks).toEqual([old.ticks[0]]);
});

test("a deployment is refused if a job would get the key of one that is already in its new route", async () => {
  await using on = await embedded();
  const old = await deploy(on, { route: "shop-{shop}" });
  await old.hold({ shop: 1, key: "today" });
  await old.hold({ shop: 2, key: "today", route: "all" });
  await expect(deploy(on, { route: "all" })).rejects.toThrow("another job would have its key");
  await old.pay({ key: "today", route: "all" });
  await deploy(on, { route: "all" });
  expect(await routesOf(on)).toEqual(["all"]);
});

test("the jobs that a recurring mutation adds move with it", async () => {
  await using on = await embedded();
  await deploy(on, { addingTickRoute: "holds" });
  await on.runtime.elapse(60_000);
  await deploy(on, { addingTickRoute: "elsewhere" });
  expect([await routesOf(on), await isStillMoving(on)]).toEqual([["elsewhere"], false]);
});

test("a recurring mutation of one shop does not replace the job of another in its partition", async () => {
  await using on = await embedded();
  const { hold, pay } = await deploy(on, {
    route: "holds({shop})",
    partitions: 1,
    addingTickRoute: "holds(1)",
  });
  await hold({ shop: 2, key: "today" });
  await on.runtime.elapse(60_000);
  expect([await pay({ shop: 2, key: "today" }), await pay({ shop: 1, key: "today" })]).toEqual([true, true]);
});

test("an operator cancels the jobs of a function under all its names", async () => {
  await using on = await embedded();
  await (await deploy(on)).hold({ key: "former" });
  await (await deploy(on, { names: ["release", "free"] })).hold({ key: "present" });
  expect(await finished(on, cancelJobs(on.store, { name: "free" }))).toEqual({
    changed: 2,
    refused: [],
    silent: [],
  });
});
