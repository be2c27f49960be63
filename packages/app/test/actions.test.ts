/** AP-41, AP-42: an action may run repeatedly, and its outcome is stored once. */
import { KhonsuError } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { type ActionContext, AppError, type AppStore } from "../src/index.ts";
import { add } from "./bank.ts";
import { balances, finished, type JobBodies, startJobs, storedJobs } from "./job-app.ts";
import { embedded, STORES, type TestStore } from "./stores.ts";

type Charge = NonNullable<JobBodies["charge"]>;

const never = () => new Promise(() => {});
/** Adds 1 to an account that is named after the outcome. */
const finish: NonNullable<Charge["finish"]> = (context, name, { error, result }) =>
  add(context, `${name} ${error?.code ?? result}`, 1);

/** A store on which a test can lose the responses to commits, or end the process of an app. */
function unreliable(on: TestStore) {
  const state = { isDead: false, isDown: false, doubtful: 0 };
  const store: AppStore = {
    live: (body) => on.store.live(body),
    async transact(body, options) {
      if (state.isDead) await never();
      if (state.isDown) throw new KhonsuError("KHONSU_UNAVAILABLE", "Down");
      const result = await on.store.transact(body, options);
      if (!options?.readOnly && state.doubtful-- > 0) throw new KhonsuError("KHONSU_IN_DOUBT", "Lost");
      return result;
    },
  };
  return { ...on, store, state };
}

describe.each(STORES)("on %s", (_, open) => {
  test("an action is repeated with one id, until a result, an AppError or its last attempt", async () => {
    await using on = await open();
    const seen: Record<string, ActionContext["job"][]> = { flaky: [], declined: [], broken: [], hangs: [] };
    const signals: AbortSignal[] = [];
    const run: Charge["run"] = ({ job, signal }, name) => {
      seen[name]!.push(job);
      if (name === "declined") throw new AppError("DECLINED");
      if (name === "hangs") return signals.push(signal) && never();
      if (name === "broken" || job.attempt === 1) throw new Error("no connection");
      return 7n;
    };
    const { charge, failedJobs, perform } = await startJobs(on, {
      charge: { attempts: 3, timeoutMs: 300, run, finish },
    });
    const ids = await perform(({ jobs }) =>
      Promise.all(Object.keys(seen).map((name) => jobs.add(charge, name))),
    );
    await on.runtime.elapse(6000);
    const { dueAt } = seen.flaky![0]!;
    expect(dueAt).toBeInstanceOf(Date);
    const attempts = (i: number, count: number) =>
      Array.from({ length: count }, (_, n) => ({ id: (ids as string[])[i], attempt: n + 1, dueAt }));
    expect(Object.values(seen)).toEqual([2, 1, 3, 3].map((count, i) => attempts(i, count)));
    expect(await balances(on)).toEqual({
      "flaky 7": 1,
      "declined DECLINED": 1,
      "broken KHONSU_FUNCTION_FAILED": 1,
      "hangs KHONSU_TIMEOUT": 1,
    });
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true]);
    // `finish` has dealt with the declined card.
    const kept = (await storedJobs(on)).map(({ args, state }) => `${args} ${state}`);
    expect([kept.sort(), failedJobs().length]).toEqual([['"broken" failed', '"hangs" failed'], 3]);
  });

  test("of several apps, one runs an attempt", async () => {
    await using on = await open();
    let count = 0;
    const charge = { run: () => on.runtime.sleep(500).then(() => ++count && "paid"), finish };
    const first = await startJobs(on, { charge });
    await first.perform(({ jobs }) => jobs.add(first.charge, "ann", { afterMs: 2000 }));
    await startJobs(on, { charge });
    await startJobs(on, { charge });
    await on.runtime.elapse(4000);
    expect([count, await balances(on)]).toEqual([1, { "ann paid": 1 }]);
  });
});

test("once an attempt has begun, an action can be neither cancelled nor replaced", async () => {
  await using on = await embedded();
  const run = () => on.runtime.sleep(1000).then(() => "paid");
  const { charge, perform } = await startJobs(on, { charge: { run, finish } });
  const key = "order";
  await perform(({ jobs }) => jobs.add(charge, "replaced", { key, afterMs: 100 }));
  const id = await perform(({ jobs }) => jobs.add(charge, "first", { key }));
  await on.runtime.elapse(500);
  expect(await perform(({ jobs }) => jobs.cancel(charge, key))).toBe(false);
  expect(await perform(({ jobs }) => jobs.add(charge, "first", { key }))).toBe(id);
  await expect(perform(({ jobs }) => jobs.add(charge, "second", { key }))).rejects.toMatchObject({
    cause: { code: "KHONSU_JOB_STARTED" },
  });
  await on.runtime.elapse(5000);
  expect(await balances(on)).toEqual({ "first paid": 1 });
});

test.each([
  [2, { "ann paid": 1 }, 2],
  [1, { "ann KHONSU_IN_DOUBT": 1 }, 1],
])(
  "with %i attempts, another app continues after the lease of one that has died",
  async (attempts, stored, runs) => {
    await using on = await embedded();
    const dying = unreliable(on);
    const started: number[] = [];
    const run = () => {
      dying.state.isDead = true;
      return started.push(on.runtime.now()) && "paid";
    };
    const bodies = { charge: { attempts, timeoutMs: 5000, run, finish } };
    const { charge, perform } = await startJobs(dying, bodies);
    await perform(({ jobs }) => jobs.add(charge, "ann"));
    await on.runtime.elapse(100);
    await startJobs(on, bodies);
    await on.runtime.elapse(5000);
    expect([started.length, await balances(on)]).toEqual([1, {}]);
    await on.runtime.elapse(2000);
    expect([started.length, await balances(on)]).toEqual([runs, stored]);
  },
);

test("an attempt whose commit is in doubt does not start", async () => {
  await using on = await embedded();
  const lossy = unreliable(on);
  const attempts: number[] = [];
  const run: Charge["run"] = ({ job }) => attempts.push(job.attempt) && "paid";
  const { charge, perform } = await startJobs(lossy, { charge: { run, finish } });
  await perform(({ jobs }) => jobs.add(charge, "ann", { afterMs: 100 }));
  lossy.state.doubtful = 1;
  await on.runtime.elapse(40_000);
  expect([attempts, await balances(on)]).toEqual([[2], { "ann paid": 1 }]);
});

test.each(["isDown", "doubtful"] as const)("a result outlasts a store that fails (%s)", async (fault) => {
  await using on = await embedded();
  const lossy = unreliable(on);
  const run = () => Object.assign(lossy.state, { [fault]: 1 }) && "paid";
  const { charge, perform } = await startJobs(lossy, { charge: { attempts: 1, run, finish } });
  await perform(({ jobs }) => jobs.add(charge, "ann"));
  await on.runtime.elapse(100_000);
  lossy.state.isDown = false;
  await on.runtime.elapse(3000);
  expect([await balances(on), await storedJobs(on)]).toEqual([{ "ann paid": 1 }, []]);
});

test("if finish throws, only finish is repeated, also by the next version", async () => {
  await using on = await embedded();
  let runs = 0;
  const run = () => ++runs && "paid";
  const broken: Charge["finish"] = async (context, name, outcome) => {
    await finish(context, name, outcome);
    throw name === "ann" ? new Error("a mistake") : new AppError("NO");
  };
  const { charge, perform, running } = await startJobs(on, { charge: { attempts: 1, run, finish: broken } });
  await perform(({ jobs }) => Promise.all([jobs.add(charge, "ann"), jobs.add(charge, "bob")]));
  await on.runtime.elapse(5000);
  await finished(on, running.close());
  await startJobs(on, { charge: { attempts: 1, run, finish } });
  await on.runtime.elapse(20_000);
  expect([runs, await balances(on)]).toEqual([2, { "ann paid": 1 }]);
  expect(await storedJobs(on)).toMatchObject([{ state: "failed", outcome: '{"result":"paid"}' }]);
});

test("a result that cannot be stored ends the action with an error", async () => {
  await using on = await embedded();
  let runs = 0;
  const { charge, perform } = await startJobs(on, { charge: { run: () => ++runs && new Map(), finish } });
  await perform(({ jobs }) => jobs.add(charge, "ann"));
  await on.runtime.elapse(60_000);
  expect([runs, await balances(on)]).toEqual([1, { "ann KHONSU_FUNCTION_FAILED": 1 }]);
});

test("a service that hangs leaves room for other actions and for mutations", async () => {
  await using on = await embedded();
  let [charging, notified] = [0, 0];
  const bodies = { charge: { run: () => ++charging && never() }, notify: () => notified++ };
  const { charge, credit, notify, perform } = await startJobs(on, bodies);
  const many = (body: () => unknown) => Promise.all(Array.from({ length: 200 }, body));
  await perform(({ jobs }) => many(() => jobs.add(charge, "ann")));
  await on.runtime.elapse(1000);
  await perform(({ jobs }) => many(() => Promise.all([jobs.add(notify), jobs.add(credit, "bob")])));
  await on.runtime.elapse(1000);
  expect([charging, notified, await balances(on)]).toEqual([48, 200, { bob: 200 }]);
});

test("closing aborts the actions, and stores the outcomes that follow within a second", async () => {
  await using on = await embedded();
  const run: Charge["run"] = ({ signal }, name) =>
    new Promise((resolve, reject) =>
      signal.addEventListener("abort", () => {
        if (name === "ends") on.runtime.schedule(500, () => resolve("paid"));
        if (name === "aborts") reject(signal.reason);
      }),
    );
  const { charge, perform, running } = await startJobs(on, { charge: { run, finish } });
  await perform(({ jobs }) =>
    Promise.all(["ends", "aborts", "ignores"].map((name) => jobs.add(charge, name))),
  );
  await on.runtime.elapse(100);
  await finished(on, running.close(), 1500);
  expect(await balances(on)).toEqual({ "ends paid": 1 });
  await startJobs(on, { charge: { run: () => "again", finish } });
  await on.runtime.elapse(2000);
  expect(await balances(on)).toEqual({ "ends paid": 1, "aborts again": 1, "ignores again": 1 });
});
