/** Races at the commit point, made deterministic by running another member between two steps of a commit. */
import { setTimeout as sleep } from "node:timers/promises";
import { check, rowType, type Transaction } from "@khonsu/core";
import { Float64, Int32 } from "apache-arrow";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { Ring } from "../src/log/ring.ts";
import { Control, Field, SharedMemory, Status } from "../src/log/shared-memory.ts";
import { Account, balances, commitNow, createAccounts, deposit, filled, look, numberAt } from "./data.ts";
import { afterSlotLoad, beforeFirstSwap, beforeSwaps } from "./interception.ts";

const SLOTS = 64;
let one: SharedKhonsu;
let other: SharedKhonsu;

beforeEach(async () => {
  one = await SharedKhonsu.open({ maxThreads: 3, logBytes: 64 * SLOTS });
  other = await SharedKhonsu.join(one.handle);
  await createAccounts(one, 3);
});
afterEach(() => Promise.all([other.close(), one.close()]));

function commitLosing(body: (tx: Transaction) => void, winner: (tx: Transaction) => void): Promise<unknown> {
  using _ = beforeFirstSwap(() => void commitNow(other, winner));
  return commitNow(one, body);
}

/** The first kind takes the fast path for rows, and the second one is certified in the ordinary way. */
describe.each<[string, (tx: Transaction) => void]>([
  ["of rows", () => {}],
  ["of rows and a key", (tx) => tx.write("key", filled(1))],
])("a commit %s that loses its slot", (_, more) => {
  const depositTo = (id: number) => (tx: Transaction) => {
    deposit(tx, id, 1);
    more(tx);
  };

  test("succeeds after a commit of other rows", async () => {
    await commitLosing(depositTo(0), (tx) => deposit(tx, 1, 5));
    for (const db of [one, other]) expect(await balances(db)).toEqual([101, 105, 100]);
    expect(one.stats().lastCommit).toBe(4);
  });

  test("conflicts with a write of the same row", async () => {
    const blindly = (tx: Transaction) => {
      tx.table("accounts", Account).upsert({ id: 0, balance: 1 });
      more(tx);
    };
    const commit = commitLosing(blindly, (tx) => deposit(tx, 0, 5));
    await expect(commit).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
    expect(await balances(one)).toEqual([105, 100, 100]);
  });

  test("conflicts with a write of a row that it has read", async () => {
    const body = (tx: Transaction) => {
      tx.table("accounts", Account).get(1);
      depositTo(0)(tx);
    };
    const commit = commitLosing(body, (tx) => deposit(tx, 1, 5));
    await expect(commit).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
  });

  test.each<[string, (tx: Transaction) => void]>([
    ["deletion of the table", (tx) => tx.delete("accounts")],
    ["write of the whole table", (tx) => tx.write("accounts", Account.toBatch([]))],
  ])("conflicts with a %s", async (_, winner) => {
    await expect(commitLosing(depositTo(0), winner)).rejects.toMatchObject({ retryable: true });
  });

  test.each<[string, (tx: Transaction) => void]>([
    ["a row that it writes", (tx) => deposit(tx, 0, 5)],
    ["a row that it has read", (tx) => deposit(tx, 2, 5)],
    ["the whole table", (tx) => tx.write("accounts", tx.read("accounts")!)],
  ])("conflicts with a write of %s after many other commits", async (_, last) => {
    const tx = one.begin();
    tx.table("accounts", Account).get(2);
    depositTo(0)(tx);
    for (let i = 0; i < 200; i++) void commitNow(other, (winner) => deposit(winner, 1, 1));
    void commitNow(other, last);
    await expect(tx.commit()).rejects.toMatchObject({ retryable: true });
    expect(await balances(one)).toEqual(await balances(other));
  });

  test("replaces no entry after the log has wrapped around", async () => {
    using _ = beforeFirstSwap(() => {
      for (let i = 0; i < 2 * SLOTS; i++) void commitNow(other, (tx) => deposit(tx, 1, 1));
    });
    await commitNow(one, depositTo(0));
    for (const db of [one, other]) expect(await balances(db)).toEqual([101, 100 + 2 * SLOTS, 100]);
  });
});

test("a commit that lags many others conflicts with a change of rows by another key column", async () => {
  const ByBalance = rowType({ id: new Int32(), balance: new Float64() }, { key: "balance" });
  const upsert = (tx: Transaction, id: number, balance: number, keyColumn: string) =>
    tx.upsert("pairs", Account.toBatch([{ id, balance }]), { keyColumn });
  for (const _ of [1, 2]) await other.transact((tx) => upsert(tx, 0, 100, "id"));
  const byId = other.begin({ isolation: "repeatable-read", onConflict: "replace" });
  upsert(byId, 0, 101, "id");
  await other.transact((tx) => upsert(tx, 1, 200, "balance"));
  const tx = one.begin();
  expect(tx.table("pairs", ByBalance).get(100)).toEqual({ id: 0, balance: 100 });
  upsert(tx, 7, 100, "balance");
  for (let i = 0; i < 200; i++) void commitNow(other, (winner) => deposit(winner, 1, 1));
  await byId.commit();
  await expect(tx.commit()).rejects.toMatchObject({ retryable: true });
});

test("a protection conflicts with a concurrent write in another member, and gets no timestamp", async () => {
  const writer = one.begin({ isolation: "repeatable-read" });
  writer.write("key", filled(1));
  await commitNow(other, (tx) => tx.ensure("key"));
  await expect(writer.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  expect(one.stats().lastCommit).toBe(2);
});

test("deleting an absent row conflicts with a concurrent insert of it", async () => {
  const insert = (tx: Transaction) => tx.table("accounts", Account).upsert({ id: 9, balance: 1 });
  const commit = commitLosing(insert, (tx) => tx.table("accounts", Account).delete(9));
  await expect(commit).rejects.toMatchObject({ retryable: true });
});

test("a unique value that the winner has taken is rejected before the swap", async () => {
  const indexes = { byBalance: { on: ["balance"], unique: true } };
  await one.transact((tx) => tx.defineTable("unique", { schema: Account.schema, key: "id", indexes }));
  const put = (id: number) => (tx: Transaction) => tx.table("unique", Account).upsert({ id, balance: 7 });
  await expect(commitLosing(put(1), put(2))).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  for (const db of [one, other]) {
    expect(await db.transact((tx) => [...tx.table("unique", Account).rows()])).toEqual([
      { id: 2, balance: 7 },
    ]);
  }
});

test("an index that is built incrementally includes the rows of a commit that wins the slot", async () => {
  await createAccounts(one, 30_000);
  using _ = beforeFirstSwap(() => void commitNow(other, (tx) => deposit(tx, 17, 1)));
  const indexes = { byBalance: { on: ["balance"] } };
  await one.transact((tx) => tx.defineTable("accounts", { key: "id", indexes }));
  for (const db of [one, other]) {
    const found = await db.transact((tx) => tx.table("accounts").by("byBalance").get(101));
    expect(found).toEqual({ id: 17, balance: 101 });
  }
});

test("a reader does not use an entry that is overwritten while it reads", async () => {
  void commitNow(other, (tx) => deposit(tx, 0, 1));
  using _ = afterSlotLoad(1, () => {
    for (let i = 0; i < 4 * SLOTS; i++) void commitNow(other, (tx) => deposit(tx, 1, 1));
  });
  expect(await balances(one)).toEqual([101, 100 + 4 * SLOTS, 100]);
});

test("begin returns although another member appends as fast as this one replays", () => {
  const append = () => void commitNow(other, (tx) => deposit(tx, 1, 1));
  for (let i = 0; i < 100; i++) append();
  const { advance } = Ring.prototype;
  let [appended, isAppending] = [0, false];
  Ring.prototype.advance = function (this: Ring) {
    if (!isAppending && appended++ < 10_000) {
      isAppending = true;
      append();
      isAppending = false;
    }
    advance.call(this);
  };
  try {
    using tx = one.begin();
    expect(tx.table("accounts", Account).get(1)!.balance).toBeGreaterThanOrEqual(200);
  } finally {
    Ring.prototype.advance = advance;
  }
  expect(appended).toBeLessThan(1000);
});

test("a parked transaction finds a commit whose notification never comes", async () => {
  const isChanged = (tx: Transaction) => check(tx, tx.table("accounts", Account).get(0)!.balance > 100);
  const woken = one.transact(isChanged, { timeout: 10_000 });
  // Lets the notifications of the set-up pass.
  for (let turn = 0; turn < 5; turn++) await sleep(5);
  const { notify } = Atomics;
  Atomics.notify = () => 0;
  // This entry has no attachment, whose message would wake the member too.
  void commitNow(other, (tx) => deposit(tx, 0, 1));
  Atomics.notify = notify;
  await woken;
});

test("a member that joins during a swap gets the attachments of that commit", async () => {
  await using late = await SharedKhonsu.join(one.handle);
  const { control, records } = new SharedMemory(one.handle.layout, one.handle.buffer);
  // Repeats the admission: the member is inactive until `other` answers its request.
  records[2]![Field.status] = Status.absent;
  using _ = beforeFirstSwap(() => {
    records[2]![Field.wantsCheckpoint] = 1;
    control[Control.attention] = 1;
    other.stats();
  });
  void commitNow(one, (tx) => tx.write("large", filled(7, 10_000)));
  using tx = late.begin();
  expect(numberAt(tx, "large")).toBe(7);
});

test("a commit that keeps losing takes the priority, which expires", async () => {
  let wins = 0;
  let paused = 0;
  const { wait } = Atomics;
  Atomics.wait = ((...values: Parameters<typeof wait>) => {
    paused++;
    return wait(...values);
  }) as typeof wait;
  try {
    // The holder cannot release the priority while the other member runs, so that one waits for the expiry.
    using _ = beforeSwaps(() => {
      if (paused === 0 && wins++ < 1000) void commitNow(other, (tx) => deposit(tx, 1, 1));
    });
    await commitNow(one, (tx) => tx.write("slow", filled(1)));
  } finally {
    Atomics.wait = wait;
  }
  expect(paused).toBeGreaterThan(0);
  expect(await look(other, "slow")).toBe(1);
});

test("a resolver can begin a transaction, which replays nothing, but cannot commit writes", async () => {
  let nested: Promise<unknown> | undefined;
  const tx = one.begin({
    onConflict: () => {
      void commitNow(other, (late) => late.write("late", filled(1)));
      nested ??= commitNow(one, (inner) => {
        expect(inner.has("late")).toBe(false);
        deposit(inner, 0, 1);
      });
      return "drop";
    },
  });
  tx.write("key", filled(1));
  await commitNow(other, (winner) => winner.write("key", filled(2)));
  await tx.commit();
  await expect(nested).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_BUSY" });
});
