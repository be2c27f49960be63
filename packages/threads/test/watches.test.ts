/** Watches of a member that replays many commits in one step. */
import { MemoryStorage, type Watch } from "@khonsu/core";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { commitNow, createAccounts, deposit } from "./data.ts";

const OVERFLOW = { code: "KHONSU_WATCH_OVERFLOW" };

/** The other members replay these commits at once. */
async function burst(db: SharedKhonsu, commits: number): Promise<void> {
  await Promise.all(Array.from({ length: commits }, () => commitNow(db, (tx) => deposit(tx, 0, 1))));
}

async function take(watch: Watch, count: number): Promise<number[]> {
  const balances: number[] = [];
  while (balances.length < count)
    balances.push((await watch.next()).value!.changes[0]!.rows!.put.get(0)!.balance);
  return balances;
}

test.each([
  ["without", undefined],
  ["with", new MemoryStorage()],
])("a consumer that keeps up gets replays larger than its buffer, %s a storage", async (_, storage) => {
  await using db = await SharedKhonsu.open(storage && { storage });
  await createAccounts(db, 1);
  await using busy = await SharedKhonsu.join(db.handle);
  await using watch = busy.watch({});
  for (const first of [101, 2601]) {
    const [balances] = await Promise.all([take(watch, 2500), burst(db, 2500)]);
    expect(balances).toEqual(Array.from({ length: 2500 }, (_, i) => first + i));
  }
});

test.each([0, 30])(
  "after %i commits of a replay, a consumer may fall behind by its buffer",
  async (taken) => {
    await using db = await SharedKhonsu.open();
    await createAccounts(db, 1);
    await using busy = await SharedKhonsu.join(db.handle);
    const watch = busy.watch({});
    const watchersAfter = async (commits: number): Promise<number> => {
      await burst(db, commits);
      return busy.stats().watchers;
    };
    expect(await watchersAfter(1500)).toBe(1);
    await new Promise(setImmediate);
    await take(watch, taken);
    expect([await watchersAfter(1024), await watchersAfter(1)]).toEqual([1, 0]);
    expect((await take(watch, 2524 - taken)).at(-1)).toBe(2624);
    await expect(watch.next()).rejects.toMatchObject(OVERFLOW);
  },
);

test("a replay does not exceed a limit that the caller has set", async () => {
  await using db = await SharedKhonsu.open();
  await createAccounts(db, 1);
  await using busy = await SharedKhonsu.join(db.handle);
  const watch = busy.watch({ bufferCommits: 4 });
  await burst(db, 5);
  expect(busy.stats().watchers).toBe(0);
  expect(await take(watch, 4)).toEqual([101, 102, 103, 104]);
  await expect(watch.next()).rejects.toMatchObject(OVERFLOW);
});
