/** Primary keys and unique indexes (TB-2, TB-6, TB-7 and TB-11 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { interleave } from "../interleave.ts";
import { type Cases, rejectsWith, run } from "../steps.ts";
import {
  allOrders,
  codeOfCall,
  idsOf,
  LEVELS,
  ORDER_COLUMNS,
  Order,
  type OrderRow,
  openOrders,
  order,
  ordersOf,
  VIOLATED,
} from "./orders.ts";

export const CONSTRAINT_CASES: Cases = {
  "TB-6: insert rejects a key or a unique value that is taken, and names it": async (stores) => {
    await openOrders(stores, [order(1)]);
    await assert.rejects(
      run(stores, (tx) => ordersOf(tx).insert(order(1, 1, "other"))),
      { code: VIOLATED, table: "orders" },
    );
    await assert.rejects(
      run(stores, (tx) => ordersOf(tx).insert(order(2, 1, "n1"))),
      { code: VIOLATED, table: "orders", index: "byNumber", message: /n1/ },
    );
    assert.deepEqual(await allOrders(stores), [order(1)]);
  },

  "TB-2: every kind of write obeys the definition": async (stores) => {
    await openOrders(stores, [order(1), order(2)]);
    const writes: ((tx: TransactionContext) => unknown)[] = [
      (tx) => tx.append("orders", Order.toBatch([order(1, 1, "new")])),
      (tx) => tx.append("orders", Order.toBatch([order(3, 1, "n1")])),
      (tx) => tx.upsert("orders", Order.toBatch([order(2, 1, "n1")])),
      (tx) => tx.write("orders", Order.toBatch([order(7, 1, "a"), order(7, 1, "b")])),
      (tx) => tx.write("orders", Order.toBatch([order(7, 1, "a"), order(8, 1, "a")])),
      (tx) => ordersOf(tx).upsert(order(3, 1, "n2")),
      (tx) => ordersOf(tx).update(1, { number: "n2" }),
    ];
    for (const write of writes)
      assert.equal(await codeOfCall(() => run(stores, write)), VIOLATED, `${write}`);
    assert.deepEqual(await allOrders(stores), [order(1), order(2)]);
  },

  "TB-6: a client that has only written whole values learns the index and the value": async (stores) => {
    await openOrders(stores);
    const rows = Order.toBatch([order(1, 1, "twice"), order(2, 1, "twice")]);
    const writing = stores.settle(stores.second.transact((tx) => tx.write("orders", rows)));
    await assert.rejects(writing, { code: VIOLATED, index: "byNumber", message: /twice/ });
  },

  "TB-2: write keeps the definition, and delete drops it": async (stores) => {
    await openOrders(stores, [order(1)]);
    await run(stores, (tx) => tx.write("orders", Order.toBatch([order(5)])));
    assert.equal((await run(stores, (tx) => ordersOf(tx).by("byNumber").get("n5")))?.id, 5);
    await run(stores, (tx) => tx.delete("orders"));
    await run(stores, (tx) => tx.write("orders", Order.toBatch([order(5), order(5)])));
    assert.equal((await run(stores, (tx) => tx.describeTable("orders")))?.isDeclared, false);
  },

  "TB-2: a row type with another key cannot change the table": async (stores) => {
    await openOrders(stores, [order(1)]);
    const ByCustomer = rowType(ORDER_COLUMNS, { key: "customer" });
    const failing = run(stores, (tx) => tx.table("orders", ByCustomer).upsert(order(1, 2, "other")));
    assert.notEqual(await codeOfCall(() => failing), undefined);
    assert.deepEqual(await allOrders(stores), [order(1)]);
  },

  "TB-6: nulls are distinct in a unique index": async (stores) => {
    const Noted = rowType(ORDER_COLUMNS, { key: "id", indexes: { byNote: { on: ["note"], unique: true } } });
    await run(stores, async (tx) => {
      for (const id of [1, 2]) await tx.table("noted", Noted).insert({ id, customer: 1, number: "a" });
    });
    await run(stores, (tx) => tx.table("noted", Noted).insert(order(3)));
    assert.equal(await run(stores, (tx) => tx.table("noted", Noted).count()), 3);
  },

  "TB-6: of two concurrent inserts of one key or unique value, one commits": async (stores) => {
    for (const isolation of LEVELS) {
      for (const onConflict of ["fail", "ignore", "replace"] as const) {
        for (const mine of [order(2, 1, "mine"), order(3, 1, "theirs")]) {
          await openOrders(stores, [order(1)]);
          const racing = interleave(stores, {
            before: (tx) => ordersOf(tx).insert(mine),
            other: (tx) => ordersOf(tx).insert(order(2, 2, "theirs")),
            after: () => {},
            options: { isolation, onConflict },
            otherOptions: { isolation },
          });
          assert.equal(await codeOfCall(() => racing), VIOLATED, `${isolation} ${onConflict} ${mine.id}`);
          assert.deepEqual(await allOrders(stores), [order(1), order(2, 2, "theirs")]);
        }
      }
    }
  },

  "TB-6: a row that is inserted and then replaced cannot take a concurrent unique value": async (stores) => {
    for (const isolation of LEVELS) {
      await openOrders(stores);
      const racing = interleave(stores, {
        before: async (tx) => {
          await ordersOf(tx).insert(order(2, 1, "b"));
          ordersOf(tx).upsert(order(2, 1, "a"));
        },
        other: (tx) => ordersOf(tx).insert(order(1, 1, "a")),
        after: () => {},
        options: { isolation },
      });
      await rejectsWith(racing, VIOLATED);
      assert.deepEqual(await allOrders(stores), [order(1, 1, "a")]);
    }
  },

  "TB-6: a transaction that checked for a unique value runs again when it is taken": async (stores) => {
    await openOrders(stores, [order(1)]);
    let isTaken = false;
    const attempts = await interleave(stores, {
      before: async (tx) => {
        isTaken = (await ordersOf(tx).by("byNumber").get("x")) !== undefined;
      },
      other: (tx) => ordersOf(tx).insert(order(2, 1, "x")),
      after: (tx) => ordersOf(tx).upsert(order(3, 1, isTaken ? "y" : "x")),
    });
    assert.equal(attempts, 2);
    assert.deepEqual(await allOrders(stores), [order(1), order(2, 1, "x"), order(3, 1, "y")]);
  },

  "TB-6: a transaction takes a unique value that a concurrent one has freed only with current reads": async (
    stores,
  ) => {
    type Step = (tx: TransactionContext) => unknown;
    const freeing: Step[] = [(tx) => ordersOf(tx).delete(1), (tx) => ordersOf(tx).update(1, { number: "x" })];
    const taking = [
      (tx: TransactionContext, row: OrderRow) => ordersOf(tx).upsert(row),
      (tx: TransactionContext, row: OrderRow) => tx.upsert("orders", Order.toBatch([row])),
    ];
    for (const free of freeing) {
      for (const take of taking) {
        await openOrders(stores, [order(1), order(2)]);
        let wasTaken = false;
        const attempts = await interleave(stores, {
          before: async (tx) => {
            wasTaken = (await ordersOf(tx).get(1))?.number === "n1";
          },
          other: async (tx) => void (await free(tx)),
          after: (tx) => take(tx, order(2, Number(wasTaken), "n1")),
        });
        assert.deepEqual([attempts, (await allOrders(stores)).at(-1)], [2, order(2, 0, "n1")]);

        await openOrders(stores, [order(1), order(2), order(3)]);
        const unaffected = await interleave(stores, {
          before: async (tx) => void (await ordersOf(tx).get(3)),
          other: async (tx) => void (await free(tx)),
          after: (tx) => take(tx, order(2, 0, "n1")),
        });
        assert.equal(unaffected, 1);
      }
    }
  },

  "IS-5: ignore drops no row that a count or a range has read back, or that was hidden from it": async (
    stores,
  ) => {
    type Step = (tx: TransactionContext) => unknown;
    const ignoring = (tx: TransactionContext) => tx.table("orders", Order, { onConflict: "ignore" });
    const remove: Step = (tx) => ignoring(tx).delete(1);
    const move: Step = (tx) => ignoring(tx).upsert(order(1, 5));
    const ofCustomer = (tx: TransactionContext) => ordersOf(tx).by("byCustomer");
    const schedules: [write: Step, read: Step, isReadBack: boolean][] = [
      [remove, (tx) => ordersOf(tx).page(), true],
      [remove, (tx) => ordersOf(tx).count(), true],
      [remove, (tx) => ordersOf(tx).by("byNumber").get("n1"), true],
      [move, (tx) => ofCustomer(tx).count({ prefix: [5] }), true],
      [move, (tx) => ofCustomer(tx).page({ prefix: [1] }), true],
      [remove, (tx) => ordersOf(tx).by("byNumber").get("n2"), false],
      [move, (tx) => ofCustomer(tx).count({ prefix: [2] }), false],
    ];
    for (const moreRows of [0, 100]) {
      for (const [write, read, isReadBack] of schedules) {
        await openOrders(stores, [order(1), order(2, 2)]);
        const attempts = await interleave(stores, {
          before: async (tx) => {
            // A key in the shard of the table, whose later commits are then rivals (TX-60).
            await tx.has("orders/other");
            for (let id = 10; id < 10 + moreRows; id++) ignoring(tx).upsert(order(id, 9));
            await write(tx);
            await read(tx);
          },
          other: async (tx) => void (await ordersOf(tx).update(1, { note: "changed" })),
          after: () => {},
        });
        // Among many rows, a store may count all as read back.
        if (isReadBack || moreRows === 0) assert.equal(attempts, isReadBack ? 2 : 1, `${write}, ${read}`);
      }
    }
  },

  "TB-7: all rows can be deleted and inserted again in one transaction": async (stores) => {
    await openOrders(stores, [order(1), order(2)]);
    await run(stores, async (tx) => {
      assert.equal(await ordersOf(tx).deleteRange({}), 2);
      await ordersOf(tx).insert(order(1, 9, "n2"));
      await ordersOf(tx).insert(order(2, 9, "n1"));
    });
    assert.deepEqual(await allOrders(stores), [order(1, 9, "n2"), order(2, 9, "n1")]);
  },

  "TB-7: one batch can swap two unique values": async (stores) => {
    await openOrders(stores, [order(1), order(2)]);
    await run(stores, (tx) => tx.upsert("orders", Order.toBatch([order(1, 1, "n2"), order(2, 1, "n1")])));
    assert.equal((await run(stores, (tx) => ordersOf(tx).by("byNumber").get("n1")))?.id, 2);
  },

  "TB-7: a rejected insert or update changes nothing, and the transaction continues": async (stores) => {
    await openOrders(stores, [order(1), order(2)]);
    await run(stores, async (tx) => {
      assert.equal(await codeOfCall(() => ordersOf(tx).insert(order(3, 1, "n1"))), VIOLATED);
      assert.equal(await codeOfCall(() => ordersOf(tx).update(2, { customer: 5, number: "n1" })), VIOLATED);
      await ordersOf(tx).insert(order(4));
    });
    assert.deepEqual(await allOrders(stores), [order(1), order(2), order(4)]);
  },

  "TB-11: a blind upsert removes the index entries of the row that it replaces": async (stores) => {
    for (const isolation of LEVELS) {
      await openOrders(stores, [order(1, 1, "first")]);
      await interleave(stores, {
        before: async (tx) => {
          await tx.has("other");
          ordersOf(tx).upsert(order(1, 3, "third"));
        },
        other: (tx) => ordersOf(tx).upsert(order(1, 2, "second")),
        after: () => {},
        options: { isolation, onConflict: "replace" },
      });
      const { rows } = await run(stores, (tx) => ordersOf(tx).by("byCustomer").page());
      assert.deepEqual(
        rows.map(({ number }) => number),
        ["third"],
      );
      await run(stores, (tx) => ordersOf(tx).insert(order(2, 1, "second")));
    }
  },

  "a composite key finds, changes and orders rows": async (stores) => {
    const Line = rowType(
      { order: new Int32(), position: new Int32(), item: new Utf8() },
      { key: ["order", "position"] },
    );
    const linesOf = (tx: TransactionContext) => tx.table("lines", Line);
    await run(stores, async (tx) => {
      for (const order of [10, 7, -1]) {
        for (const position of [2, 1]) await linesOf(tx).insert({ order, position, item: "pen" });
      }
    });
    await rejectsWith(
      run(stores, (tx) => linesOf(tx).insert({ order: 7, position: 1, item: "again" })),
      VIOLATED,
    );
    await run(stores, async (tx) => {
      assert.equal(await linesOf(tx).update([7, 1], { item: "ink" }), true);
      await linesOf(tx).delete([10, 2]);
    });
    await run(stores, async (tx) => {
      assert.equal((await linesOf(tx).get([7, 1]))?.item, "ink");
      assert.equal(await linesOf(tx).count({ prefix: [7] }), 2);
      const { rows } = await linesOf(tx).page();
      assert.deepEqual(
        rows.map(({ order, position }) => `${order}/${position}`),
        ["-1/1", "-1/2", "7/1", "7/2", "10/1"],
      );
    });
  },

  "the first write through a row type with indexes declares the table": async (stores) => {
    await run(stores, (tx) => ordersOf(tx).upsert(order(1)));
    await rejectsWith(
      run(stores, (tx) => tx.append("orders", Order.toBatch([order(2, 1, "n1")]))),
      VIOLATED,
    );
    assert.deepEqual(idsOf(await allOrders(stores)), [1]);
  },
};
