/** AP-40: calendars, the attempts of a recurring mutation, and wrong clocks. */
import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { type AppStore, app, type RunningJob, startApp } from "../src/index.ts";
import { finished } from "./job-app.ts";
import { embedded, wallClockOf } from "./stores.ts";

const HOUR_MS = 3_600_000;

interface Options {
  readonly cron?: string;
  readonly timeZone?: string;
  readonly everyMs?: number;
  readonly attempts?: number;
}

function reports(options: Options, run: (job: RunningJob) => unknown = () => {}, names = ["report"]) {
  const { define, mutation } = app({ tables: {} });
  const report = mutation({ access: "internal", ...options, run: ({ job }) => run(job!) });
  return define(Object.fromEntries(names.map((name) => [name, report])));
}

const manual = (definition: ReturnType<typeof reports>, store: AppStore, time: number) =>
  startApp(definition, store, { jobs: "manual", wallClock: () => time, onEvent() {} });

test.each([
  ["0 9 * * *", "2027-03-27", ["27T08:00", "28T07:00", "29T07:00"]],
  ["0 9 * * *", "2027-10-30", ["30T07:00", "31T08:00", "01T08:00"]],
  // The clocks skip this time on March 28, and show it twice on October 31.
  ["30 2 * * *", "2027-03-27", ["27T01:30", "28T01:00", "29T00:30"]],
  ["30 2 * * *", "2027-10-30", ["30T00:30", "31T00:30", "01T01:30"]],
  ["30 2,14 * * SUN", "2027-10-30", ["31T00:30", "31T13:30"]],
  ["0 * 31 10 *", "2027-10-30", expect.objectContaining({ length: 25 })],
])("%s in Berlin from %s runs once at each of its times", async (cron, day, expected) => {
  await using db = await Khonsu.open();
  const [from, runs] = [Date.parse(day), [] as string[]];
  const note = ({ dueAt }: RunningJob) => runs.push(dueAt.toISOString().slice(8, 16));
  await using running = await manual(reports({ cron, timeZone: "Europe/Berlin" }, note), db, from);
  for (let time = from; time < from + 70 * HOUR_MS; time += HOUR_MS / 2) await running.runJobs(time);
  expect(runs).toEqual(expected);
});

test("a run is repeated up to its attempts for the same due time, and the series continues", async () => {
  await using db = await Khonsu.open();
  const from = Date.parse("2027-01-01");
  const runs: string[] = [];
  const fail = ({ attempt, dueAt }: RunningJob) => {
    runs.push(`${(+dueAt - from) / HOUR_MS} ${attempt}`);
    throw new Error("a mistake");
  };
  await using running = await manual(reports({ everyMs: HOUR_MS, attempts: 3 }, fail), db, from);
  const lasts = [];
  for (const minutes of [60, 61, 62, 63, 120, 121])
    lasts.push(...(await running.runJobs(from + minutes * 60_000)).failed.map(({ isLast }) => isLast));
  expect(runs).toEqual(["1 1", "1 2", "1 3", "2 1", "2 2"]);
  expect(lasts).toEqual([false, false, true, false, false]);
});

test("a deployment that changes the calendar or the name runs it once, at the new time", async () => {
  await using db = await Khonsu.open();
  const from = Date.parse("2027-01-01");
  await (await manual(reports({ cron: "0 9 * * *" }), db, from)).close();
  await using running = await manual(
    reports({ cron: "0 17 * * *" }, undefined, ["report", "summary"]),
    db,
    from,
  );
  expect(await running.runJobs(from + 16 * HOUR_MS)).toEqual({ ran: [], failed: [] });
  expect(await running.runJobs(from + 17 * HOUR_MS)).toMatchObject({
    ran: [{ name: "summary", attempt: 1 }],
    failed: [],
  });
});

test.each<Options>([{ everyMs: 1000 }, { cron: "* * * * * *" }])(
  "%o runs again once a clock is corrected",
  async (options) => {
    await using on = await embedded();
    let [aheadMs, runs] = [2 * HOUR_MS, 0];
    const wallClock = () => wallClockOf(on) + aheadMs;
    await finished(
      on,
      startApp(
        reports(options, () => runs++),
        on.store,
        { runtime: on.runtime, wallClock },
      ),
    );
    await on.runtime.elapse(2500);
    [aheadMs, runs] = [0, 0];
    await on.runtime.elapse(5000);
    expect(runs).toBeGreaterThanOrEqual(3);
    // A clock that is only a little behind repeats no run.
    [aheadMs, runs] = [-30_000, 0];
    await on.runtime.elapse(25_000);
    expect(runs).toBe(0);
  },
);

test("runJobs ends although a job keeps adding itself", async () => {
  await using db = await Khonsu.open();
  const { define, mutation } = app({ tables: {} });
  const at = new Date(Date.now() + HOUR_MS);
  const daily = mutation({
    access: "internal",
    run: ({ jobs }): unknown => jobs.add(daily, undefined, { at }),
  });
  const endless = mutation({ access: "internal", run: ({ jobs }): unknown => jobs.add(endless) });
  await using running = await startApp(define({ daily, endless }), db, { jobs: "manual" });
  await running.internal.daily();
  for (const _ of [1, 2]) expect((await running.runJobs(+at + HOUR_MS)).ran).toHaveLength(1);
  await running.internal.endless();
  expect((await running.runJobs()).ran).toHaveLength(1000);
});

test.each<[Options, RegExp]>([
  [{ cron: "0 25 * * *" }, /cron is invalid/],
  [{ cron: "0 0 30 2 *" }, /matches no date/],
  [{ cron: "2030-01-01T00:00:00" }, /must be an expression/],
  [{ cron: "0 9 * * *", timeZone: "Europe/Atlantis" }, /timeZone must be/],
  [{ cron: "0 9 * * *", everyMs: 1000 }, /either/],
  [{ timeZone: "UTC" }, /needs cron/],
])("%o is refused", (options, message) => {
  expect(() => reports(options)).toThrow(message);
});
