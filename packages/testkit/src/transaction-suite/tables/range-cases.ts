/** Ordered reads and their conflicts (TB-8 to TB-10 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { optional, type PageOptions, rowType, type TransactionContext } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { one } from "../batches.ts";
import { interleave } from "../interleave.ts";
import { type Cases, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { allOrders, codeOfCall, idsOf, Order, openOrders, order, ordersOf } from "./orders.ts";

type Step = (tx: TransactionContext) => unknown;

const byCustomer = (tx: TransactionContext) => ordersOf(tx).by("byCustomer");

const SAMPLE = [order(1, 1), order(2, 1), order(3, 1), order(4, 2), order(5, 3)];

/** Whether a transaction that reads and writes another key runs again because of `change`. */
async function conflicts(stores: SuiteStores, read: Step, change: Step): Promise<boolean> {
  await openOrders(stores, SAMPLE);
  const attempts = await interleave(stores, {
    before: async (tx) => void (await read(tx)),
    other: async (tx) => {
      await tx.read("sum");
      await change(tx);
    },
    after: (tx) => tx.write("sum", one(1)),
  });
  return attempts > 1;
}

export const RANGE_CASES: Cases = {
  "TB-9: page takes bounds, a direction and a limit": async (stores) => {
    await openOrders(stores, SAMPLE);
    await run(stores, async (tx) => {
      const ids = async (options: PageOptions) => idsOf((await byCustomer(tx).page(options)).rows);
      assert.deepEqual(await ids({ prefix: [1], reverse: true, limit: 2 }), [3, 2]);
      assert.deepEqual(await ids({ prefix: [1], reverse: 1 as never }), [3, 2, 1]);
      assert.deepEqual(await ids({ from: [1, "n2"], to: [3] }), [2, 3, 4]);
      assert.deepEqual(await ids({ prefix: [1], to: [1, "n3"] }), [1, 2]);
      assert.deepEqual(await ids({ prefix: [9] }), []);
      assert.deepEqual(idsOf((await ordersOf(tx).page({ from: [2], to: [4] })).rows), [2, 3]);
      assert.equal(await byCustomer(tx).count({ prefix: [1] }), 3);
      assert.equal(await ordersOf(tx).count(), 5);
    });
  },

  "TB-18: a read returns only the columns that it chooses": async (stores) => {
    await openOrders(stores, SAMPLE);
    await run(stores, async (tx) => {
      const orders = ordersOf(tx);
      await orders.update(2, { note: "own" });
      const first: { number: string } | undefined = await orders.get(1, { columns: ["number"] });
      assert.deepEqual(first, { number: "n1" });
      assert.deepEqual(await orders.get(2, { columns: ["note", "id"] }), { note: "own", id: 2 });
      assert.equal(await orders.get(9, { columns: ["id"] }), undefined);
      assert.deepEqual(await orders.by("byNumber").get("n4", { columns: ["customer"] }), { customer: 2 });
      const { rows, cursor } = await byCustomer(tx).page({ limit: 2, columns: ["note"] });
      assert.deepEqual(rows, [{ note: null }, { note: "own" }]);
      assert.equal(cursor, (await byCustomer(tx).page({ limit: 2 })).cursor);
      assert.deepEqual(await tx.table("orders").get(3, { columns: ["customer"] }), { customer: 1 });
      // @ts-expect-error The row has only the chosen columns.
      assert.equal((await orders.page({ columns: ["id"] })).rows[0]!.note, undefined);
      for (const options of [
        { columns: ["price"] },
        { columns: [] },
        { columns: "id" },
        { column: ["id"] },
      ]) {
        assert.equal(await codeOfCall(() => orders.get(1, options as never)), "KHONSU_INVALID_OPTION");
        assert.equal(await codeOfCall(() => orders.page(options as never)), "KHONSU_INVALID_OPTION");
      }
    });
  },

  "TB-18: a read of some columns conflicts with a change of any": async (stores) => {
    const read: Step = (tx) => ordersOf(tx).get(1, { columns: ["number"] });
    assert.equal(await conflicts(stores, read, (tx) => ordersOf(tx).update(1, { note: "new" })), true);
  },

  "TB-9: a page passes any number of rows that the transaction has deleted": async (stores) => {
    await openOrders(
      stores,
      Array.from({ length: 300 }, (_, id) => order(id)),
    );
    await run(stores, async (tx) => {
      for (const end of [7, 8, 9, 128, 129, 130, 299]) {
        await ordersOf(tx).deleteRange({ to: [end] });
        const { rows } = await ordersOf(tx).page({ limit: 2 });
        assert.deepEqual(idsOf(rows), end === 299 ? [end] : [end, end + 1]);
      }
    });
  },

  "TB-9: a cursor stays valid across transactions and the deletion of its row": async (stores) => {
    await openOrders(stores, SAMPLE);
    for (const reverse of [false, true]) {
      const seen: number[] = [];
      let after: string | undefined;
      do {
        const page = await run(stores, (tx) => byCustomer(tx).page({ limit: 2, reverse, after }));
        seen.push(...idsOf(page.rows));
        if (reverse) await run(stores, (tx) => ordersOf(tx).delete(seen.at(-1)!));
        after = page.cursor;
      } while (after !== undefined);
      assert.deepEqual(seen, reverse ? [5, 4, 3, 2, 1] : [1, 2, 3, 4, 5]);
    }
  },

  "TB-9: index reads include the transaction's own writes, and follow savepoints": async (stores) => {
    await openOrders(stores, SAMPLE);
    await run(stores, async (tx) => {
      const ids = async (limit?: number) => idsOf((await byCustomer(tx).page({ prefix: [1], limit })).rows);
      await ordersOf(tx).delete(1);
      tx.savepoint("before");
      await ordersOf(tx).insert(order(6, 1, "a"));
      await ordersOf(tx).update(2, { customer: 7 });
      ordersOf(tx).upsert(order(5, 1));
      assert.deepEqual(await ids(), [6, 3, 5]);
      assert.deepEqual(await ids(2), [6, 3]);
      assert.equal(await byCustomer(tx).count({ prefix: [1] }), 3);
      tx.rollbackTo("before");
      assert.deepEqual(await ids(), [2, 3]);
      tx.append("orders", Order.toBatch([order(8, 1)]));
      assert.deepEqual(await ids(), [2, 3, 8]);
    });
    assert.deepEqual(idsOf(await allOrders(stores)), [2, 3, 4, 5, 8]);
  },

  "TB-9: a snapshot reads the index as it was": async (stores) => {
    await openOrders(stores, SAMPLE);
    const tx = stores.first.begin({ isolation: "repeatable-read" });
    await stores.settle(Promise.resolve(ordersOf(tx).get(1)));
    await stores.settle(
      stores.second.transact(async (other) => {
        await ordersOf(other).update(2, { customer: 2 });
        await ordersOf(other).delete(3);
        await ordersOf(other).insert(order(6, 1));
      }),
    );
    const { rows } = await stores.settle(Promise.resolve(byCustomer(tx).page({ prefix: [1] })));
    assert.deepEqual(idsOf(rows), [1, 2, 3]);
    await stores.settle(Promise.resolve(tx.rollback()));
  },

  "a range of an index can be deleted": async (stores) => {
    await openOrders(stores, SAMPLE);
    assert.equal(await run(stores, (tx) => byCustomer(tx).delete({ prefix: [1], to: [1, "n3"] })), 2);
    assert.deepEqual(idsOf(await allOrders(stores)), [3, 4, 5]);
  },

  "TB-8: a range read conflicts with a change in the range": async (stores) => {
    const changes: Step[] = [
      (tx) => ordersOf(tx).insert(order(6, 1)),
      (tx) => ordersOf(tx).delete(2),
      (tx) => ordersOf(tx).update(2, { customer: 9 }),
      (tx) => ordersOf(tx).update(4, { customer: 1 }),
      (tx) => tx.append("orders", Order.toBatch([order(6, 1)])),
      (tx) => tx.upsert("orders", Order.toBatch([order(2, 9)])),
      (tx) => tx.write("orders", Order.toBatch([order(9, 9)])),
    ];
    const reads: Step[] = [
      (tx) => byCustomer(tx).page({ prefix: [1] }),
      (tx) => byCustomer(tx).count({ prefix: [1] }),
    ];
    for (const read of reads) {
      for (const change of changes) assert.ok(await conflicts(stores, read, change), `${read}, ${change}`);
    }
  },

  "TB-8: a range read does not conflict with a change outside the range": async (stores) => {
    const changes: Step[] = [
      (tx) => ordersOf(tx).insert(order(6, 2)),
      (tx) => ordersOf(tx).update(4, { customer: 3 }),
      (tx) => ordersOf(tx).delete(5),
      (tx) => tx.append("orders", Order.toBatch([order(6, 2)])),
    ];
    const read: Step = (tx) => byCustomer(tx).page({ prefix: [1] });
    for (const change of changes) assert.ok(!(await conflicts(stores, read, change)), `${change}`);
  },

  "TB-8: the range of a full page ends at its last row": async (stores) => {
    const insert: Step = (tx) => ordersOf(tx).insert(order(6, 1));
    const pageOf = (limit: number) => (tx: TransactionContext) => byCustomer(tx).page({ prefix: [1], limit });
    assert.ok(!(await conflicts(stores, pageOf(2), insert)));
    assert.ok(await conflicts(stores, pageOf(2), (tx) => ordersOf(tx).insert(order(6, 1, "n1x"))));
    assert.ok(await conflicts(stores, pageOf(4), insert));
  },

  "TB-8: write skew through a range is rejected": async (stores) => {
    await openOrders(stores, [order(1, 1)]);
    let count = 0;
    await interleave(stores, {
      before: async (tx) => {
        count = await byCustomer(tx).count({ prefix: [1] });
      },
      other: async (tx) => {
        if ((await byCustomer(tx).count({ prefix: [1] })) < 2) await ordersOf(tx).insert(order(2, 1));
      },
      after: async (tx) => {
        if (count < 2) await ordersOf(tx).insert(order(3, 1));
      },
    });
    assert.deepEqual(idsOf(await allOrders(stores)), [1, 2]);
  },

  "TB-8: retry wakes when a row enters the range": async (stores) => {
    await openOrders(stores, SAMPLE);
    const waiting = stores.first.transact(async (tx) => {
      const { rows } = await byCustomer(tx).page({ prefix: [8] });
      tx.check(rows.length > 0);
      return idsOf(rows);
    });
    await stores.settle(stores.second.transact((tx) => ordersOf(tx).insert(order(6, 2))));
    await stores.settle(stores.second.transact((tx) => ordersOf(tx).update(6, { customer: 8 })));
    assert.deepEqual(await stores.settle(waiting), [6]);
  },

  "TB-10: text is ordered by its UTF-8 bytes, then come NaN and null, and ties by key": async (stores) => {
    const Value = rowType(
      { id: new Int32(), text: optional(new Utf8()), x: optional(new Float64()) },
      { key: "id", indexes: { byText: { on: ["text"] }, byX: { on: ["x"] } } },
    );
    const texts = ["", "Z", "a", "é", "\uff5e", "\u{1f600}", null];
    const numbers = [-Infinity, -1, 0, -0, Infinity, Number.NaN, null];
    const ids = [...texts.keys()];
    await run(stores, (tx) => {
      for (const id of [3, 6, 0, 5, 1, 4, 2]) {
        tx.table("values", Value).upsert({ id, text: texts[id] ?? null, x: numbers[id] ?? null });
      }
    });
    for (const name of ["byText", "byX"] as const) {
      for (const reverse of [false, true]) {
        const { rows } = await run(stores, (tx) => tx.table("values", Value).by(name).page({ reverse }));
        assert.deepEqual(idsOf(rows), reverse ? ids.toReversed() : ids, name);
      }
    }
    assert.equal(
      await run(stores, (tx) =>
        tx
          .table("values", Value)
          .by("byX")
          .count({ prefix: [0] }),
      ),
      2,
    );
  },

  "an unknown option, index or cursor is rejected": async (stores) => {
    await openOrders(stores, SAMPLE);
    const calls: Step[] = [
      (tx) => ordersOf(tx).page({ offset: 2 } as never),
      (tx) => ordersOf(tx).page({ after: "no cursor" }),
      (tx) => ordersOf(tx).page({ limit: -1 }),
      (tx) => byCustomer(tx).count({ prefix: [1, "a", 2, 3] }),
      (tx) =>
        ordersOf(tx)
          .by("byNothing" as never)
          .count(),
    ];
    for (const call of calls)
      assert.match(String(await codeOfCall(() => run(stores, call))), /^KHONSU_/, `${call}`);
  },
};
