/**
 * Definitions, their changes and the types of values (TB-1, TB-3, TB-12 and TB-13 in
 * docs/internals/spec/tables.md).
 */
import assert from "node:assert/strict";
import { date, decimal, list, optional, rowType, struct, vector } from "@khonsu/core";
import { Dictionary, Int8, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { interleave } from "../interleave.ts";
import { type Cases, rejectsWith, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { allOrders, idsOf, ORDER_COLUMNS, Order, openOrders, order, ordersOf, VIOLATED } from "./orders.ts";

const PlainOrder = rowType(ORDER_COLUMNS, { key: "id" });

const NewOrder = rowType(
  { ...ORDER_COLUMNS, coupon: optional(new Utf8()) },
  { key: "id", indexes: { byCoupon: { on: ["coupon"] } } },
);

async function shapeOf(stores: SuiteStores): Promise<{ columns: string[]; indexes: string[] }> {
  const { columns, indexes } = (await run(stores, (tx) => tx.describeTable("orders")))!;
  return { columns: columns.map(({ name }) => name), indexes: Object.keys(indexes).sort() };
}

export const DEFINITION_CASES: Cases = {
  "TB-1: describeTable gives the stored definition, and tx.table uses it": async (stores) => {
    assert.equal(await run(stores, (tx) => tx.describeTable("orders")), undefined);
    await openOrders(stores, [order(1), order(2)]);
    const { key, indexes, rowCount, isDeclared } = (await run(stores, (tx) => tx.describeTable("orders")))!;
    assert.deepEqual([key, rowCount, isDeclared], [["id"], 2, true]);
    assert.deepEqual(indexes.byNumber, { on: ["number"], unique: true });
    await run(stores, (tx) => tx.table("orders").update(2, { note: "untyped" }));
    assert.equal((await run(stores, (tx) => tx.table("orders").by("byNumber").get("n2")))?.note, "untyped");
  },

  "TB-1: a changed definition is rolled back with its transaction": async (stores) => {
    await openOrders(stores, [order(1)]);
    const before = await shapeOf(stores);
    const failing = run(stores, async (tx) => {
      await tx.alterTable("orders", { drop: ["note"], dropIndexes: ["byNumber"] });
      throw new Error("no");
    });
    await assert.rejects(failing, { message: "no" });
    assert.deepEqual(await shapeOf(stores), before);
  },

  "TB-3: two versions of a program use one table": async (stores) => {
    await openOrders(stores, [order(1)]);
    assert.equal(
      (
        await run(stores, (tx) =>
          tx
            .table("orders", rowType({ ...ORDER_COLUMNS, coupon: optional(new Utf8()) }, { key: "id" }))
            .get(1),
        )
      )?.coupon,
      null,
    );
    await run(stores, (tx) => tx.defineTable("orders", NewOrder));
    await run(stores, (tx) => tx.table("orders", NewOrder).update(1, { coupon: "spring" }));
    await run(stores, async (tx) => {
      await tx.defineTable("orders", Order);
      await ordersOf(tx).update(1, { note: "old" });
      ordersOf(tx).upsert(order(1, 2));
      await ordersOf(tx).insert(order(2));
    });
    const { rows } = await run(stores, (tx) => tx.table("orders", NewOrder).by("byCoupon").page());
    assert.deepEqual(
      rows.map((row) => ({ ...row })),
      [
        { ...order(1, 2), coupon: "spring" },
        { ...order(2), coupon: null },
      ],
    );
    assert.deepEqual((await shapeOf(stores)).indexes, ["byCoupon", "byCustomer", "byNumber"]);
  },

  "TB-12: columns are renamed and dropped, and defineTable does not bring them back": async (stores) => {
    await openOrders(stores, [{ ...order(1), note: "kept" }]);
    await run(stores, (tx) =>
      tx.alterTable("orders", { rename: { note: "remark" }, dropIndexes: ["byNumber"] }),
    );
    await run(stores, (tx) => tx.defineTable("orders", PlainOrder));
    assert.deepEqual(await shapeOf(stores), {
      columns: ["id", "customer", "number", "remark"],
      indexes: ["byCustomer"],
    });
    assert.equal((await run(stores, (tx) => tx.table("orders").get(1)))?.remark, "kept");
    await run(stores, (tx) => tx.alterTable("orders", { drop: ["remark"] }));
    assert.deepEqual(
      { ...(await run(stores, (tx) => tx.table("orders").get(1))) },
      { id: 1, customer: 1, number: "n1" },
    );
  },

  "TB-13: a unique index over a duplicate fails and names it": async (stores) => {
    await run(stores, (tx) =>
      tx.write("orders", Order.toBatch([order(1, 1, "twice"), order(2, 1, "twice")])),
    );
    await assert.rejects(
      run(stores, (tx) => tx.defineTable("orders", Order)),
      { code: VIOLATED, index: "byNumber", message: /twice/ },
    );
    assert.deepEqual((await shapeOf(stores)).indexes, []);
  },

  "TB-13: a new index includes and checks the rows that were committed meanwhile": async (stores) => {
    for (const number of ["n2", "n1"]) {
      await run(stores, (tx) => tx.delete("orders"));
      await run(stores, (tx) => tx.table("orders", PlainOrder).upsert(order(1)));
      const defining = interleave(stores, {
        before: (tx) => tx.defineTable("orders", Order),
        other: (tx) => tx.table("orders", PlainOrder).upsert(order(2, 1, number)),
        after: () => {},
      });
      if (number === "n1") {
        await rejectsWith(defining, VIOLATED);
        continue;
      }
      await defining;
      assert.deepEqual(idsOf((await run(stores, (tx) => ordersOf(tx).by("byNumber").page())).rows), [1, 2]);
    }
  },

  "TB-13: a writer that began before a unique index obeys it": async (stores) => {
    await run(stores, (tx) => tx.table("orders", PlainOrder).upsert(order(1)));
    const writing = interleave(stores, {
      before: async (tx) => {
        await tx.has("other");
        tx.table("orders", PlainOrder).upsert(order(2, 1, "n1"));
      },
      other: (tx) => tx.defineTable("orders", Order),
      after: () => {},
      options: { isolation: "read-committed" },
    });
    await rejectsWith(writing, VIOLATED);
    assert.deepEqual(await allOrders(stores), [order(1)]);
  },

  "dates, decimals, lists, structs, vectors and categories are stored and indexed": async (stores) => {
    const Item = rowType(
      {
        id: new Int32(),
        at: date(),
        price: decimal(9, 2),
        tags: list(new Utf8()),
        size: struct({ width: new Int32(), unit: optional(new Utf8()) }),
        embedding: optional(vector(3)),
        kind: new Dictionary(new Utf8(), new Int8()),
      },
      { key: "id", indexes: { byAt: { on: ["at"] }, byPrice: { on: ["price"] }, byKind: { on: ["kind"] } } },
    );
    const item = (id: number) => ({
      id,
      at: new Date(Date.UTC(2024, 0, 1) - id),
      price: `${id - 100}.50`,
      tags: ["a", `t${id}`],
      size: { width: id, unit: null },
      embedding: id % 2 === 0 ? new Float32Array([id, 0.5, -1]) : null,
      kind: `kind ${id}`,
    });
    for (const from of [0, 100]) {
      await run(stores, (tx) => {
        for (let id = from; id < from + 100; id++) tx.table("items", Item).upsert(item(id));
      });
    }
    await run(stores, (tx) => tx.table("items", Item).update(2, { tags: [] }));
    await run(stores, async (tx) => {
      const items = tx.table("items", Item);
      assert.deepEqual({ ...(await items.get(2)) }, { ...item(2), tags: [] });
      assert.deepEqual({ ...(await items.by("byKind").get("kind 199")) }, item(199));
      assert.deepEqual(idsOf((await items.by("byAt").page({ from: [item(1).at] })).rows), [1, 0]);
      assert.equal(await items.by("byPrice").count({ to: ["0"] }), 100);
    });
  },
};
