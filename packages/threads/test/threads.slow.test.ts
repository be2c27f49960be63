/** The store across real threads: waiting, watching, busy threads, and the owner of the storage. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { check } from "@khonsu/core";
import { sql } from "@khonsu/sql";
import { LevelStorage } from "@khonsu/storage-level";
import { expect, onTestFinished, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { Account, balances, createAccounts, deposit, filled, look, numberAt } from "./data.ts";
import { Thread } from "./thread.ts";

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b);

test("concurrent transfers keep the total, and SQL reads them", async () => {
  await using db = await SharedKhonsu.open({ logBytes: 16_384 });
  await createAccounts(db, 20);
  await using one = await Thread.joining(db.handle);
  await using other = await Thread.joining(db.handle);
  await Promise.all([one.run("transfer", 5000, 20, 0), other.run("transfer", 5000, 20, 3)]);
  expect(db.stats().lastCommit).toBe(10_002);
  expect(await balances(db)).toEqual(new Array(20).fill(100));
  await sql(db, "update accounts set balance = balance + 1");
  expect((await sql(db, "select sum(balance) as value from accounts")).getChild("value")!.get(0)).toBe(2020);
});

test("retry and watch see the commits of other threads", async () => {
  await using db = await SharedKhonsu.open();
  await using even = await Thread.joining(db.handle);
  await using odd = await Thread.joining(db.handle);
  const watch = db.watch({ key: "turn" });
  const turns = Promise.all([even.run("takeTurns", 0, 25), odd.run("takeTurns", 1, 25)]);
  const seen: number[] = [];
  for await (const { changes } of watch) if (seen.push(changes[0]!.batch!.get(0)!.value) === 50) break;
  expect(seen).toEqual(Array.from({ length: 50 }, (_, i) => i + 1));
  await turns;
});

test.each(["computes", "awaits"])("IS-15: a body that %s commits beside a fast writer", async (kind) => {
  await using db = await SharedKhonsu.open();
  await using fast = await Thread.joining(db.handle);
  const incrementing = fast.run("increment", "hot");
  await db.transact((tx) => check(tx, tx.has("hot")));
  const slowly = () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  await db.transact(
    (tx) => {
      tx.write("hot", filled(-numberAt(tx, "hot")!));
      return kind === "computes" ? slowly() : sleep(20);
    },
    { maxRetries: 30 },
  );
  await incrementing;
  expect(await look(db, "hot")).toBeLessThan(0);
});

test("a live query follows the commits of another thread", async () => {
  await using db = await SharedKhonsu.open();
  await using writer = await Thread.joining(db.handle);
  const seen: (number | undefined)[] = [];
  for await (const value of db.live((tx) => numberAt(tx, "key"))) {
    if (seen.push(value) === 3) break;
    await writer.run("write", "key", seen.length, 1);
  }
  expect(seen).toEqual([undefined, 1, 2]);
});

test("a thread that computes blocks no writer, keeps its snapshot, and outlives the writer", async () => {
  await using db = await SharedKhonsu.open({ logBytes: 4096 });
  await db.transact((tx) => tx.write("key", filled(-1)));
  await using busy = await Thread.joining(db.handle);
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const computed = busy.run("compute", gate, "key");
  await expect.poll(() => Atomics.load(gate, 0)).toBe(1);
  for (let i = 0; i < 1000; i++) await db.transact((tx) => tx.write("key", filled(i, i % 100 ? 1 : 5000)));
  Atomics.store(gate, 0, 2);
  Atomics.notify(gate, 0);
  expect(await computed).toBe(-1);
  expect(await busy.run("look", "key")).toBe(999);
});

test("without a storage the store outlives the thread that wrote it", async () => {
  await using db = await SharedKhonsu.open({ logBytes: 4096 });
  await createAccounts(db, 7);
  await using writer = await Thread.joining(db.handle);
  await writer.run("transfer", 500, 7, 0);
  await writer.terminate();
  expect(db.stats().lastCommit).toBe(502);
  expect(sum(await balances(db))).toBe(700);
});

test("commits of all threads are on disk, even after a second reopen", async () => {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-threads-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const open = async () => SharedKhonsu.open({ storage: await LevelStorage.open(directory) });
  let expected: number[] = [];
  for (let round = 0; round < 4; round++) {
    await using db = await open();
    if (round === 0) await createAccounts(db, 5000);
    else expect(await balances(db)).toEqual(expected);
    await using member = await SharedKhonsu.join(db.handle);
    await member.transact((tx) => deposit(tx, 4000 + round, 1 + round));
    // After this the table has a gap between its row ids.
    if (round === 1) await member.transact((tx) => tx.table("accounts", Account).delete(3));
    expect(db.stats().durable).toBe(member.stats().lastCommit);
    expected = await balances(member);
  }
  expect(sum(expected)).toBe(4999 * 100 + 10);
});

test("when the owner of the storage dies, waiting and later commits get an error that says so", async () => {
  await using owner = new Thread();
  const handle = await owner.run("open", {}, "stuck");
  await using db = await SharedKhonsu.join(handle);
  const parked = db.transact((tx) => check(tx, tx.has("never")));
  const waiting = db.transact((tx) => tx.write("key", filled(1)));
  const error = { code: "KHONSU_STORAGE_FAILED", message: expect.stringContaining("owned its storage died") };
  const rejections = [parked, waiting].map((promise) => expect(promise).rejects.toMatchObject(error));
  await owner.terminate();
  await Promise.all(rejections);
  await expect(look(db, "key")).rejects.toMatchObject(error);
  await expect(SharedKhonsu.join(handle)).rejects.toMatchObject(error);
});

test("join gives up at its timeout while the only member is busy", async () => {
  await using owner = new Thread();
  const handle = await owner.run("open", { maxThreads: 2 }, "memory");
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const computed = owner.run("compute", gate, "key");
  await expect.poll(() => Atomics.load(gate, 0)).toBe(1);
  await expect(SharedKhonsu.join(handle, { timeout: 20 })).rejects.toMatchObject({ code: "KHONSU_TIMEOUT" });
  const signal = AbortSignal.abort();
  await expect(SharedKhonsu.join(handle, { signal })).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  Atomics.store(gate, 0, 2);
  Atomics.notify(gate, 0);
  await computed;
  await (await SharedKhonsu.join(handle)).close();
});
