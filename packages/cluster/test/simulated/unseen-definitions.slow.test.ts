/** Writes and refusals of a client that has not seen the definition which a table has at the commit. */
import type { ClusterSession } from "@khonsu/cluster";
import { Khonsu, optional, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { CommitCoordinator } from "../../src/ports/shard-access.ts";

type Store = Pick<ClusterSession, "begin" | "transact">;
type Call = (tx: TransactionContext) => unknown;

const COLUMNS = { id: new Int32(), code: new Int32() };
const Item = rowType(COLUMNS, { key: "id" });
const Unique = rowType(COLUMNS, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });
const ByCode = rowType(COLUMNS, { key: "code" });
const Priced = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id" });
const NULL_PRICE = { id: 1, code: 4, price: null };
const REPLACING = { isolation: "repeatable-read", onConflict: "replace" } as const;

function inSession(run: (store: Store, coordinator: CommitCoordinator) => Promise<void>): Promise<void> {
  return inCluster({}, (cluster) =>
    cluster.runtime.settle(run(cluster.node(1).session(), cluster.node(1).coordinators)),
  );
}

async function inBothStores(run: (store: Store) => Promise<void>): Promise<void> {
  await using db = await Khonsu.open();
  await run(db as unknown as Store);
  await inSession(run);
}

describe.each([REPLACING, { ...REPLACING, isolation: "read-committed" }] as const)(
  "TB-3, $isolation",
  (options) => {
    const addItem: Call = (tx) => tx.table("t", Item).upsert({ id: 2, code: 2 });
    const addNull: Call = (tx) => tx.table("t", Priced).upsert(NULL_PRICE);
    const addBatch: Call = (tx) => tx.upsert("t", Item.toBatch([{ id: 2, code: 2 }]));
    const look: Call = (tx) => tx.describeTable("t");
    const fill: Call = async (tx) => {
      await tx.defineTable("t", Priced);
      tx.table("t", Priced).upsert({ id: 1, code: 7, price: 7 });
    };
    const programs: Record<string, Call[]> = {
      "blind rows": [addItem, addNull],
      rows: [look, addItem, addNull],
      "an update": [
        (tx) => tx.table("t", Item).upsert({ id: 1, code: 4 }),
        look,
        (tx) => tx.table("t", Priced).update(1, { price: null }),
      ],
      "a batch and mixed rows": [look, addBatch, addItem, addNull],
      "a definition and mixed rows": [(tx) => tx.defineTable("t", Item), addItem, addNull],
      "a definition": [(tx) => tx.defineTable("t", Item), addNull],
    };

    test.each(Object.entries(programs))("a null applies only if another creates the column: %s", (_, calls) =>
      inBothStores(async (store) => {
        for (const isFilled of [true, false]) {
          await using tx = store.begin(options);
          for (const call of calls) await call(tx);
          if (isFilled) await store.transact(fill);
          await tx.commit();
          const row = await store.transact((last) => last.read("t"));
          expect(
            row!
              .toArray()
              .find(({ id }) => id === 1)!
              .toJSON(),
          ).toEqual(isFilled ? NULL_PRICE : { id: 1, code: 4 });
          await store.transact((last) => last.delete("t"));
        }
      }),
    );

    test("a null applies to a table that is created while the commit is in flight", () =>
      inSession(async (store, coordinator) => {
        const commit = coordinator.commit.bind(coordinator);
        using _ = vi
          .spyOn(coordinator, "commit")
          .mockImplementationOnce((...request) => store.transact(fill).then(() => commit(...request)));
        await store.transact(async (tx) => {
          for (const call of programs.rows!) await call(tx);
        }, options);
        expect(await store.transact((tx) => tx.table("t").get(1))).toEqual(NULL_PRICE);
      }));

    test("concurrent creators all commit", () =>
      inSession(async (store) => {
        const create = async (id: number) => {
          await using tx = store.begin(options);
          for (const call of [look, addItem]) await call(tx);
          tx.table("t", Priced).upsert({ ...NULL_PRICE, id });
          await tx.commit();
        };
        await Promise.all([3, 4, 5, 6].map(create));
        expect(await store.transact((tx) => tx.read("t"))).toMatchObject({ numRows: 5, numCols: 2 });
      }));

    test("a unique index does not see a merged row without its null", () =>
      inBothStores(async (store) => {
        const indexes = { both: { on: ["code", "price"], unique: true } } as const;
        const Indexed = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id", indexes });
        await store.transact((tx) => tx.defineTable("t", Item));
        await using tx = store.begin(options);
        await look(tx);
        tx.append("t", Item.toBatch([{ id: 100, code: 100 }]));
        addNull(tx);
        await store.transact(async (other) => {
          await other.defineTable("t", Indexed);
          for (const id of [1, 4]) other.table("t", Priced).upsert({ id, code: id, price: 7 });
        });
        await tx.commit();
        expect(await store.transact((last) => last.table("t").get(1))).toEqual(NULL_PRICE);
      }));

    test("a null is refused if the column arrives as a required one", () =>
      inSession(async (store) => {
        const Required = rowType({ ...COLUMNS, price: new Int32() }, { key: "id" });
        await store.transact((tx) => tx.defineTable("t", Item));
        await using tx = store.begin(options);
        for (const call of [look, addNull]) await call(tx);
        await store.transact(fill);
        await store.transact((other) => other.defineTable("t", Required));
        await expect(async () => tx.commit()).rejects.toMatchObject({ code: "KHONSU_SCHEMA_MISMATCH" });
      }));
  },
);

describe("TB-3: a merge of rows with and without a null for an absent column", () => {
  const ids = Array.from({ length: 40 }, (_, i) => 40 - i);
  const alternate = (tx: TransactionContext, shift: number): void => {
    for (const id of ids)
      if (id % 2 === 0) tx.table("t", Item).upsert({ id, code: id + shift });
      else tx.table("t", Priced).upsert({ id, code: id + shift, price: null });
  };

  test("keeps their order", () =>
    inSession(async (store) => {
      await store.transact((tx) => tx.defineTable("t", Item));
      await store.transact((tx) => tx.defineTable("t", Unique).then(() => alternate(tx, 0)), REPLACING);
      expect(Item.rows((await store.transact((tx) => tx.read("t")))!).map(({ id }) => id)).toEqual(ids);
    }));

  test("may pass unique values between them in a new table", () =>
    inBothStores(async (store) => {
      await store.transact(async (tx) => {
        await tx.defineTable("t", Unique);
        tx.append("t", Item.toBatch(ids.map((id) => ({ id, code: id }))));
        alternate(tx, -1);
      }, REPLACING);
      expect(await store.transact((tx) => tx.table("t").get(7))).toEqual({ id: 7, code: 6 });
    }));
});

describe("RW-21: a refusal by a key that was looked up without a snapshot", () => {
  const sameCode = Item.toBatch([1, 2].map((id) => ({ id, code: 1 })));
  /** Rows with the same `id` make the client ask for the key of the table. */
  const peekIn =
    (store: Store): Call =>
    async (tx) => {
      const sameId = Item.toBatch([1, 2].map((code) => ({ id: 1, code })));
      tx.savepoint("s");
      tx.upsert("t", sameId);
      // Waits for the response, without a read that would take the snapshot.
      for (let i = 0; i < 4; i++) await store.transact((other) => other.delete("pause"));
      tx.rollbackTo("s");
    };
  const refuse: Call = (tx) => expect(() => tx.upsert("t", sameCode)).toThrow();
  const read: Call = (tx) => tx.read("failures");
  const drop: Call = (tx) => tx.delete("t");
  const addRow: Call = (tx) => tx.table("t", ByCode).upsert({ id: 9, code: 9 });

  test.each([
    "peek refuse other",
    "peek refuse other read",
    "peek other read refuse",
    "read peek refuse other",
  ])("conflicts only with a change of the definition: %s", (order) =>
    inSession(async (store) => {
      await store.transact((tx) => tx.defineTable("t", ByCode));
      for (const change of [addRow, drop]) {
        const other: Call = () => store.transact((tx) => tx.read("failures").then(() => change(tx)));
        const calls: Record<string, Call> = { peek: peekIn(store), refuse, read, other };
        await using tx = store.begin();
        for (const name of order.split(" ")) await calls[name]!(tx);
        tx.write("failures", sameCode);
        if (change === addRow) await tx.commit();
        else await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
      }
    }),
  );

  describe.each(["a", "b"])("beside a write of %s", (key) => {
    const put =
      (code: number, onConflict: "fail" | "ignore" = "fail"): Call =>
      (tx) =>
        tx.table(key, Item, { onConflict }).upsert({ id: 1, code });
    const get: Call = (tx) => tx.table(key, Item).get(1);
    async function refused(store: Store) {
      await store.transact((tx) => tx.defineTable("t", ByCode).then(() => tx.defineTable(key, Item)));
      const tx = store.begin();
      for (const call of [peekIn(store), refuse, () => store.transact(put(10))]) await call(tx);
      return tx;
    }

    test.each<[string, Call[]]>([
      // The snapshot has to come from the shard of the key, since the clock of another may be behind.
      ["ignore", [(tx) => tx.table(key, Item).get(2), put(11, "ignore")]],
      ["blind ignore", [put(11, "ignore")]],
      ["read and write", [get, put(11)]],
    ])("does not conflict with a commit before the snapshot: %s", (_, calls) =>
      inSession(async (store) => {
        await using tx = await refused(store);
        for (const call of calls) await call(tx);
        await tx.commit();
        expect(await store.transact(get)).toEqual({ id: 1, code: 11 });
      }),
    );

    test("leaves a blind write without a baseline", () =>
      inSession(async (store, coordinator) => {
        await using tx = await refused(store);
        put(11)(tx);
        const commit = coordinator.commit.bind(coordinator);
        using _ = vi
          .spyOn(coordinator, "commit")
          .mockImplementationOnce((...request) => store.transact(put(12)).then(() => commit(...request)));
        await tx.commit();
        expect(await store.transact(get)).toEqual({ id: 1, code: 11 });
      }));

    test.each([true, false])("commits after minutes, with reads: %s", (hasReads) =>
      inCluster({}, (cluster) => {
        const run = async (store: Store) => {
          await using tx = await refused(store);
          for (let i = 0; i < 130; i++) {
            await store.transact(put(i));
            if (hasReads) await tx.read(`c${i}`);
            await cluster.runtime.sleep(1000);
          }
          (hasReads ? addRow : put(11))(tx);
          await expect(tx.commit()).resolves.toBeDefined();
        };
        return cluster.runtime.settle(run(cluster.node(1).session()), 1e6);
      }),
    );
  });

  test.each(["validate", "commit"] as const)("is checked by %s without writes", (end) =>
    inSession(async (store) => {
      await store.transact((tx) => tx.defineTable("t", ByCode));
      await using tx = store.begin();
      for (const call of [peekIn(store), refuse, () => store.transact(drop), read]) await call(tx);
      await expect(tx[end]()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
    }),
  );

  test.each(["serializable", "read-committed"] as const)("ends a wait under %s", (isolation) =>
    inSession(async (store) => {
      for (const last of [() => {}, read]) {
        await store.transact((tx) => tx.defineTable("t", ByCode));
        let attempts = 0;
        const body: Call = async (tx) => {
          if (++attempts > 1) return;
          for (const call of [peekIn(store), refuse, () => store.transact(drop), last]) await call(tx);
          tx.retry();
        };
        await store.transact(body, { isolation });
        expect(attempts).toBe(2);
      }
    }),
  );
});
