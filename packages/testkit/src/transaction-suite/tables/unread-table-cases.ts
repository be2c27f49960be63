/**
 * Operations that follow a transaction's own write of a table that it has not read. The client of a cluster
 * does not know the definition then (TB-2 in docs/internals/spec/tables.md).
 */
import assert from "node:assert/strict";
import { rowType, type TransactionContext } from "@khonsu/core";
import { interleave } from "../interleave.ts";
import { type Cases, run } from "../steps.ts";
import { allOrders, codeOfCall, idsOf, ORDER_COLUMNS, Order, openOrders, order, VIOLATED } from "./orders.ts";

const { note: _, ...REQUIRED_COLUMNS } = ORDER_COLUMNS;
const Unindexed = rowType(ORDER_COLUMNS, { key: "id" });
const Short = rowType(REQUIRED_COLUMNS, { key: "id" });
const ByNumber = rowType(ORDER_COLUMNS, { key: "number" });

const rowsOf = (tx: TransactionContext) => tx.table("orders", Unindexed);
const whole = (...ids: number[]) => Order.toBatch(ids.map((id) => order(id)));
const short = (id: number) => Short.toBatch([{ id, customer: 1, number: `n${id}` }]);

type Step = (tx: TransactionContext) => unknown;

export const UNREAD_TABLE_CASES: Cases = {
  "TB-3: an update of a row that the transaction has deleted has to fit the table too": async (stores) => {
    await run(stores, (tx) => tx.write("plain", short(1)));
    const code = await run(stores, async (tx) => {
      await tx.table("plain", Short).delete(1);
      return codeOfCall(() => tx.table("plain", Unindexed).update(1, { note: "none" }));
    });
    assert.equal(code, "KHONSU_SCHEMA_MISMATCH");
  },

  "TB-6: insert and update reject a unique value at once, also after the transaction's own write": async (
    stores,
  ) => {
    const schedules: [write: Step, change: Step, ids: number[]][] = [
      [(tx) => tx.write("orders", whole(1, 2)), (tx) => rowsOf(tx).insert(order(3, 1, "n1")), [1, 2]],
      [(tx) => tx.write("orders", whole(1, 2)), (tx) => rowsOf(tx).update(2, { number: "n1" }), [1, 2]],
      [(tx) => rowsOf(tx).upsert(order(2)), (tx) => rowsOf(tx).update(2, { number: "n1" }), [1, 2]],
      [(tx) => rowsOf(tx).delete(2), (tx) => rowsOf(tx).insert(order(2, 1, "n1")), [1]],
    ];
    for (const [write, change, ids] of schedules) {
      await openOrders(stores, [order(1), order(2)]);
      const code = await run(stores, async (tx) => {
        await write(tx);
        return codeOfCall(() => change(tx));
      });
      assert.equal(code, VIOLATED, `${write}, ${change}`);
      assert.deepEqual(idsOf(await allOrders(stores)), ids);
    }
  },

  "TB-2: a table keeps the optional columns that a written batch lacks": async (stores) => {
    await openOrders(stores);
    const noted = { ...order(2), note: "call first" };
    const names = await run(stores, async (tx) => {
      tx.write("orders", short(1));
      await rowsOf(tx).insert(noted);
      tx.append("orders", short(3));
      tx.upsert("orders", short(2));
      return (await tx.read("orders"))!.schema.names;
    });
    assert.deepEqual(names, Object.keys(ORDER_COLUMNS));
    assert.deepEqual(await allOrders(stores), [order(1), noted, order(3)]);
  },

  "a synchronous write that does not fit an earlier one throws at once": async (stores) => {
    await run(stores, (tx) => tx.delete("orders"));
    await run(stores, (tx) => {
      tx.write("orders", short(1));
      assert.throws(() => tx.append("orders", whole(3)), { code: "KHONSU_SCHEMA_MISMATCH" });
    });
    assert.deepEqual(idsOf(await allOrders(stores)), [1]);
  },

  "IS-14: the calls within the function of an update take effect in their order": async (stores) => {
    await openOrders(stores);
    await run(stores, (tx) =>
      tx.update("other", () => {
        void rowsOf(tx).insert(order(1));
        tx.write("orders", whole(2));
        return undefined;
      }),
    );
    assert.deepEqual(idsOf(await allOrders(stores)), [2]);
  },

  "TB-2: a row type with another key cannot change a table that the transaction has written": async (
    stores,
  ) => {
    await openOrders(stores);
    const code = await run(stores, (tx) => {
      tx.write("orders", whole(1, 2));
      return codeOfCall(() => tx.table("orders", ByNumber).delete("n2"));
    });
    assert.equal(code, "KHONSU_SCHEMA_MISMATCH");
    assert.deepEqual(await allOrders(stores), [order(1), order(2)]);
  },

  "RW-11: an insert into a written value does not count as reading the key": async (stores) => {
    await run(stores, (tx) => tx.delete("orders"));
    await run(stores, (tx) => tx.defineTable("orders", Unindexed));
    const attempts = await interleave(stores, {
      before: async (tx) => {
        tx.write("orders", whole(1));
        await rowsOf(tx).insert(order(2));
      },
      other: (tx) => tx.append("orders", whole(3)),
      after: () => {},
      options: { isolation: "read-committed", onConflict: "ignore" },
    });
    assert.deepEqual([attempts, idsOf(await allOrders(stores))], [1, [1, 2]]);
  },

  "a handle without a row type uses the key that the transaction has declared": async (stores) => {
    await run(stores, (tx) => tx.delete("orders"));
    const found = await run(stores, (tx) => {
      tx.table("orders", ByNumber).upsert(order(2));
      return tx.table("orders").get("n2");
    });
    assert.deepEqual({ ...found }, order(2));
  },
};
