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
    const noted = { ...order(2), note: "call first" };
    const additions: Step[] = [
      (tx) => rowsOf(tx).insert(noted),
      (tx) => rowsOf(tx).upsert(noted),
      (tx) => tx.append("orders", Order.toBatch([noted])),
      (tx) => tx.upsert("orders", Order.toBatch([noted])),
    ];
    for (const first of ["write", "append"] as const) {
      for (const add of additions) {
        await openOrders(stores);
        await run(stores, async (tx) => {
          tx[first]("orders", short(1));
          await add(tx);
        });
        assert.deepEqual(await allOrders(stores), [order(1), noted], `${first}, ${add}`);
      }
    }
    const names = await run(stores, async (tx) => {
      tx.write("orders", short(1));
      return (await tx.read("orders"))!.schema.names;
    });
    assert.deepEqual(names, Object.keys(ORDER_COLUMNS));
  },

  "TB-3: a batch may lack optional columns that an earlier one had": async (stores) => {
    for (const first of ["write", "append", "upsert"] as const) {
      for (const second of ["append", "upsert"] as const) {
        await openOrders(stores);
        await run(stores, (tx) => {
          tx[first]("orders", whole(1), { keyColumn: "id" });
          tx[second]("orders", short(2), { keyColumn: "id" });
        });
        assert.deepEqual(await allOrders(stores), [order(1), order(2)], `${first}, ${second}`);
      }
    }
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

  "a handle without a row type uses the key of the transaction's last row write": async (stores) => {
    await run(stores, (tx) => tx.delete("orders"));
    await run(stores, (tx) => tx.table("orders", ByNumber).upsert(order(1)));
    const found = await run(stores, (tx) => {
      rowsOf(tx).upsert(order(2));
      return tx.table("orders").get(2);
    });
    assert.deepEqual({ ...found }, order(2));
  },
};
