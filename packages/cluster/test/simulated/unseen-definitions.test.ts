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
      "a batch and a row": [look, addBatch, addNull],
      "an update": [
        (tx) => tx.table("t", Item).upsert({ id: 1, code: 4 }),
        look,
        (tx) => tx.table("t", Priced).update(1, { price: null }),
      ],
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

    test("a null applies to a table that is created between two requests of the commit", () =>
      inSession(async (store, coordinator) => {
        const commit = coordinator.commit.bind(coordinator);
        using _ = vi
          .spyOn(coordinator, "commit")
          .mockImplementationOnce(commit)
          .mockImplementationOnce((...request) => store.transact(fill).then(() => commit(...request)));
        await store.transact(async (tx) => {
          for (const call of programs.rows!) await call(tx);
        }, options);
        expect(await store.transact((tx) => tx.table("t").get(1))).toEqual(NULL_PRICE);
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

  test("keeps their order in few steps", () =>
    inSession(async (store, coordinator) => {
      await store.transact((tx) => tx.defineTable("t", Item));
      using commit = vi.spyOn(coordinator, "commit");
      await store.transact((tx) => tx.defineTable("t", Unique).then(() => alternate(tx, 0)), REPLACING);
      const [request] = commit.mock.calls[0]![1].values();
      expect(request!.writes[0]!.operation).toHaveProperty("steps.length", 3);
      expect(Item.rows((await store.transact((tx) => tx.read("t")))!).map(({ id }) => id)).toEqual(ids);
    }));

  test("may pass unique values between them", () =>
    inBothStores(async (store) => {
      await store.transact((tx) => tx.defineTable("t", Unique));
      for (const shift of [0, -1])
        await store.transact(async (tx) => {
          await tx.describeTable("t");
          tx.append("t", Item.toBatch([{ id: 100 + shift, code: 100 + shift }]));
          alternate(tx, shift);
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
