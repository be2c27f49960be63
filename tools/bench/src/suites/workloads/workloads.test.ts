/**
 * Each workload checks its store against its own accounts. The tests tamper with a store in the way that a
 * lost update or a half-written transaction would, and expect the check to find it.
 */
import { Khonsu, type TransactionContext } from "@khonsu/core";
import { expect, test } from "vitest";
import { lmdbRecords } from "../../peers/lmdb-records.ts";
import { sqliteRecords } from "../../peers/sqlite-records.ts";
import { callers } from "../../workloads/callers.ts";
import { RecordType } from "../../workloads/record-type.ts";
import { batchStore, type Columns, type RecordWorkload } from "../../workloads/records.ts";
import { SmallBank } from "../../workloads/smallbank.ts";
import { Ycsb } from "../../workloads/ycsb.ts";

const ACCOUNT = new RecordType({ customer: "int32", cents: "float64" });

test.each(["A", "B", "C", "D", "E", "F"] as const)("YCSB %s leaves the expected data", async (letter) => {
  await using db = await Khonsu.open({ detectLeaks: false, maxRetries: 1000 });
  const workload = new Ycsb(letter, 100);
  const store = batchStore(workload.type, db);
  await workload.load(store);
  await callers(workload, 8, (unit) => unit(store))(100, []);
  await workload.check(store);
});

/** Changes the data after a run, and expects the check to name the condition that does not hold. */
async function expectFound<S extends Columns>(
  workload: RecordWorkload<S>,
  tamper: (tx: TransactionContext) => Promise<void>,
  message: string,
): Promise<void> {
  await using db = await Khonsu.open({ detectLeaks: false });
  const store = batchStore(workload.type, db);
  await workload.load(store);
  await callers(workload, 4, (unit) => unit(store))(60, []);
  await workload.check(store);
  await db.transact(tamper);
  await expect(workload.check(store)).rejects.toThrow(message);
}

test("SmallBank detects lost money, and YCSB a lost record", async () => {
  await expectFound(
    new SmallBank({ customers: 20, hot: 5 }),
    async (tx) => tx.write("customer 3/savings", ACCOUNT.batch({ customer: 3, cents: 1 })),
    "the sum of all accounts",
  );
  await expectFound(
    new Ycsb("A", 50),
    async (tx) => {
      for await (const [record] of tx.scan({ prefix: "user", limit: 1 })) tx.delete(record);
    },
    "records",
  );
});

test.each([
  ["sqlite", sqliteRecords],
  ["lmdb", lmdbRecords],
] as const)("the peer %s runs the same bodies, and a failed transaction has no effect", async (_, open) => {
  const workload = new SmallBank({ customers: 20, hot: 5 });
  const store = await open(workload.type);
  await workload.load(store);
  await callers(workload, 4, (unit) => unit(store))(200, []);
  await workload.check(store);
  const failing = store.transact(async (accounts) => {
    accounts.put("customer 3/savings", { customer: 3, cents: 1 });
    await Promise.reject(new Error("on purpose"));
  });
  await expect(failing).rejects.toThrow("on purpose");
  await workload.check(store);
  await store.transact(async (accounts) => accounts.put("customer 3/savings", { customer: 3, cents: 1 }));
  await expect(workload.check(store)).rejects.toThrow("the sum of all accounts");
  if (Symbol.asyncDispose in store) await store[Symbol.asyncDispose]();
  else store[Symbol.dispose]();
});
