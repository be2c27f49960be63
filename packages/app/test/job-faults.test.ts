/** AP-51 to AP-54: jobs through restores, crashes and stuck code, and what an operator does with them. */
import type { Khonsu } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { AppError, type AppStore } from "../src/index.ts";
import { cancelJobs, pauseJobs, resumeJobs, retryJobs } from "../src/jobs/job-admin.ts";
import { ChildIds } from "../src/jobs/job-id.ts";
import { readState } from "../src/jobs/job-settings.ts";
import { jobTable } from "../src/jobs/job-table.ts";
import { add } from "./bank.ts";
import { balances, type Context, finished, type JobBodies, startJobs, storedJobs } from "./job-app.ts";
import { embedded, STORES, type TestStore, wallClockOf } from "./stores.ts";

const never = () => new Promise<never>(() => {});
const times = (count: number, run: (i: number) => unknown) =>
  Promise.all(Array.from({ length: count }, (_, i) => run(i)));

/** Starts the app again whenever a body calls `crash`. Nothing of a process that has ended commits. */
async function supervised(on: TestStore, bodiesOf: (crash: () => Promise<never>) => JobBodies) {
  const state = { crashes: 0 };
  const begin = () => {
    let isDead = false;
    const store: AppStore = {
      live: (body) => on.store.live(body),
      transact: (body, options) =>
        isDead
          ? never()
          : on.store
              .transact(async (tx) => {
                const result = await body(tx);
                if (isDead) throw new Error("The process has ended");
                return result;
              }, options)
              .finally(() => isDead && never()),
    };
    const crash = async (): Promise<never> => {
      if (!isDead) state.crashes++;
      isDead = true;
      return never();
    };
    return startJobs({ ...on, store }, bodiesOf(crash));
  };
  const first = await begin();
  const elapse = async (seconds: number): Promise<void> => {
    for (let [second, starts] = [0, state.crashes]; second < seconds; second++) {
      await on.runtime.elapse(1000);
      for (; starts < state.crashes; starts++) await begin();
    }
  };
  return { ...first, state, elapse };
}

describe.each(STORES)("on %s", (_, open) => {
  test("the calls of jobs take effect in their order, also if the body does not await them", async () => {
    await using on = await open();
    const made = await startJobs(on, { other: ({ jobs }): unknown => void jobs.add(made.credit, "child") });
    const { credit, other, perform } = made;
    for (const round of ["first", "second"]) {
      await perform(({ jobs }) => {
        void jobs.add(credit, "cancelled", { key: 1 });
        void jobs.cancel(credit, 1);
        void jobs.add(credit, "replaced", { key: round });
        void jobs.add(other, round);
        void jobs.add(credit, round, { key: round });
      });
    }
    await on.runtime.elapse(1000);
    expect(await balances(on)).toEqual({ first: 101, second: 101, child: 2 });
  });

  test("a call fails as a whole if a job that it has not awaited cannot be added", async () => {
    await using on = await open();
    const { charge, credit, perform } = await startJobs(on, { charge: { run: never } });
    await perform(({ jobs }) => jobs.add(charge, "ann", { key: "k" }));
    await on.runtime.elapse(500);
    const adding = perform(
      ({ jobs }) => void [jobs.add(credit, "ann"), jobs.add(charge, "bob", { key: "k" })],
    );
    await expect(adding).rejects.toMatchObject({ cause: { code: "KHONSU_JOB_STARTED" } });
    await perform(async ({ jobs }) => {
      try {
        await jobs.add(charge, "bob", { key: "k" });
      } catch {
        await jobs.add(credit, "caught");
      }
    });
    await on.runtime.elapse(500);
    expect(await balances(on)).toEqual({ caught: 1 });
  });

  test("paused jobs wait, also on a new route, until they are resumed", async () => {
    await using on = await open();
    const { credit, other, perform } = await startJobs(on);
    await perform(({ jobs }) => jobs.add(credit, "before", { afterMs: 1000 }));
    await finished(on, pauseJobs(on.store, "credit"));
    await perform(({ jobs }) =>
      Promise.all([jobs.add(credit, "after", { route: "new" }), jobs.add(other, "other")]),
    );
    await on.runtime.elapse(2000);
    expect(await balances(on)).toEqual({ other: 100 });
    await finished(on, pauseJobs(on.store));
    expect(await finished(on, resumeJobs(on.store, "credit"))).toMatchObject({ staysPaused: true });
    await finished(on, resumeJobs(on.store));
    await on.runtime.elapse(11_000);
    expect(await balances(on)).toEqual({ other: 100, before: 1, after: 1 });
  });
});

test("a job that runs again after a restore adds jobs with the same ids, and different jobs differ", async () => {
  await using on = await embedded();
  const ids: unknown[][] = [];
  const addAll = async ({ jobs }: Context) => {
    const { charge, notify } = made;
    const later = { afterMs: 3_600_000 };
    const adding = [
      jobs.add(charge, "ann", later),
      jobs.add(charge, "ann", later),
      jobs.add(charge, "bob", later),
    ];
    adding.push(
      jobs.add(charge, `${ids.length}`, { ...later, key: "ann" }),
      jobs.add(notify, undefined, later),
    );
    ids.push(await Promise.all([...adding, jobs.add(charge, "ann", { ...later, route: "elsewhere" })]));
  };
  const made = await startJobs(on, { credit: addAll, everyMs: 20_000, tick: addAll });
  await made.perform(({ jobs }) =>
    times(2, (i) => jobs.add(made.credit, "ann", { afterMs: 1000 * (i + 1) })),
  );
  const backup = await storedJobs(on);
  await on.runtime.elapse(41_000);
  await finished(
    on,
    on.store.transact((tx) => backup.map((row) => jobTable(tx, "accounts").upsert(row))),
  );
  await on.runtime.elapse(10_000);
  expect(new Set(ids.slice(0, 4).flat()).size).toBe(24);
  expect(ids.slice(4).sort()).toEqual(ids.slice(0, 3).sort());
});

test("the id of an added job never changes with a release, nor with the order of properties", () => {
  const idOf = (args: string) =>
    new ChildIds("1700000000000-parent", undefined).next("charge", undefined, undefined, args);
  expect([idOf('{"a":1,"b":2}'), idOf('{"b":2,"a":1}')]).toEqual(
    Array(2).fill("1700000000000-19l8biip9c0ft6f9plzj"),
  );
});

test("a job that ends the process uses its attempts, and the jobs beside it lose none", async () => {
  await using on = await embedded();
  const attempts = new Set<number>();
  const { credit, elapse, other, perform, state } = await supervised(on, (crash) => ({
    credit: ({ job }, name) => (name === "bad" ? crash() : attempts.add(job!.attempt)),
  }));
  await perform(async ({ jobs }) => {
    await times(30, (i) => jobs.add(credit, i === 10 ? "bad" : "good", { afterMs: 100 }));
    await jobs.add(other, "other", { afterMs: 100 });
  });
  await elapse(120);
  expect([state.crashes, [...attempts], await balances(on)]).toEqual([4, [1], { good: 29, other: 100 }]);
  expect(await storedJobs(on)).toMatchObject([{ state: "failed", attempt: 3, args: '"bad"' }]);
});

test("a mutation with one attempt ends the process once, and those beside it still run", async () => {
  await using on = await embedded();
  const { credit, elapse, perform, state } = await supervised(on, (crash) => ({
    attempts: 1,
    credit: (_, name) => name === "bad" && crash(),
  }));
  await perform(({ jobs }) =>
    times(30, (i) => jobs.add(credit, i === 10 ? "bad" : "good", { afterMs: 100 })),
  );
  await elapse(120);
  expect([state.crashes, await balances(on)]).toEqual([1, { good: 29 }]);
  expect(await storedJobs(on)).toMatchObject([{ state: "failed", attempt: 1, args: '"bad"' }]);
});

test.each(["credit", "charge"] as const)(
  "ends of the process between successes do not pause %s",
  async (name) => {
    await using on = await embedded();
    let starts = 0;
    const made = await supervised(on, (crash) => {
      // Each process ends in its third run, and all of them before the first lease does.
      let runsLeft = starts++ < 6 ? 3 : Number.POSITIVE_INFINITY;
      const run = () => --runsLeft === 0 && crash();
      return {
        credit: run,
        charge: { timeoutMs: 20_000, run, finish: (context, owner) => add(context, owner, 1) },
      };
    });
    await made.perform(({ jobs }) => times(30, () => jobs.add(made[name], "ann", { afterMs: 100 })));
    await made.elapse(120);
    const { settings } = await finished(on, on.store.transact(readState));
    expect([made.state.crashes, settings.stuck, await balances(on)]).toEqual([6, [], { ann: 30 }]);
  },
);

test("a function is not paused if it succeeds between its stuck runs", async () => {
  await using base = await embedded();
  let workMs = 0;
  const runtime = Object.create(base.runtime, {
    now: { value: () => base.runtime.now() + workMs },
    random: { value: () => base.runtime.random() },
  });
  const on = { ...base, runtime };
  const loop = ({ tables }: Context, name: string): void => {
    for (; name === "bad"; workMs += 10) void tables.accounts.get("ann");
  };
  const { credit, perform } = await startJobs(on, { attempts: 1, credit: loop });
  for (let round = 0; round < 8; round++) {
    await perform(({ jobs }) => jobs.add(credit, round % 2 === 0 ? "bad" : "good"));
    await base.runtime.elapse(5000);
  }
  expect(await balances(on)).toEqual({ good: 4 });
});

test("a finish that ends the process uses its attempts", async () => {
  await using on = await embedded();
  const { charge, elapse, perform, state } = await supervised(on, (crash) => ({
    charge: { attempts: 1, timeoutMs: 100, run() {}, finish: crash },
  }));
  await perform(({ jobs }) => jobs.add(charge, "ann", { afterMs: 100 }));
  await elapse(1500);
  expect([state.crashes, await storedJobs(on)]).toMatchObject([11, [{ state: "failed" }]]);
});

test("an action that ends the process uses its attempts, and the actions beside it lose none", async () => {
  await using on = await embedded();
  const [outcomes, thrown] = [new Map<string, unknown>(), new Set<string>()];
  const { charge, elapse, perform, state } = await supervised(on, (crash) => ({
    charge: {
      attempts: 2,
      timeoutMs: 1000,
      async run({ job }, name) {
        await on.runtime.sleep(name === "bad" ? 100 : 200);
        if (name === "bad") return crash();
        // The first attempt is interrupted, and the service fails once more.
        if (job.attempt === 2 && thrown.add(name)) throw new Error("The service is busy");
      },
      finish: (_, name, { error }) => void outcomes.set(name, error?.code),
    },
  }));
  await perform(({ jobs }) => times(6, (i) => jobs.add(charge, i === 3 ? "bad" : `${i}`, { afterMs: 100 })));
  await elapse(60);
  expect([state.crashes, thrown.size]).toEqual([3, 5]);
  expect([...outcomes].filter(([, code]) => code !== undefined)).toEqual([["bad", "KHONSU_IN_DOUBT"]]);
  expect(outcomes.size).toBe(6);
});

test("an interrupted action with one attempt is not called again", async () => {
  await using on = await embedded();
  const { charge, elapse, perform, state } = await supervised(on, (crash) => ({
    charge: { attempts: 1, timeoutMs: 100, run: crash },
  }));
  await perform(({ jobs }) => jobs.add(charge, "ann", { afterMs: 100 }));
  await elapse(60);
  expect([state.crashes, await storedJobs(on)]).toMatchObject([1, [{ state: "failed" }]]);
});

test("an end of the process counts against the action that runs singly, and not against a slow one", async () => {
  await using on = await embedded();
  const { charge, elapse, notify, perform, state } = await supervised(on, (crash) => ({
    // The actions are interrupted together, and the slow one is then still running beside the other.
    charge: { attempts: 2, timeoutMs: 32_000, run: () => on.runtime.sleep(100).then(crash) },
    notify: () => on.runtime.sleep(20_000),
  }));
  await perform(({ jobs }) =>
    times(2, (i) => jobs.add(i === 0 ? charge : notify, i === 0 ? "a" : undefined)),
  );
  await elapse(300);
  const { stuckRuns } = await finished(on, on.store.transact(readState));
  expect([state.crashes, stuckRuns.map(([name]) => name)]).toEqual([3, ["charge"]]);
});

test("a backlog is claimed in few commits", async () => {
  await using on = await embedded();
  const { credit, perform } = await startJobs(on, {}, { batchMs: 1_000_000 });
  await perform(({ jobs }) => times(4800, () => jobs.add(credit, "ann", { afterMs: 100 })));
  const commits = () => (on.store as Khonsu).stats().commits;
  const before = commits();
  await on.runtime.elapse(1000);
  // The jobs themselves take 100, since 48 of them run at a time.
  expect(commits() - before).toBeLessThanOrEqual(105);
  expect(await balances(on)).toEqual({ ann: 4800 });
  expect(
    await finished(
      on,
      on.store.transact((tx) => jobTable(tx, "accounts").count()),
    ),
  ).toBe(1);
});

test("a function that keeps getting stuck is paused, until it is resumed or deployed again", async () => {
  await using base = await embedded();
  let [workMs, runs, isFixed] = [0, 0, false];
  const runtime = Object.create(base.runtime, {
    now: { value: () => base.runtime.now() + workMs },
    random: { value: () => base.runtime.random() },
  });
  const on = { ...base, runtime };
  const loop = ({ tables }: Context): void => {
    for (runs++; !isFixed; workMs += 10) void tables.accounts.get("ann");
  };
  const first = await startJobs(on, { credit: loop });
  await first.perform(({ jobs }) => times(40, () => jobs.add(first.credit, "ann")));
  await first.perform(({ jobs }) => jobs.add(first.other, "other", { afterMs: 50_000 }));
  await base.runtime.elapse(100_000);
  expect([runs, await balances(on)]).toEqual([3, { other: 100 }]);
  await finished(on, resumeJobs(on.store, "credit"));
  await base.runtime.elapse(100_000);
  expect(runs).toBe(6);
  isFixed = true;
  await startJobs(on, { credit: loop });
  await base.runtime.elapse(20_000);
  const [{ ann }, failed] = [await balances(on), await storedJobs(on)];
  // Only the jobs that were stuck may have used up their attempts.
  expect([ann! + failed.length, failed.length <= runs - ann!]).toEqual([40, true]);
});

test("an operator retries failed jobs with their ids and keys, and cancels others", async () => {
  await using on = await embedded();
  let isBroken = true;
  const charged: string[] = [];
  const refuse = () => {
    if (isBroken) throw new AppError("NO");
  };
  const run = ({ job }: { job: { id: string } }, name: string) =>
    name === "hangs" ? never() : [charged.push(job.id), refuse()];
  const { charge, credit, perform } = await startJobs(on, { credit: refuse, charge: { run } });
  const names = ["retried", "replaced", "dropped"];
  const ids = (await perform(({ jobs }) =>
    Promise.all([
      ...names.map((key) => jobs.add(credit, key, { key })),
      jobs.add(charge, "ann"),
      jobs.add(charge, "hangs"),
    ]),
  )) as string[];
  await on.runtime.elapse(100);
  isBroken = false;
  await perform(({ jobs }) => jobs.add(credit, "newer", { key: "replaced", afterMs: 3_600_000 }));
  expect(await finished(on, cancelJobs(on.store, { ids: [ids[2]!, ids[4]!, "none"] }))).toEqual({
    changed: 1,
    silent: [],
    refused: [
      { id: ids[4], why: "it is an action that has begun" },
      { id: "none", why: "there is no such job" },
    ],
  });
  expect(await finished(on, retryJobs(on.store, { state: "failed" }, wallClockOf(on)))).toEqual({
    changed: 2,
    silent: [],
    refused: [{ id: ids[1], why: "a newer job has its key" }],
  });
  expect(await storedJobs(on)).toContainEqual(
    expect.objectContaining({ slot: "credit:retried", id: ids[0] }),
  );
  await on.runtime.elapse(11_000);
  expect([await balances(on), charged]).toEqual([{ retried: 1 }, [ids[3], ids[3]]]);
});

test("the finish of a retried action gives other ids to its jobs for each kind of outcome", async () => {
  await using on = await embedded();
  const ids: string[] = [];
  const errors = [new Error("down"), new AppError("DECLINED")];
  const made = await startJobs(on, {
    charge: {
      attempts: 1,
      run: () => Promise.reject(errors.shift()),
      async finish({ jobs }, key, { error }): Promise<void> {
        ids.push(await jobs.add(made.credit, error!.code, { key }));
      },
    },
  });
  await made.perform(({ jobs }) => jobs.add(made.charge, "ann"));
  await on.runtime.elapse(1000);
  await finished(on, retryJobs(on.store, { state: "failed" }, wallClockOf(on)));
  await on.runtime.elapse(11_000);
  expect([errors, new Set(ids).size]).toEqual([[], 2]);
});
