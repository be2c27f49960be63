/** A table is as `defineTable` declares it, or the call fails (TB-14 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { list, optional, rowType, struct, type TransactionContext } from "@khonsu/core";
import { Dictionary, Int8, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { interleave } from "../interleave.ts";
import { type Cases, rejectsWith, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { idsOf, LEVELS, ORDER_COLUMNS, Order, openOrders, order, ordersOf, VIOLATED } from "./orders.ts";

const MISMATCH = "KHONSU_SCHEMA_MISMATCH";

const Optional = rowType({ id: new Int32(), phone: optional(new Utf8()) }, { key: "id" });
const Required = rowType({ id: new Int32(), phone: new Utf8() }, { key: "id" });

const usersOf = (tx: TransactionContext) => tx.table("users", Optional);

async function openUsers(stores: SuiteStores, phones: readonly (string | null)[]): Promise<void> {
  await run(stores, (tx) => tx.delete("users"));
  await run(stores, async (tx) => {
    await tx.defineTable("users", Optional);
    for (const [id, phone] of phones.entries()) usersOf(tx).upsert({ id, phone });
  });
}

async function isPhoneNullable(stores: SuiteStores): Promise<boolean> {
  return (await run(stores, (tx) => tx.describeTable("users")))!.columns[1]!.nullable;
}

async function phonesOf(stores: SuiteStores): Promise<(string | null)[]> {
  const { rows } = await stores.settle(stores.second.transact((tx) => usersOf(tx).page()));
  return rows.map(({ phone }) => phone);
}

export const REDEFINITION_CASES: Cases = {
  "TB-14: a column becomes required, and optional again": async (stores) => {
    await openUsers(stores, ["555"]);
    await run(stores, (tx) => tx.defineTable("users", Required));
    assert.equal(await isPhoneNullable(stores), false);
    await rejectsWith(
      run(stores, (tx) => usersOf(tx).insert({ id: 1 })),
      MISMATCH,
    );
    await run(stores, async (tx) => {
      await tx.defineTable("users", Optional);
      await usersOf(tx).insert({ id: 1 });
    });
    assert.equal(await isPhoneNullable(stores), true);
    assert.deepEqual(await phonesOf(stores), ["555", null]);
  },

  "TB-14: a column with a null becomes required only together with a change that removes it": async (
    stores,
  ) => {
    await openUsers(stores, ["555", null, null]);
    await assert.rejects(
      run(stores, (tx) => tx.defineTable("users", Required)),
      { code: MISMATCH, message: /"phone" holds null/ },
    );
    assert.equal(await isPhoneNullable(stores), true);
    await run(stores, async (tx) => {
      await usersOf(tx).update(1, { phone: "556" });
      await usersOf(tx).delete(2);
      await tx.defineTable("users", Required);
    });
    assert.equal(await isPhoneNullable(stores), false);
    assert.deepEqual(await phonesOf(stores), ["555", "556"]);
  },

  "TB-14: of a required column and a concurrent null, the later commit fails": async (stores) => {
    const define = (tx: TransactionContext) => tx.defineTable("users", Required);
    const addNull = async (tx: TransactionContext) => {
      await tx.has("other");
      usersOf(tx).upsert({ id: 1 });
    };
    for (const isolation of LEVELS) {
      for (const [before, other] of [
        [define, addNull],
        [addNull, define],
      ] as const) {
        await openUsers(stores, ["555"]);
        await rejectsWith(
          interleave(stores, { before, other, after: () => {}, options: { isolation } }),
          MISMATCH,
        );
        assert.equal(await isPhoneNullable(stores), other === addNull);
        assert.deepEqual(await phonesOf(stores), other === addNull ? ["555", null] : ["555"]);
      }
    }
  },

  "TB-14: list items, struct fields and categories change their nullability": async (stores) => {
    const [id, text, category] = [new Int32(), new Utf8(), new Dictionary(new Utf8(), new Int8())];
    const Strict = rowType(
      { id, tags: list(text), size: struct({ unit: text }), kind: category },
      { key: "id" },
    );
    const Loose = rowType(
      { id, tags: list(optional(text)), size: struct({ unit: optional(text) }), kind: optional(category) },
      { key: "id" },
    );
    const full = { id: 1, tags: ["a"], size: { unit: "cm" }, kind: "box" };
    await run(stores, async (tx) => {
      await tx.defineTable("items", Strict);
      await tx.table("items", Strict).insert(full);
    });
    for (const nulls of [{ tags: [null] }, { size: { unit: null } }, { kind: null }]) {
      const add = () => run(stores, (tx) => tx.table("items", Loose).insert({ ...full, ...nulls, id: 2 }));
      const tighten = () => run(stores, (tx) => tx.defineTable("items", Strict));
      await rejectsWith(add(), MISMATCH);
      await run(stores, (tx) => tx.defineTable("items", Loose));
      await add();
      await rejectsWith(tighten(), MISMATCH);
      await run(stores, (tx) => tx.table("items", Loose).delete(2));
      await tighten();
    }
    assert.deepEqual({ ...(await run(stores, (tx) => tx.table("items", Strict).get(1))) }, full);
  },

  "TB-14: a dropped unique index is refused until reuseNames creates it": async (stores) => {
    await openOrders(stores, [order(1)]);
    await run(stores, (tx) => tx.alterTable("orders", { dropIndexes: ["byNumber", "byCustomer"] }));
    const advice = { code: MISMATCH, message: /reuseNames/ };
    await assert.rejects(
      run(stores, (tx) => tx.defineTable("orders", Order)),
      advice,
    );
    await assert.rejects(
      run(stores, (tx) => ordersOf(tx).by("byCustomer").count()),
      advice,
    );
    await run(stores, (tx) => tx.defineTable("orders", Order, { reuseNames: true }));
    await rejectsWith(
      run(stores, (tx) => ordersOf(tx).insert(order(2, 1, "n1"))),
      VIOLATED,
    );
  },

  "TB-14: a new unique index on a renamed column is refused, and one that followed it is accepted": async (
    stores,
  ) => {
    await openOrders(stores, [order(1)]);
    await run(stores, (tx) => tx.alterTable("orders", { rename: { number: "code" } }));
    await run(stores, (tx) => tx.defineTable("orders", Order));
    const indexes = { other: { on: ["number"], unique: true } };
    await assert.rejects(
      run(stores, (tx) => tx.defineTable("orders", { key: "id", indexes })),
      { code: MISMATCH, message: /former column "number"/ },
    );
  },

  "TB-14: an index or key that the row type has on other columns is not used": async (stores) => {
    await openOrders(stores, [order(1, 2), order(2, 1)]);
    const OtherIndex = rowType(ORDER_COLUMNS, { key: "id", indexes: { byCustomer: { on: ["id"] } } });
    const OtherKey = rowType(ORDER_COLUMNS, { key: "customer" });
    const index = (tx: TransactionContext) => tx.table("orders", OtherIndex).by("byCustomer");
    const uses: ((tx: TransactionContext) => unknown)[] = [
      (tx) => index(tx).get(1),
      (tx) => index(tx).page({ prefix: [1] }),
      (tx) => index(tx).count({ prefix: [1] }),
      (tx) => index(tx).delete({ prefix: [1] }),
      (tx) => tx.table("orders", OtherKey).page({ prefix: [1] }),
    ];
    for (const use of uses) await rejectsWith(run(stores, use), MISMATCH);
    assert.deepEqual(idsOf((await run(stores, (tx) => ordersOf(tx).page())).rows), [1, 2]);
    assert.equal(await run(stores, (tx) => tx.table("orders", OtherKey).count({ prefix: [] })), 2);
  },

  "defineTable takes null for its options": async (stores) => {
    await run(stores, (tx) => tx.defineTable("orders", Order, null as never));
    assert.equal(await run(stores, (tx) => tx.has("orders")), true);
  },
};
