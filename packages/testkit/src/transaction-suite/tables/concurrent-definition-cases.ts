/** Calls whose outcome depends on a definition that another transaction changes (RW-21, TB-2, TB-3). */
import assert from "node:assert/strict";
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { Dictionary, Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { one } from "../batches.ts";
import { interleave } from "../interleave.ts";
import { type Case, type Cases, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";

type Call = (tx: TransactionContext) => unknown;

const COLUMNS = { id: new Int32(), code: new Int32() };
const Item = rowType(COLUMNS, { key: "id", indexes: { byCode: { on: ["code"], unique: true } } });
const Priced = rowType({ ...COLUMNS, price: optional(new Int32()) }, { key: "id" });
const ByCode = rowType(COLUMNS, { key: "code" });
const ByBoth = rowType(COLUMNS, { key: "id", indexes: { byBoth: { on: ["code", "id"] } } });

const PRICED = { id: 2, code: 2, price: 5 };
const priced = (tx: TransactionContext) => tx.table("items", Priced);
const addPrice = (tx: TransactionContext) => tx.defineTable("items", Priced);
const drop = (tx: TransactionContext) => tx.delete("items");

async function openItems(stores: SuiteStores): Promise<void> {
  await run(stores, drop);
  await run(stores, (tx) => tx.table("items", Item).insert({ id: 1, code: 1 }));
}

function afterDefining(call: Call): Call {
  return async (tx) => {
    await tx.defineTable("items", ByBoth);
    await call(tx);
  };
}

/** Each call is refused at once in every kind of store, until the second one has committed. */
const REFUSALS: Readonly<Record<string, readonly [refused: Call, remedy: Call]>> = {
  insert: [(tx) => priced(tx).insert(PRICED), addPrice],
  update: [(tx) => priced(tx).update(1, { price: 5 }), addPrice],
  "insert by another key": [(tx) => tx.table("items", ByCode).insert({ id: 2, code: 2 }), drop],
  defineTable: [(tx) => tx.defineTable("items", ByCode), drop],
  alterTable: [(tx) => tx.alterTable("items", { rename: { price: "cost" } }), addPrice],
  "read by an index": [
    (tx) => tx.table("items", ByBoth).by("byBoth").count(),
    (tx) => tx.defineTable("items", ByBoth),
  ],
  "write after defineTable": [afterDefining((tx) => tx.write("items", Priced.toBatch([PRICED]))), addPrice],
  "update after defineTable": [afterDefining((tx) => priced(tx).update(1, { price: 5 })), addPrice],
};

async function succeeds(tx: TransactionContext, call: Call): Promise<boolean> {
  try {
    await call(tx);
    return true;
  } catch (error) {
    assert.match((error as { code: string }).code, /SCHEMA_MISMATCH|INVALID_OPTION|KEY_COLUMN_MISSING/);
    return false;
  }
}

function refusalCase(refused: Call, remedy: Call): Case {
  return async (stores) => {
    await openItems(stores);
    const outcomes: boolean[] = [];
    await interleave(stores, {
      before: async (tx) => void outcomes.push(await succeeds(tx, refused)),
      other: async (tx) => {
        await tx.read("failures");
        await remedy(tx);
      },
      after: (tx) => tx.write("failures", one(1)),
    });
    assert.deepEqual(outcomes, [false, true]);

    await openItems(stores);
    const wasRefused = Promise.withResolvers<void>();
    const waiting = stores.first.transact(async (tx) => {
      const isDone = await succeeds(tx, refused);
      wasRefused.resolve();
      tx.check(isDone);
    });
    await stores.settle(
      Promise.all([waiting, wasRefused.promise.then(() => stores.second.transact(remedy))]),
    );
  };
}

const NULL_PRICE = { id: 1, code: 4, price: null };
const NULL_WRITES: readonly Call[] = [
  (tx) => priced(tx).upsert(NULL_PRICE),
  (tx) => priced(tx).update(1, { code: 4, price: null }),
  (tx) => tx.upsert("items", Priced.toBatch([NULL_PRICE])),
  async (tx) => {
    await priced(tx).get(9);
    priced(tx).upsert(NULL_PRICE);
  },
  async (tx) => {
    priced(tx).upsert({ ...NULL_PRICE, code: 3 });
    await tx.table("items", Item).update(1, { code: 4 });
  },
  afterDefining((tx) => priced(tx).upsert(NULL_PRICE)),
];

export const CONCURRENT_DEFINITION_CASES: Cases = {
  ...Object.fromEntries(
    Object.entries(REFUSALS).map(([name, calls]) => [
      `RW-21: a refused ${name} conflicts with a change of the definition, and waits for one`,
      refusalCase(...calls),
    ]),
  ),

  "TB-2: a table that is written whole and then defined has that definition": async (stores) => {
    for (const other of [
      drop,
      (tx: TransactionContext) => tx.alterTable("items", { dropIndexes: ["byCode"] }),
    ]) {
      await openItems(stores);
      const before = (tx: TransactionContext) => {
        tx.write("items", Item.toBatch([{ id: 5, code: 5 }]), { onConflict: "replace" });
        return tx.defineTable("items", Item, { reuseNames: true });
      };
      await interleave(stores, { before, other, after: () => {} });
      const description = await run(stores, (tx) => tx.describeTable("items"));
      assert.deepEqual(Object.keys(description!.indexes), ["byCode"]);
    }
  },

  "TB-2: a table that is defined twice has both definitions": async (stores) => {
    await openItems(stores);
    const before = async (tx: TransactionContext) => {
      await addPrice(tx);
      await tx.defineTable("items", Item);
    };
    await interleave(stores, { before, other: drop, after: () => {} });
    const description = await run(stores, (tx) => tx.describeTable("items"));
    assert.deepEqual(Object.keys(description!.indexes), ["byCode"]);
  },

  "TB-3: a null adds no column to a table that an earlier row creates": async (stores) => {
    const write = async (tx: TransactionContext) => {
      await tx.describeTable("items");
      tx.table("items", rowType(COLUMNS, { key: "id" })).upsert({ id: 1, code: 1 });
      priced(tx).upsert(NULL_PRICE);
    };
    await stores.settle(stores.first.transact(write, { onConflict: "replace" }));
    assert.deepEqual((await run(stores, (tx) => tx.read("items")))!.schema.names, ["id", "code"]);
  },

  "TB-3: a null adds no column, unless its row type declares a table that was dropped meanwhile": async (
    stores,
  ) => {
    // Both dictionaries have the same id.
    const columns = { id: new Int32(), kind: new Dictionary(new Utf8(), new Int32(), 0, true) };
    const Narrow = rowType(columns, { key: "id" });
    const size = optional(new Dictionary(new Int32(), new Int32(), 0));
    const Wide = rowType({ id: columns.id, kind: new Utf8(), size }, { key: "id" });
    const narrow = (tx: TransactionContext) => tx.table("items", Narrow);
    const followers: readonly Call[] = [
      () => {},
      (tx) => tx.upsert("items", Narrow.toBatch([{ id: 3, kind: "c" }])),
      (tx) => tx.append("items", Narrow.toBatch([{ id: 3, kind: "c" }])),
    ];
    for (const other of [() => {}, drop])
      for (const follow of followers) {
        await run(stores, drop);
        await run(stores, (tx) => narrow(tx).insert({ id: 1, kind: "a" }));
        const before = async (tx: TransactionContext) => {
          await narrow(tx).get(9);
          tx.table("items", Wide).upsert({ id: 2, kind: "b", size: null });
          follow(tx);
        };
        const options = { isolation: "repeatable-read", onConflict: "replace" } as const;
        await interleave(stores, { before, other, after: () => {}, options });
        const expected = { id: 2, kind: "b", ...(other === drop && { size: null }) };
        assert.deepEqual(await run(stores, (tx) => tx.table("items").get(2)), expected);
      }
  },

  "TB-3: rows that create a dropped table again give it only their own columns": async (stores) => {
    const Plain = rowType(COLUMNS, { key: "id" });
    const row = { id: 2, code: 3 };
    const writes: readonly Call[] = [
      (tx) => tx.table("items", Plain).upsert(row),
      (tx) => tx.upsert("items", Plain.toBatch([row])),
    ];
    for (const options of [{ onConflict: "replace" }, { isolation: "read-committed" }] as const)
      for (const price of [new Int32(), optional(new Int32())])
        for (const write of writes) {
          const Wide = rowType({ price, ...COLUMNS }, { key: "id" });
          await run(stores, drop);
          await run(stores, async (tx) => {
            await tx.defineTable("items", Wide);
            await tx.table("items", Wide).insert(PRICED);
          });
          await interleave(stores, { before: (tx) => void write(tx), other: drop, after: () => {}, options });
          for (const store of [stores.first, stores.second])
            assert.deepEqual(await stores.settle(store.transact((tx) => tx.table("items").get(2))), row);
        }
  },

  "AV-24: rows that create a dropped table again keep the order of their dictionary": async (stores) => {
    const levels = ["low", "middle", "high"];
    const columns = { id: new Int32(), level: new Dictionary(new Utf8(), new Int32(), 7, true) };
    const Narrow = rowType(columns, { key: "id" });
    const Wide = rowType({ price: optional(new Int32()), ...columns }, { key: "id" });
    await run(stores, (tx) => tx.defineTable("items", Wide));
    const before = (tx: TransactionContext) => {
      tx.table("items", Narrow).upsert({ id: 9, level: "low" });
      tx.upsert("items", Narrow.toBatch(levels.map((level, id) => ({ id, level }))).slice(2));
    };
    await interleave(stores, { before, other: drop, after: () => {}, options: { onConflict: "replace" } });
    for (const store of [stores.first, stores.second]) {
      const batch = await stores.settle(store.transact((tx) => tx.read("items")));
      assert.deepEqual([...batch!.getChild("level")!.data[0]!.dictionary!], levels);
    }
  },

  "TB-3: a new table keeps the columns of a first row that is deleted again": async (stores) => {
    await run(stores, async (tx) => {
      await priced(tx).insert(PRICED);
      await tx.table("items", rowType(COLUMNS, { key: "id" })).insert({ id: 1, code: 4 });
      await priced(tx).delete(2);
      assert.deepEqual((await tx.read("items"))!.schema.names, ["id", "code", "price"]);
    });
    for (const store of [stores.first, stores.second])
      assert.deepEqual(await stores.settle(store.transact((tx) => tx.table("items").get(1))), NULL_PRICE);
  },

  "TB-4: an update keeps a column that it does not name, and that was renamed meanwhile": async (stores) => {
    const WithCost = rowType({ ...COLUMNS, cost: optional(new Int32()) }, { key: "id" });
    await run(stores, async (tx) => {
      await tx.defineTable("items", WithCost);
      await tx.table("items", WithCost).insert({ id: 1, code: 1, cost: 42 });
    });
    await interleave(stores, {
      before: async (tx) => void (await priced(tx).update(1, { code: 2 })),
      other: (tx) => tx.alterTable("items", { rename: { cost: "price" } }),
      after: () => {},
      options: { isolation: "repeatable-read", onConflict: "replace" },
    });
    assert.deepEqual(await run(stores, (tx) => priced(tx).get(1)), { id: 1, code: 2, price: 42 });
  },

  "TB-3: a null replaces the value of a column that was added meanwhile": async (stores) => {
    for (const isolation of ["read-committed", "repeatable-read", "serializable"] as const)
      for (const [i, write] of NULL_WRITES.entries()) {
        await openItems(stores);
        await interleave(stores, {
          before: async (tx) => void (await write(tx)),
          other: async (tx) => {
            await addPrice(tx);
            await priced(tx).update(1, { code: 7, price: 7 });
          },
          after: () => {},
          options: { isolation, onConflict: "replace" },
        });
        for (const store of [stores.first, stores.second])
          assert.deepEqual(
            await stores.settle(store.transact((tx) => priced(tx).get(1))),
            NULL_PRICE,
            `${isolation}, write ${i}`,
          );
      }
  },
};
