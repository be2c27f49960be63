/** AP-37 to AP-40 and AP-43: scheduled and recurring mutations. */
import { Khonsu } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { AppError, app, startApp } from "../src/index.ts";
import { JobSlots } from "../src/jobs/job-slots.ts";
import { jobTable, recurringSlot } from "../src/jobs/job-table.ts";
import { Account } from "./bank.ts";
import { balances, type Context, finished, jobApp, startJobs, storedJobs } from "./job-app.ts";
import { embedded, STORES, start, wallClockOf } from "./stores.ts";

const DAY_MS = 24 * 3_600_000;
const never = () => new Promise(() => {});
const times = (count: number, run: (i: number) => unknown) =>
  Promise.all(Array.from({ length: count }, (_, i) => run(i)));

describe.each(STORES)("on %s", (_, open) => {
  test("a job runs once, when it is due, and leaves no row", async () => {
    await using on = await open();
    const { credit, perform } = await startJobs(on);
    await perform(async ({ jobs }) => {
      await jobs.add(credit, "soon");
      await jobs.add(credit, "later", { afterMs: 2000 });
      await jobs.add(credit, "last", { at: new Date(wallClockOf(on) + 4000) });
    });
    await on.runtime.elapse(1000);
    expect(await balances(on)).toEqual({ soon: 1 });
    await on.runtime.elapse(2000);
    expect(await balances(on)).toEqual({ soon: 1, later: 1 });
    await on.runtime.elapse(2000);
    expect(await balances(on)).toEqual({ soon: 1, later: 1, last: 1 });
    expect(await storedJobs(on)).toEqual([]);
  });

  test("adding and cancelling roll back with their call, and a key replaces a job", async () => {
    await using on = await open();
    const { credit, other, perform } = await startJobs(on);
    const refusing = (body: (context: Context) => unknown) =>
      expect(
        perform(async (context) => {
          await body(context);
          throw new AppError("NO");
        }),
      ).rejects.toMatchObject({ code: "NO" });
    const later = (key: string) => ({ afterMs: 2000, key });
    await refusing(({ jobs }) => jobs.add(credit, "refused"));
    const id = await perform(async ({ jobs }) => {
      for (const name of ["replaced", "kept"]) await jobs.add(credit, name, later("a"));
      await jobs.add(other, "same key", later("a"));
      await jobs.add(credit, "cancelled", later("b"));
      return jobs.add(credit, "by id", { afterMs: 2000 });
    });
    await refusing(({ jobs }) => jobs.cancel(credit, "a"));
    const cancel = (key: string) => perform(({ jobs }) => jobs.cancel(credit, key));
    expect([await cancel("b"), await cancel("b"), await cancel(`${id}`)]).toEqual([true, false, true]);
    await on.runtime.elapse(3000);
    expect(await balances(on)).toEqual({ kept: 1, "same key": 100 });
    expect(await cancel("a")).toBe(false);
  });

  test("three apps run each job once, and a job is either cancelled or run", async () => {
    await using on = await open();
    const first = await startJobs(on);
    const at = new Date(wallClockOf(on) + 2000);
    await first.perform(({ jobs }) => times(60, (i) => jobs.add(first.credit, `${i}`, { at, key: `${i}` })));
    const [second] = [await startJobs(on), await startJobs(on)];
    await on.runtime.elapse(+at - wallClockOf(on) - 5);
    const cancelled = await finished(
      on,
      times(60, async (i) => {
        await on.runtime.sleep(i % 2 === 0 ? i / 6 : 10 * i);
        return second.call(({ jobs }) => jobs.cancel(second.credit, `${i}`));
      }),
    );
    await on.runtime.elapse(3000);
    const found = await balances(on);
    expect(cancelled.map((_, i) => found[i] ?? 0)).toEqual(cancelled.map((each) => (each ? 0 : 1)));
    expect(new Set(cancelled).size).toBe(2);
  });

  test("a job runs on the route that it names, and so do the jobs that it adds", async () => {
    await using on = await open();
    const old = await startJobs(on, { route: "shop-{shop}/accounts" });
    const later = { afterMs: 3000, key: "k" };
    await old.perform(({ jobs }) => jobs.add(old.credit, "north", later), "north");
    await old.perform(({ jobs }) => jobs.add(old.credit, "named", { ...later, route: "elsewhere" }), "north");
    expect(await old.perform(({ jobs }) => jobs.cancel(old.credit, "k"), "south")).toBe(false);
    expect(await storedJobs(on, "shop-north/accounts")).toMatchObject([{ args: '"north"' }]);
    await finished(on, old.running.close());
    const next = await startJobs(on, {
      credit: ({ jobs }, name): unknown => jobs.add(next.other, name, later),
    });
    await on.runtime.elapse(3500);
    expect(await storedJobs(on, "elsewhere")).toMatchObject([{ function: "other", args: '"named"' }]);
    await on.runtime.elapse(3500);
    expect(await balances(on)).toEqual({ north: 101, named: 101 });
  });
});

test("calls that add jobs share their batch", async () => {
  await using on = await embedded();
  const { call, credit, perform } = await startJobs(on);
  const addOne = ({ jobs }: Context) => jobs.add(credit, "ann", { afterMs: DAY_MS });
  await perform(addOne);
  const commits = () => (on.store as Khonsu).stats().commits;
  const before = commits();
  await finished(
    on,
    times(50, () => call(addOne)),
  );
  expect([commits() - before, (await storedJobs(on)).length]).toEqual([1, 51]);
});

test("an app finds the jobs of another one that has ended", async () => {
  await using on = await embedded();
  await startJobs(on);
  const brief = await startJobs(on);
  await brief.perform(({ jobs }) => jobs.add(brief.credit, "ann", { afterMs: 100 }));
  await finished(on, brief.running.close());
  await on.runtime.elapse(11_000);
  expect(await balances(on)).toEqual({ ann: 1 });
});

test("a failing job is rolled back and repeated; then it is kept for a week, without its key", async () => {
  await using on = await embedded();
  const runs: Record<string, number[]> = { flaky: [], broken: [], refuses: [], hangs: [] };
  const { credit, failedJobs, perform } = await startJobs(on, {
    credit(_, name) {
      const count = runs[name]!.push(on.runtime.now());
      if (name === "refuses") throw new AppError("NO", "never \ud800");
      if (name === "hangs") return never();
      if (name === "broken" || count < 3) throw new Error("a mistake");
    },
  });
  await perform(({ jobs }) => Promise.all(Object.keys(runs).map((key) => jobs.add(credit, key, { key }))));
  await on.runtime.elapse(60_000);
  expect(await balances(on)).toEqual({ flaky: 1 });
  const [first, second, third] = runs.broken as [number, number, number];
  expect([second - first >= 500, third - second >= 1000, runs.broken!.length]).toEqual([true, true, 3]);
  const failed = (await storedJobs(on)).map(({ args, attempt, error, state }) => [
    args,
    attempt,
    state,
    error,
  ]);
  expect(failed.sort()).toEqual([
    ['"broken"', 3, "failed", "a mistake"],
    ['"hangs"', 3, "failed", "credit did not finish within 10000 ms"],
    ['"refuses"', 1, "failed", "NO: never \ufffd"],
  ]);
  expect(failedJobs()).toEqual(["credit", "credit", "credit"]);
  expect(await perform(({ jobs }) => jobs.cancel(credit, "broken"))).toBe(false);
});

test("a job whose commit is refused counts its attempts, and fails no other in its batch", async () => {
  await using on = await embedded();
  const { credit, other, perform } = await startJobs(on, {
    other: async ({ tx }) => tx.write("accounts", (await tx.read("accounts"))!, { ifAbsent: true }),
  });
  await perform(({ jobs }) => Promise.all([jobs.add(other, "bad"), jobs.add(credit, "good")]));
  await on.runtime.elapse(10_000);
  expect(await balances(on)).toEqual({ good: 1 });
  expect(await storedJobs(on)).toMatchObject([{ function: "other", state: "failed", attempt: 3 }]);
});

test("a backlog of jobs that hang delays no job of another function", async () => {
  await using on = await embedded();
  const { credit, other, perform } = await startJobs(on, { credit: never });
  await perform(({ jobs }) => times(300, (i) => jobs.add(credit, `${i}`)));
  await perform(({ jobs }) => jobs.add(other, "ann", { afterMs: 500 }));
  await on.runtime.elapse(600);
  expect(await balances(on)).toEqual({ ann: 100 });
});

test("the backlog of one route lets the other routes take turns", async () => {
  await using on = await embedded();
  const order: string[] = [];
  const { credit, perform } = await startJobs(on, { credit: (_, name) => order.push(name) });
  const at = new Date(wallClockOf(on) + 100);
  await perform(async ({ jobs }) => {
    await times(1000, () => jobs.add(credit, "large", { at, route: "large" }));
    await jobs.add(credit, "small", { at: new Date(+at), route: "small" });
  });
  await on.runtime.elapse(1000);
  expect(await balances(on)).toEqual({ large: 1000, small: 1 });
  expect(order.indexOf("small")).toBeLessThan(150);
});

test("a backlog of slow jobs delays a call by about one batch, and saturating calls do not stop it", async () => {
  await using base = await embedded();
  // The clock that batches read also advances while a body works.
  let workMs = 0;
  const runtime = Object.create(base.runtime, {
    now: { value: () => base.runtime.now() + workMs },
    random: { value: () => base.runtime.random() },
  });
  const on = { ...base, runtime };
  let jobCount = 0;
  const work = (): void => {
    workMs += 10;
  };
  const { call, credit, perform } = await startJobs(on, { credit: () => [jobCount++, work()] });
  await perform(({ jobs }) => times(2000, () => jobs.add(credit, "ann")));
  for (let i = 0; i < 20; i++) {
    const before = workMs;
    await perform(() => {});
    expect(workMs - before).toBeLessThanOrEqual(60);
  }
  const before = jobCount;
  await finished(
    on,
    times(200, () => call(work)),
  );
  expect(jobCount - before).toBeGreaterThan(30);
  expect(jobCount - before).toBeLessThan(100);
});

test("one function takes three quarters of the slots, and each further one that much of the rest", () => {
  const slots = new JobSlots(64);
  const taken = ["a", "b", "c", "d", "e"].map((name) => {
    const room = slots.roomFor(name);
    for (let i = 0; i < room; i++) slots.take(name);
    return room + slots.roomFor(name);
  });
  expect(taken).toEqual([48, 12, 3, 1, 0]);
});

test("a recurring mutation runs at the multiples of its period, once for all apps", async () => {
  await using on = await embedded();
  const runs: number[] = [];
  const tick = () => {
    if (runs.push(wallClockOf(on) % 60_000) === 1) throw new Error("a mistake");
  };
  const first = await startJobs(on, { everyMs: 5000, tick });
  await on.runtime.elapse(11_000);
  expect(runs).toEqual([25_000, 30_000]);
  const second = await startJobs(on, { everyMs: 5000 });
  await on.runtime.elapse(10_000);
  expect(await balances(on)).toEqual({ ticks: 3 });
  await finished(on, Promise.all([first.running.close(), second.running.close()]));
  await on.runtime.elapse(60_000);
  await startJobs(on, { everyMs: 5000 });
  await on.runtime.elapse(1000);
  expect(await balances(on)).toEqual({ ticks: 4 });
  expect(await storedJobs(on)).toMatchObject([{ state: "recurring", attempt: 0, error: null }]);
});

test("a recurring mutation follows a shorter period at once, and runs only on its new route", async () => {
  await using on = await embedded();
  await finished(on, (await startJobs(on, { everyMs: DAY_MS })).running.close());
  const shorter = await startJobs(on, { everyMs: 1000 });
  await on.runtime.elapse(2500);
  await finished(on, shorter.running.close());
  await startJobs(on, { everyMs: 1000, route: "elsewhere" });
  await on.runtime.elapse(3000);
  expect(await balances(on)).toEqual({ ticks: 5 });
});

test("a recurring mutation continues after a restore has removed its row", async () => {
  await using on = await embedded();
  await startJobs(on, { everyMs: 1000 });
  await on.runtime.elapse(100);
  await finished(
    on,
    on.store.transact((tx) => jobTable(tx, "accounts").delete(recurringSlot("tick"))),
  );
  await on.runtime.elapse(3500);
  expect(await balances(on)).toEqual({ ticks: 2 });
  expect(await storedJobs(on)).toMatchObject([{ state: "recurring" }]);
});

test("a job waits for a version that has its function, and counts no attempt", async () => {
  await using on = await embedded();
  const first = await startJobs(on);
  await first.perform(({ jobs }) => jobs.add(first.credit, "ann", { afterMs: 100 }));
  await finished(on, first.running.close());
  const { define, mutation } = app({ tables: { accounts: Account } });
  // A function that users may call is no longer a target.
  const without = define({
    credit: mutation({ run() {} }),
    tidy: mutation({ access: "internal", run() {} }),
  });
  const { running } = await start(without, on);
  await on.runtime.elapse(600_000);
  expect(await storedJobs(on)).toMatchObject([{ state: "pending", attempt: 0 }]);
  await finished(on, running.close());
  await startJobs(on);
  await on.runtime.elapse(61_000);
  expect(await balances(on)).toEqual({ ann: 1 });
});

describe("in the manual mode", () => {
  async function manual(made = jobApp(), db?: Khonsu) {
    const store = db ?? (await Khonsu.open());
    const running = await startApp(made.definition, store, { jobs: "manual", onEvent() {} });
    const perform = (body: (context: Context) => unknown) =>
      running.anonymous.perform({ body: made.performed.push(body) - 1 });
    const rows = (key: string) => store.transact((tx) => tx.table(key).page().rows);
    return { ...made, store, running, perform, rows };
  }

  test("runJobs runs what is due by a time, and the jobs that those add", async () => {
    const made = jobApp({
      everyMs: DAY_MS,
      credit: ({ jobs }, name): unknown =>
        Promise.all([
          jobs.add(made.other, name, { route: "next" }),
          jobs.add(made.credit, name, { afterMs: 1 }),
        ]),
    });
    const { credit, perform, rows, running } = await manual(made);
    await perform(({ jobs }) => jobs.add(credit, "ann", { afterMs: 60_000 }));
    await running.runJobs(0);
    expect(await rows("accounts")).toEqual([]);
    await running.runJobs(new Date(Date.now() + 3 * DAY_MS));
    expect(await rows("accounts")).toEqual([
      { owner: "ann", balance: 101 },
      { owner: "ticks", balance: 1 },
    ]);
    await expect(running.runJobs(Number.NaN)).rejects.toMatchObject({ code: "KHONSU_INVALID_OPTION" });
    await running.close();
    await expect(running.runJobs(Date.now() + 9 * DAY_MS)).rejects.toMatchObject({
      code: "KHONSU_UNAVAILABLE",
    });
  });

  test("a job without a function fails after a week, and is removed after another", async () => {
    const { credit, perform, rows, store } = await manual();
    await perform(({ jobs }) => jobs.add(credit, "ann"));
    const running = await startApp(app({ tables: {} }).define({}), store, { jobs: "manual", onEvent() {} });
    const states = [];
    for (const days of [0, 6, 8, 14, 16]) {
      await running.runJobs(Date.now() + days * DAY_MS);
      const all = await rows("accounts/khonsu.jobs.v1");
      states.push(all.find((row) => row.function === "credit")?.state);
    }
    expect(states).toEqual(["pending", "pending", "failed", "failed", undefined]);
  });

  test("a mistake in add or cancel fails the call, and adds nothing", async () => {
    const { credit, perform, ...made } = await manual();
    const foreign = jobApp().credit;
    const mistakes: [RegExp, (context: Context) => unknown][] = [
      [/access "internal"/, ({ jobs }) => jobs.add(foreign, "ann")],
      [/access "internal"/, ({ jobs }) => jobs.add(made.definition.functions.perform, { body: 0 })],
      [/access "internal"/, ({ jobs }) => jobs.cancel("credit" as never, "a")],
      // @ts-expect-error the argument is a string
      [/expected string/, ({ jobs }) => jobs.add(credit, 7)],
      [/exceed/, ({ jobs }) => jobs.add(credit, "x".repeat(2 ** 20))],
      [/no option "afterMS"/, ({ jobs }) => jobs.add(credit, "ann", { afterMS: 1 } as never)],
      [/either/, ({ jobs }) => jobs.add(credit, "ann", { afterMs: 1, at: new Date() })],
      [/must be a Date/, ({ jobs }) => jobs.add(credit, "ann", { at: 5 as never })],
      [/valid date/, ({ jobs }) => jobs.add(credit, "ann", { afterMs: Number.POSITIVE_INFINITY })],
      [/key must/, ({ jobs }) => jobs.add(credit, "ann", { key: "\ud800" })],
      [/key must/, ({ jobs }) => jobs.cancel(credit, undefined as never)],
      [/limited/, ({ jobs }) => jobs.add(credit, "ann", { route: "r".repeat(600) })],
    ];
    for (const [message, body] of mistakes)
      await expect(perform(body)).rejects.toMatchObject({
        cause: { message: expect.stringMatching(message) },
      });
    expect(await made.store.transact((tx) => tx.has("accounts/khonsu.jobs.v1"))).toBe(false);
  });
});

test("mistakes in the definition of a job are reported when it is made", async () => {
  const { action, define, mutation } = app({ tables: {} });
  const [access, run] = ["internal", () => {}] as const;
  expect(() => mutation({ everyMs: 1000, run })).toThrow(/need access "internal"/);
  expect(() => mutation({ access, everyMs: 0.5, run })).toThrow(/everyMs must be a whole number/);
  expect(() => mutation({ access, everyMs: 1, args: z.int(), run })).toThrow(/neither args/);
  expect(() => mutation({ access, everyMs: 1, route: "{shop}", run })).toThrow(/placeholder/);
  expect(() => action({ attempts: 0, run })).toThrow(/attempts must be/);
  expect(() => action({ access, run } as never)).toThrow(/no option "access"/);
  expect(() => action({ finish: 1, run } as never)).toThrow(/finish must be/);
  await using db = await Khonsu.open();
  await expect(startApp(define({}), db, { jobs: "off" as never })).rejects.toThrow(/automatic or manual/);
  await using running = await startApp(define({ send: action({ run }) }), db);
  await expect(running.runJobs()).rejects.toThrow(/"manual"/);
  // @ts-expect-error an action is no method
  await expect(running.internal.send()).rejects.toMatchObject({ code: "KHONSU_PERMISSION_DENIED" });
});
