/** TX-58: a transaction that writes one table through several row types. */
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import fc from "fast-check";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { LATEST_VERSION, TABLES_VERSION } from "../../src/shard/transaction.ts";

const COLUMNS = { id: new Int32(), code: new Int32() };
const PRICED = { ...COLUMNS, price: optional(new Int32()) };
const Item = rowType(COLUMNS, { key: "id" });
const Priced = rowType(PRICED, { key: "id" });
const Unique = rowType(PRICED, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });

const item = (id, code) => (tx) => tx.table("t", Item).upsert({ id, code });
const priced = (id, code, price) => (tx) => tx.table("t", Priced).upsert({ id, code, price });
const look = (tx) => tx.describeTable("t");
const append = (tx) => tx.append("t", Priced.toBatch([{ id: 9, code: 9, price: 9 }]));
const undone = (call) => async (tx) => {
  tx.savepoint("s");
  await call(tx);
  tx.rollbackTo("s");
};
const STARTS = {
  absent: [],
  narrow: [item(1, 1), item(2, 2)],
  wide: [priced(1, 1, 7), priced(2, 2, 7)],
  unique: [(tx) => tx.defineTable("t", Unique), priced(1, 1, 7), priced(2, 2, 7)],
};

function inSession(run, featureVersion = LATEST_VERSION) {
  return inCluster({ featureVersionOf: () => featureVersion }, (cluster) =>
    cluster.runtime.settle(run(cluster.node(1).session()), 1e7),
  );
}

function commit(store, calls) {
  return store.transact(async (tx) => {
    const results = [];
    for (const call of calls) results.push(await call(tx));
    return results;
  });
}

async function outcomeOf(store, start, calls) {
  await store.transact((tx) => tx.delete("t"));
  await commit(store, STARTS[start]);
  const results = await commit(store, calls).catch((error) => error.code ?? Promise.reject(error));
  const table = await store.transact((tx) => tx.read("t"));
  const rows = table?.toArray().map((row) => row.toArray().join());
  return { results, columns: table?.schema.names, rows: rows?.sort().join(" ") };
}

test.each([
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
    await commit(store, STARTS.unique);
    await using tx = store.begin();
    await tx.table("t", Item).update(1, { code: 5 });
    await commit(store, [item(2, 6), priced(3, 7, null)]);
    await expect(tx.commit()).resolves.toBeDefined();
  }));

test.each([TABLES_VERSION, 6])("a shard of feature version %i takes them", (version) =>
  inSession(async (store) => {
    const expected = { absent: "1,3 2,4", narrow: "1,3 2,4", wide: "1,3,7 2,4,", unique: "1,3,7 2,4," };
    for (const [start, rows] of Object.entries(expected))
      for (const first of [() => {}, look])
        expect((await outcomeOf(store, start, [first, item(1, 3), priced(2, 4, null)])).rows).toBe(rows);
  }, version),
);

test("random programs end as in the embedded store", async () => {
  await using db = await Khonsu.open();
  const small = fc.integer({ min: 1, max: 4 });
  const methods = fc.constantFrom("upsert", "upsert", "upsert", "insert", "update", "delete", "get");
  const programs = fc.array(fc.tuple(methods, fc.boolean(), small, small), { minLength: 2, maxLength: 6 });
  const callOf =
    ([method, isPriced, id, code]) =>
    (tx) => {
      const table = tx.table("t", isPriced ? Priced : Item);
      const values = isPriced ? { code, price: null } : { code };
      return method.endsWith("sert") ? table[method]({ id, ...values }) : table[method](id, values);
    };
  await inSession((store) =>
    fc.assert(
      fc.asyncProperty(fc.constantFrom(...Object.keys(STARTS)), programs, async (start, program) => {
        const calls = program.map(callOf);
        expect(await outcomeOf(store, start, calls)).toEqual(await outcomeOf(db, start, calls));
      }),
    ),
  );
});
