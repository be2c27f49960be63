/** Eviction, the limits of a store, and its end. */
import { setTimeout as sleep } from "node:timers/promises";
import { KhonsuError, MemoryStorage, type Storage } from "@khonsu/core";
import { expect, test, vi } from "vitest";
import { type SharedHandle, SharedKhonsu } from "../src/index.ts";
import { SharedMemory } from "../src/log/shared-memory.ts";
import { balances, commitNow, createAccounts, deposit, filled, look, numberAt } from "./data.ts";

const code = (name: string) => expect.objectContaining({ code: `KHONSU_${name}` });
const SMALL = { logBytes: 4096, maxLagBytes: 0, maxThreads: 4 };

function flood(db: SharedKhonsu): void {
  for (let i = 0; i < 300; i++) void commitNow(db, (tx) => deposit(tx, 0, 1));
}

test("an evicted member keeps its snapshots, ends its watches, and reloads", async () => {
  await using db = await SharedKhonsu.open(SMALL);
  await createAccounts(db, 2);
  await db.transact((tx) => tx.write("gone", filled(1)));
  await using slow = await SharedKhonsu.join(db.handle);
  const watch = slow.watch({ key: "gone" });
  const reader = slow.begin();
  const current = slow.begin({ isolation: "read-committed" });
  const writer = slow.begin({ isolation: "repeatable-read" });
  writer.write("protected", filled(1));
  flood(db);
  void commitNow(db, (tx) => tx.ensure("protected"));
  void commitNow(db, (tx) => tx.delete("gone"));
  flood(db);
  expect(() => slow.begin()).toThrow(code("REPLICA_BEHIND"));
  expect(() => current.has("gone")).toThrow(code("REPLICA_BEHIND"));
  current.rollback();
  expect(await balances(slow)).toEqual([700, 100]);
  expect(await look(slow, "gone")).toBeUndefined();
  expect(slow.stats().lastCommit).toBe(db.stats().lastCommit);
  expect(numberAt(reader, "gone")).toBe(1);
  await reader.commit();
  await expect(writer.commit()).rejects.toEqual(code("REPLICA_BEHIND"));
  await expect(watch.next()).rejects.toEqual(code("WATCH_OVERFLOW"));
  await slow.transact((tx) => deposit(tx, 1, 1));
  expect(await balances(db)).toEqual([700, 101]);
});

test.each(["read-committed", "repeatable-read", "serializable"] as const)(
  "a %s commit that finds its member evicted rolls back",
  async (isolation) => {
    await using db = await SharedKhonsu.open(SMALL);
    await createAccounts(db, 2);
    await using slow = await SharedKhonsu.join(db.handle);
    const tx = slow.begin({ isolation });
    let rollbacks = 0;
    tx.onRollback(() => void rollbacks++);
    deposit(tx, 1, 1);
    flood(db);
    await expect(tx.commit()).rejects.toEqual(code("REPLICA_BEHIND"));
    expect([rollbacks, slow.stats().openTransactions]).toEqual([1, 0]);
  },
);

test("transact runs its body again if its member is evicted meanwhile", async () => {
  await using db = await SharedKhonsu.open(SMALL);
  await createAccounts(db, 2);
  await using slow = await SharedKhonsu.join(db.handle);
  let attempts = 0;
  await slow.transact((tx) => {
    deposit(tx, 1, 1);
    if (attempts++ === 0) flood(db);
  });
  expect([attempts, await balances(db)]).toEqual([2, [400, 101]]);
});

test("the last member with a replica hands it to an evicted one before it leaves", async () => {
  await using db = await SharedKhonsu.open(SMALL);
  await createAccounts(db, 2);
  const writer = await SharedKhonsu.join(db.handle);
  flood(writer);
  await writer.close();
  expect(await balances(db)).toEqual([400, 100]);
});

test("the owner of a storage is never evicted: the log is full until it has caught up", async () => {
  await using db = await SharedKhonsu.open({ ...SMALL, storage: new MemoryStorage() });
  await createAccounts(db, 2);
  await using writer = await SharedKhonsu.join(db.handle);
  const commits = Array.from({ length: 300 }, () => commitNow(writer, (tx) => deposit(tx, 0, 1)));
  const results = await Promise.allSettled(commits);
  const accepted = results.filter(({ status }) => status === "fulfilled").length;
  expect(results.at(-1)).toEqual({ status: "rejected", reason: code("LOG_FULL") });
  await writer.transact((tx) => deposit(tx, 1, 1));
  expect(await balances(db)).toEqual([100 + accepted, 101]);
  expect(writer.stats().openTransactions).toBe(0);
});

test("the owner of a storage misses nothing when one commit both spills entries and has attachments", async () => {
  await using db = await SharedKhonsu.open({ ...SMALL, storage: new MemoryStorage() });
  await createAccounts(db, 2);
  await using writer = await SharedKhonsu.join(db.handle);
  await using watch = db.watch({ key: "last" });
  const large = filled(1, 5000);
  for (let count = 40; count < 70; count++) {
    const commits = Array.from({ length: count }, () => commitNow(writer, (tx) => deposit(tx, 0, 1)));
    commits.push(commitNow(writer, (tx) => tx.write("large", large.slice(count))));
    await Promise.allSettled(commits);
    await sleep(1);
  }
  await writer.transact((tx) => tx.write("last", filled(1)));
  // A reload would have ended the watch.
  expect((await watch.next()).value?.timestamp).toBe(writer.stats().lastCommit);
});

test("a commit that is too large is rejected, and changes nothing", async () => {
  await using db = await SharedKhonsu.open({ maxCommitBytes: 100_000, maxThreads: 2 });
  await using other = await SharedKhonsu.join(db.handle);
  await db.transact((tx) => tx.write("key", filled(1, 10_000)));
  await expect(db.transact((tx) => tx.write("key", filled(2, 20_000)))).rejects.toEqual(
    code("COMMIT_TOO_LARGE"),
  );
  expect([await look(db, "key"), await look(other, "key")]).toEqual([1, 1]);
});

test("join rejects a closed store, one member too many, and anything that is not a handle", async () => {
  const db = await SharedKhonsu.open({ maxThreads: 2 });
  const first = await SharedKhonsu.join(structuredClone(db.handle));
  await expect(SharedKhonsu.join(db.handle)).rejects.toEqual(code("TOO_MANY_THREADS"));
  await first.close();
  const second = await SharedKhonsu.join(db.handle);
  const ofEarlierRelease = { ...db.handle, format: "khonsu/threads/1" };
  for (const wrong of [undefined, {}, db, ofEarlierRelease, JSON.parse(JSON.stringify(db.handle))]) {
    await expect(SharedKhonsu.join(wrong as SharedHandle)).rejects.toEqual(code("INVALID_OPTION"));
  }
  const watch = second.watch();
  await db.close();
  expect(() => second.begin()).toThrow(code("STORE_CLOSED"));
  expect(await watch.next()).toMatchObject({ done: true });
  await expect(SharedKhonsu.join(db.handle)).rejects.toEqual(code("STORE_CLOSED"));
});

test.each([{ logBytes: 5000 }, { logBytes: 2 ** 25 }, { maxThreads: 1 }, { maxLagBytes: Number.NaN }])(
  "open refuses %o",
  (options) => expect(SharedKhonsu.open(options)).rejects.toEqual(code("INVALID_OPTION")),
);

test("a member inherits the defaults of the opener unless it has its own", async () => {
  await using db = await SharedKhonsu.open({ isolation: "read-committed", maxThreads: 3 });
  await using same = await SharedKhonsu.join(db.handle);
  await using own = await SharedKhonsu.join(db.handle, { isolation: "serializable" });
  using seesIt = same.begin();
  using doesNot = own.begin();
  void commitNow(db, (tx) => tx.write("key", filled(1)));
  expect([seesIt.has("key"), doesNot.has("key")]).toEqual([true, false]);
});

test("commits and reads wait for the storage, and close persists what is in the log", async () => {
  const disk = Promise.withResolvers<void>();
  const written: number[] = [];
  const storage: Storage = {
    write: (commits) => disk.promise.then(() => void written.push(...commits.map((each) => each.timestamp))),
  };
  const db = await SharedKhonsu.open({ storage, maxThreads: 3 });
  await using writer = await SharedKhonsu.join(db.handle);
  const acknowledged: number[] = [];
  const first = commitNow(writer, (tx) => tx.write("a", filled(1)));
  await using reader = await SharedKhonsu.join(db.handle);
  const pending = [first, look(reader, "a"), commitNow(writer, (tx) => tx.write("b", filled(1)))];
  const closed = db.close();
  for (const promise of pending) void promise.then(() => acknowledged.push(written.length));
  expect(() => writer.begin()).toThrow(code("STORE_CLOSED"));
  await new Promise((resolve) => setTimeout(resolve, 20));
  disk.resolve();
  await Promise.all([...pending, closed]);
  expect(written).toEqual([1, 2]);
  expect(acknowledged).not.toContain(0);
});

test("a watch omits commits that another member has already acknowledged", async () => {
  await using db = await SharedKhonsu.open({ storage: new MemoryStorage(), maxThreads: 2 });
  await using other = await SharedKhonsu.join(db.handle);
  await db.transact((tx) => tx.write("before", filled(1)));
  await using watch = other.watch();
  await db.transact((tx) => tx.write("after", filled(1)));
  expect((await watch.next()).value?.changes[0]?.key).toBe("after");
});

test("a value that a member never gets to send does not count as the opener's lag", async () => {
  await using db = await SharedKhonsu.open({ storage: new MemoryStorage(), maxLagBytes: 2 ** 20 });
  await using ended = await SharedKhonsu.join(db.handle);
  await using other = await SharedKhonsu.join(db.handle);
  using posting = vi.spyOn(BroadcastChannel.prototype, "postMessage").mockImplementationOnce(() => {
    throw new Error("terminated");
  });
  await expect(ended.transact((tx) => tx.write("large", filled(1, 2 ** 20)))).rejects.toThrow();
  expect(posting).toHaveBeenCalledOnce();
  await other.transact((tx) => tx.write("small", filled(1)));
});

test("storage rejections and failures reach all members", async () => {
  let refusal: KhonsuError | undefined = new KhonsuError("KHONSU_STORAGE_FULL", "The disk is full");
  const storage: Storage = { refusal: () => refusal, write: () => Promise.reject(new Error("bad sector")) };
  await using db = await SharedKhonsu.open({ storage, maxThreads: 2 });
  await using other = await SharedKhonsu.join(db.handle);
  const write = () => other.transact((tx) => tx.write("key", filled(1))).catch((error: KhonsuError) => error);
  expect(await write()).toMatchObject({ code: "KHONSU_STORAGE_FULL", message: "The disk is full" });
  await expect(other.transact((tx) => tx.defineTable("t", { key: "id" }))).rejects.toEqual(
    code("STORAGE_FORMAT"),
  );
  refusal = undefined;
  await expect.poll(write).toMatchObject({ message: expect.stringContaining("bad sector") });
  await expect(look(db, "key")).rejects.toEqual(code("STORAGE_FAILED"));
});

test("a member that cannot apply an entry stops instead of skipping it", async () => {
  await using db = await SharedKhonsu.open({ maxThreads: 2 });
  await createAccounts(db, 2);
  await using other = await SharedKhonsu.join(db.handle);
  void commitNow(db, (tx) => deposit(tx, 0, 1));
  const { entries } = new SharedMemory(db.handle.layout, db.handle.buffer);
  const bytes = Buffer.from(entries.buffer, entries.byteOffset, entries.byteLength);
  bytes.write("unknown!", bytes.lastIndexOf("accounts"));
  expect(() => other.begin()).toThrow(code("REPLICA_FAILED"));
  expect(await balances(db)).toEqual([101, 100]);
});
