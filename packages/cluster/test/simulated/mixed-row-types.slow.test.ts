/** TX-58: a transaction that writes one table through several row types. */
import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { ClientRows } from "../../src/values/client-rows.ts";

type Store = ClusterSession;
type Call = (tx: ClusterTransaction) => unknown;

const COLUMNS = { id: new Int32(), code: new Int32() };
const PRICED = { ...COLUMNS, price: optional(new Int32()) };
const Item = rowType(COLUMNS, { key: "id" });
const Priced = rowType(PRICED, { key: "id" });
const Unique = rowType(PRICED, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });

const item =
  (id: number, code: number): Call =>
  (tx) =>
    tx.table("t", Item).upsert({ id, code });
const priced =
  (id: number, code: number, price: number | null): Call =>
  (tx) =>
    tx.table("t", Priced).upsert({ id, code, price });
const look: Call = (tx) => tx.describeTable("t");
const append: Call = (tx) => tx.append("t", Priced.toBatch([{ id: 9, code: 9, price: 9 }]));
const undone =
  (call: Call): Call =>
  async (tx) => {
    tx.savepoint("s");
    await call(tx);
    tx.rollbackTo("s");
  };
const STARTS: Record<string, Call[]> = {
  absent: [],
  narrow: [item(1, 1), item(2, 2)],
  wide: [priced(1, 1, 7), priced(2, 2, 7)],
  unique: [(tx) => tx.defineTable("t", Unique), priced(1, 1, 7), priced(2, 2, 7)],
};

function inSession(run: (store: Store) => Promise<void>) {
  return inCluster({}, (cluster) => cluster.runtime.settle(run(cluster.node(1).session()), 1e7));
}

function commit(store: Store, calls: Call[]) {
  return store.transact(async (tx) => {
    const results = [];
    for (const call of calls) results.push(await call(tx));
    return results;
  });
}

async function outcomeOf(store: Store, start: string, calls: Call[]) {
  await store.transact((tx) => tx.delete("t"));
  await commit(store, STARTS[start]!);
  const results = await commit(store, calls).catch((error) => error.code ?? Promise.reject(error));
  const table = await store.transact((tx) => tx.read("t"));
  const rows = table?.toArray().map((row) => row.toArray().join());
  return { results, columns: table?.schema.names, rows: rows?.sort().join(" ") };
}

test.each<[string, Call[], string]>([
  ["unique", [item(1, 2), priced(2, 1, 8)], "1,2,7 2,1,8"],
  ["absent", [look, priced(1, 1, 5), item(2, 2)], "1,1,5 2,2,"],
  ["absent", [priced(1, 1, 5), item(2, 2)], "1,1,5 2,2,"],
  ["absent", [item(1, 1), priced(2, 2, null)], "1,1 2,2"],
  ["absent", [item(1, 1), priced(1, 2, null)], "1,2"],
  ["absent", [(tx) => tx.table("t", Item).delete(3), undone(item(1, 1)), priced(2, 2, 5)], "2,2,5"],
])("the rows are one change, and the first gives a new table its columns: %#", (start, calls, rows) =>
  inSession(async (store) => expect((await outcomeOf(store, start, calls)).rows).toBe(rows)),
);

test("they may swap unique values after an append", () =>
  inSession(async (store) => {
    const { rows } = await outcomeOf(store, "unique", [append, item(1, 2), priced(2, 1, 8)]);
    expect(rows).toBe("1,2,7 2,1,8 9,9,9");
  }));

test("they do not conflict with the writer of another row", () =>
  inSession(async (store) => {
    await commit(store, STARTS.unique!);
    await using tx = store.begin();
    await tx.table("t", Item).update(1, { code: 5 });
    await commit(store, [item(2, 6), priced(3, 7, null)]);
    await expect(tx.commit()).resolves.toBeDefined();
  }));

test("random programs end as in the embedded store", async () => {
  await using db = await Khonsu.open();
  const small = fc.integer({ min: 1, max: 4 });
  const methods = fc.constantFrom("upsert", "upsert", "upsert", "insert", "update", "delete", "get");
  const programs = fc.array(fc.tuple(methods, fc.boolean(), small, small), { minLength: 2, maxLength: 6 });
  const callOf =
    ([method, isPriced, id, code]: [string, boolean, number, number]): Call =>
    (tx) => {
      const table = tx.table("t", isPriced ? Priced : (Item as never));
      const values = isPriced ? { code, price: null } : { code };
      return Reflect.get(table, method).apply(
        table,
        method.endsWith("sert") ? [{ id, ...values }] : [id, values],
      );
    };
  await inSession(
    async (store) =>
      await fc.assert(
        fc.property(fc.constantFrom(...Object.keys(STARTS)), programs, async (start, program) => {
          const calls = program.map(callOf);
          expect(await outcomeOf(store, start, calls)).toEqual(await outcomeOf(db as never, start, calls));
        }),
      ),
  );
});

test("replace resolves their conflict", () =>
  inSession(async (store) => {
    await store.transact((first) => first.defineTable("t", Priced));
    await using tx = store.begin({ onConflict: "replace" });
    await tx.read("t2");
    for (const call of [item(1, 3), priced(3, 4, 5)]) call(tx);
    await commit(store, STARTS.wide!);
    await tx.commit();
    expect(await store.transact((last) => last.table("t", Priced).get(1))).toEqual({
      id: 1,
      code: 3,
      price: 7,
    });
  }));

test("a merge of alternating rows is not sent row by row", () =>
  inSession(async (store) => {
    const calls = Array.from({ length: 200 }, (_, id) => (id % 2 === 0 ? item(id, id) : priced(id, id, 1)));
    using projecting = vi.spyOn(ClientRows.prototype, "project");
    const { rows } = await outcomeOf(store, "absent", [append, ...calls]);
    expect([rows!.split(" ").length, projecting.mock.calls.length]).toEqual([200, 2]);
  }));

test("rollbacks of wider rows do not convert the others each time", () =>
  inSession(async (store) => {
    await commit(store, [(tx) => tx.defineTable("t", Priced), look]);
    await commit(store, [look]);
    using converting = vi.spyOn(ClientRows.prototype, "convertedTo");
    await commit(
      store,
      [1, 2, 3].flatMap((id) => [item(id, id), undone(priced(9, 9, 9))]),
    );
    expect(await store.transact((tx) => tx.table("t", Item).count())).toBe(3);
    expect(converting).toHaveBeenCalledOnce();
  }));

test("a new table that is declared after its first row is not planned again for each row", () =>
  inSession(async (store) => {
    using comparing = vi.spyOn(ClientRows.prototype, "hasColumnsOf");
    await commit(store, [item(0, 0), ...STARTS.unique!, priced(3, 3, 7), priced(4, 4, 7)]);
    const [last, beforeLast] = comparing.mock.calls.toReversed();
    expect(last![0] === beforeLast![0]).toBe(true);
  }));
