/** An app on a store that accepts no more data still starts and deletes, and its jobs wait for room. */
import { Khonsu, KhonsuError, MemoryStorage } from "@khonsu/core";
import { describe, expect, test } from "vitest";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { VirtualRuntime } from "../../testkit/src/simulator/cluster/virtual-runtime.ts";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import { newCallId } from "../src/call-id.ts";
import { AppError } from "../src/index.ts";
import { cancelJobs, pauseJobs, resumeJobs, retryJobs } from "../src/jobs/job-admin.ts";
import { errorCodeOf } from "../src/reply.ts";
import { add, type Body, bank } from "./bank.ts";
import { balances, finished, startJobs, storedJobs } from "./job-app.ts";
import { start, type TestStore, wallClockOf } from "./stores.ts";

type Fillable = TestStore & { readonly fill: () => void; readonly empty: () => void };

async function embedded(): Promise<Fillable> {
  const runtime = new VirtualRuntime(new Prng(1));
  let full: KhonsuError | undefined;
  const storage = Object.assign(new MemoryStorage(), { refusal: () => full });
  const store = await Khonsu.open({ runtime, storage });
  const fill = (): void => {
    full = new KhonsuError("KHONSU_STORAGE_FULL", "The disk is full");
  };
  const empty = (): void => {
    full = undefined;
  };
  return { store, runtime, fill, empty, [Symbol.asyncDispose]: () => store.close() };
}

async function cluster(): Promise<Fillable> {
  const nodes = await TestCluster.open({ seed: 1, nodes: 1, shards: 2, measuresRoom: true });
  const fill = () => void nodes.shortages.set(1, "it is full");
  const empty = () => void nodes.shortages.delete(1);
  const close = async () => nodes.close();
  return {
    store: nodes.node(1).session(),
    runtime: nodes.runtime,
    fill,
    empty,
    [Symbol.asyncDispose]: close,
  };
}

const deleting: Body = ({ tables }) => tables.accounts.delete("ann");
const deletingAlone: Body = ({ tables, tx }) => {
  tx.savepoint("alone");
  return tables.accounts.delete("bob");
};

test.each([embedded, cluster])("an app restarts and deletes on a full store (%#)", async (open) => {
  await using subject = await open();
  const { runtime } = subject;
  const first = (await start(bank(), subject)).running;
  for (const id of ["ann", "bob"]) await runtime.settle(first.as({ id }).add(5));
  await runtime.settle(first.close());
  subject.fill();
  // The stored routes of calls have to be extended by then.
  await runtime.elapse(360_000);
  const { running } = await start(bank(deleting, deletingAlone), subject);
  const caller = { kind: "user", user: { id: "cy", issuer: "", claims: {} } } as const;
  const send = async (name: string, args: string) =>
    errorCodeOf(
      await runtime.settle(running.respond({ name, args, caller, id: newCallId(wallClockOf(subject)) })),
    );
  expect(await send("add", "1")).toBe("KHONSU_STORAGE_FULL");
  expect([await send("perform", "0"), await send("perform", "1")]).toEqual([undefined, undefined]);
  for (const id of ["ann", "bob", "cy"]) expect(await runtime.settle(running.as({ id }).balance())).toBe(0);
});

describe.each([embedded, cluster])("jobs on a full store (%#)", (open) => {
  test("use no attempt, and commit once when there is room again", async () => {
    await using on = await open();
    const [attempts, charged] = [new Set<number>(), [] as string[]];
    const { charge, credit, events, perform } = await startJobs(on, {
      credit: ({ job }) => attempts.add(job!.attempt),
      everyMs: 100_000,
      charge: {
        attempts: 1,
        run: (_, name) => charged.push(name),
        finish: (context, name) => add(context, name, 10),
      },
    });
    const dueMs = 100_000 - (wallClockOf(on) % 100_000);
    await perform(({ jobs }) =>
      Promise.all([jobs.add(credit, "ann", { afterMs: dueMs }), jobs.add(charge, "bob", { afterMs: dueMs })]),
    );
    on.fill();
    await on.runtime.elapse(dueMs + 15_000);
    expect(await balances(on)).toEqual({});
    on.empty();
    await on.runtime.elapse(3000);
    expect([await balances(on), [...attempts], charged]).toEqual([
      { ann: 1, bob: 10, ticks: 1 },
      [1],
      ["bob"],
    ]);
    expect(new Set(events.map(({ kind }) => kind))).toEqual(new Set(["storeFailed"]));
  });

  test("are not added, also on a new route, under a stored key, or by another job", async () => {
    await using on = await open();
    const made = await startJobs(on, {
      charge: { run() {}, finish: ({ jobs }): unknown => jobs.add(made.notify) },
    });
    const { charge, credit, perform } = made;
    await perform(({ jobs }) => jobs.add(charge, "ann", { afterMs: 1000 }));
    await perform(({ jobs }) => jobs.add(credit, "ann", { key: "k", afterMs: 60_000 }));
    on.fill();
    for (const options of [{}, { route: "new" }, { key: "k" }]) {
      const adding = perform(({ jobs }) => jobs.add(credit, "bob", options));
      await expect(adding).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
    }
    await on.runtime.elapse(5000);
    expect(await storedJobs(on)).toMatchObject([{ state: "finishing", attempt: 0 }, { args: '"ann"' }]);
  });

  test("are still finished, failed, retried, cancelled and paused", async () => {
    await using on = await open();
    let runs = 0;
    const run = () => Promise.reject(++runs === 1 ? new Error("busy") : new AppError("DECLINED"));
    const { charge, credit, notify, perform } = await startJobs(on, { charge: { run } });
    await perform(async ({ jobs }) => {
      await Promise.all([
        jobs.add(charge, "ann", { afterMs: 1000 }),
        jobs.add(notify, undefined, { afterMs: 1000 }),
      ]);
      await Promise.all([1, 2].map((key) => jobs.add(credit, "ann", { key, afterMs: 600_000 })));
    });
    on.fill();
    await finished(on, pauseJobs(on.store));
    await on.runtime.elapse(5000);
    expect(runs).toBe(0);
    await finished(on, resumeJobs(on.store));
    await on.runtime.elapse(15_000);
    await finished(on, retryJobs(on.store, { state: "failed" }, wallClockOf(on)));
    await on.runtime.elapse(15_000);
    expect(await perform(({ jobs }) => jobs.cancel(credit, 1))).toBe(true);
    expect(await perform(({ jobs }) => jobs.cancel(credit, 1, { route: "new" }))).toBe(false);
    await finished(on, cancelJobs(on.store, { name: "credit" }));
    expect([runs, await storedJobs(on)]).toMatchObject([3, [{ state: "failed" }]]);
  });
});
