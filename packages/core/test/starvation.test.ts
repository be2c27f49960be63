/** IS-15: a transaction that keeps losing commits in the end, and waiting does not count as losing. */
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { Khonsu, rowType, type Transaction } from "../src/index.ts";
import { rows, valueIn } from "./batches.ts";
import { settle, VirtualRuntime } from "./virtual-runtime.ts";

const Counter = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
const counters = (tx: Transaction) => tx.table("counters", Counter);

async function open() {
  const runtime = new VirtualRuntime();
  const db = await Khonsu.open({ runtime });
  await db.transact((tx) => {
    for (let id = 0; id < 4; id++) counters(tx).insert({ id, value: 0 });
    tx.write("key", rows(0));
  });
  const sleep = (milliseconds: number) => new Promise<void>((wake) => runtime.schedule(milliseconds, wake));
  /** Advances the time until the promise settles. */
  async function run<T>(promise: Promise<T>): Promise<T> {
    let isDone = false;
    promise.finally(() => (isDone = true)).catch(() => {});
    while (!isDone) {
      await settle();
      runtime.advance(1);
      expect(runtime.now()).toBeLessThan(20_000);
    }
    return promise;
  }
  /** Commits `body` every millisecond while `work` runs. */
  async function beside<T>(body: (tx: Transaction) => unknown, work: Promise<T>): Promise<T> {
    let isWorking = true;
    const stream = async () => {
      while (isWorking) await Promise.all([db.transact(body), sleep(1)]);
    };
    return (await run(Promise.all([work.finally(() => (isWorking = false)), stream()])))[0];
  }
  return { db, runtime, sleep, run, beside };
}

const increment = (id: number) => (tx: Transaction) =>
  counters(tx).update(id, { value: counters(tx).get(id)!.value + 1 });

test("workers that wait with retry outlast any number of lost races", async () => {
  const { db, run } = await open();
  const take = async (tx: Transaction) => {
    const [job] = (await tx.table("jobs", Counter).page({ limit: 1 })).rows;
    if (job === undefined) return tx.retry();
    tx.table("jobs", Counter).delete(job.id);
    return job.value;
  };
  const work = async () => {
    let taken = 0;
    while ((await db.transact(take, { maxRetries: 10 })) > 0) taken++;
    return taken;
  };
  const workers = [work(), work(), work()];
  for (let id = 0; id < 53; id++) {
    await db.transact((tx) => tx.table("jobs", Counter).insert({ id, value: id < 50 ? 1 : 0 }));
    await settle();
  }
  expect((await run(Promise.all(workers))).reduce((sum, taken) => sum + taken)).toBe(50);
});

test("300 slow writers of one row all commit, in a few attempts each", async () => {
  const { db, runtime, sleep, run } = await open();
  const slowly = async (tx: Transaction) => {
    const { value } = counters(tx).get(0)!;
    await sleep(2);
    counters(tx).update(0, { value: value + 1 });
  };
  await run(Promise.all(Array.from({ length: 300 }, () => db.transact(slowly, { maxRetries: 20 }))));
  expect(await db.transact((tx) => counters(tx).get(0)!.value)).toBe(300);
  expect(runtime.timers).toBe(0);
});

test.each([
  ["a row", increment(0), increment(0)],
  ["a key", (tx: Transaction) => tx.write("key", rows(valueIn(tx.read("key"))! + 1)), undefined],
  ["a whole table", (tx: Transaction) => tx.write("counters", tx.read("counters")!), increment(1)],
  [
    "a row after reading a range that the others change and read",
    (tx: Transaction) => counters(tx).update(0, { value: counters(tx).page({ from: [1] }).rows[0]!.value }),
    (tx: Transaction) => counters(tx).update(1, { value: counters(tx).get(0)!.value + tx.id.length }),
  ],
])("a slow writer of %s commits beside a stream of fast ones", async (_, slow, fast) => {
  const { db, sleep, beside } = await open();
  let attempts = 0;
  const body = async (tx: Transaction) => {
    attempts++;
    slow(tx);
    await sleep(20);
  };
  await beside(fast ?? slow, db.transact(body));
  expect(attempts).toBeGreaterThan(8);
  expect(attempts).toBeLessThan(15);
});

test("a claim delays no writer of another row", async () => {
  const { db, sleep, beside } = await open();
  const delays: number[] = [];
  const body = async (tx: Transaction) => {
    increment(0)(tx);
    const before = db.stats().commits;
    await db.transact(increment(2));
    delays.push(db.stats().commits - before);
    await sleep(20);
  };
  await beside(increment(0), db.transact(body));
  expect(delays.at(-1)).toBe(1);
  expect(delays).toHaveLength(9);
});

test("a body that awaits a commit which its own claim delays is no deadlock", async () => {
  const { db, run } = await open();
  const body = async (tx: Transaction) => {
    increment(0)(tx);
    await db.transact(increment(0));
  };
  await expect(run(db.transact(body, { maxRetries: 15 }))).rejects.toMatchObject({
    code: "KHONSU_RETRIES_EXHAUSTED",
  });
});

test("a call that is aborted gives up its claim", async () => {
  const { db, runtime, beside } = await open();
  const cancel = new AbortController();
  let attempts = 0;
  const body = async (tx: Transaction) => {
    increment(0)(tx);
    if (++attempts === 9) cancel.abort();
    else await db.transact(increment(0));
  };
  const aborted = db.transact(body, { signal: cancel.signal }).catch((error) => error.code);
  expect(await beside(() => {}, aborted)).toBe("KHONSU_ABORTED");
  await db.transact(increment(0));
  expect(runtime.timers).toBe(0);
});
