/** Explicit and generated values of sequences (TB-20, TB-28 and TB-29 in docs/internals/spec/tables.md). */
import assert from "node:assert/strict";
import { rowType, serial, type TransactionContext, withDefault } from "@khonsu/core";
import { Int8, Int32 } from "@khonsu/core/apache-arrow";
import { internalsOf, SEQUENCES } from "@khonsu/core/tables";
import { interleave } from "../interleave.ts";
import { type Cases, deleteAll, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { VIOLATED } from "./orders.ts";
import { valuesIn } from "./shows.ts";

const COLUMNS = { shop: new Int32(), id: serial(), n: new Int32() };
const INT32_MAX = 2 ** 31 - 1;

const SHAPES = {
  "alone in the key": rowType(COLUMNS, { key: "id" }),
  "first in the key": rowType(COLUMNS, { key: ["id", "shop"] }),
  "last in the key": rowType(COLUMNS, { key: ["shop", "id"] }),
  "last in the key of partitions": rowType(COLUMNS, { key: ["shop", "id"], partitionBy: ["shop"] }),
  "last in a unique index": rowType(COLUMNS, {
    key: "n",
    indexes: { one: { on: ["shop", "id"], unique: true } },
  }),
};
type Shape = (typeof SHAPES)["last in the key"];

const Given = rowType({ shop: new Int32(), id: new Int32(), n: new Int32() }, { key: ["shop", "id"] });
const Omitted = rowType({ shop: new Int32(), n: new Int32() }, { key: "n" });

type Values = { shop: number; id?: number; n: number };
type Writer = (tx: TransactionContext, type: Shape, row: Values) => unknown;

const batchOf = ({ id, ...row }: Values) =>
  id === undefined ? Omitted.toBatch([row]) : Given.toBatch([{ id, ...row }]);

const WRITERS: Record<string, Writer> = {
  insert: (tx, type, row) => tx.table("orders", type).insert(row),
  "upsert of a row": (tx, type, row) => tx.table("orders", type).upsert(row),
  append: (tx, _, row) => tx.append("orders", batchOf(row)),
  "upsert of a batch": (tx, _, row) => tx.upsert("orders", batchOf(row)),
};

const ordersOf = (tx: TransactionContext) => tx.table("orders", SHAPES["last in the key"]);
const loaded = (...ids: number[]) => Given.toBatch(ids.map((id) => ({ shop: 1, id, n: id })));
const inSecond = <T>(stores: SuiteStores, body: (tx: TransactionContext) => T) =>
  stores.settle(stores.second.transact(async (tx) => body(tx)));

async function openOrders(stores: SuiteStores, type = SHAPES["last in the key"]): Promise<void> {
  await stores.settle(deleteAll(stores.first));
  await run(stores, (tx) => tx.defineTable("orders", type));
}

async function eachWay(stores: SuiteStores, body: (type: Shape, write: Writer) => Promise<void>) {
  for (const [shape, type] of Object.entries(SHAPES))
    for (const [name, write] of Object.entries(WRITERS)) {
      await openOrders(stores, type as unknown as Shape);
      await body(type as unknown as Shape, write).catch((cause) => {
        throw new Error(`${name}, with the column ${shape}: ${cause}`, { cause });
      });
    }
}

/** The id that another store generates for a new row. */
async function nextId(stores: SuiteStores, type = SHAPES["last in the key"]): Promise<number> {
  await inSecond(stores, (tx) => tx.table("orders", type).insert({ shop: 1, n: -1 }));
  const rows = (await valuesIn(stores, "orders", "n", "id")) as [number, number][];
  return rows.findLast(([n]) => n === -1)![1];
}

export const SEQUENCE_CASES: Cases = {
  "TB-28: every writer's explicit value raises the sequence, also if its row is deleted": (stores) =>
    eachWay(stores, async (type, write) => {
      await run(stores, (tx) => write(tx, type, { shop: 2, id: 70, n: 1 }));
      await run(stores, (tx) => tx.table("orders", type).deleteRange({}));
      assert.equal(await nextId(stores, type), 71);
    }),

  "TB-20: every writer draws a value again that is taken": (stores) =>
    eachWay(stores, async (type, write) => {
      await run(stores, (tx) => tx.append("orders", loaded(1, 2, 3)));
      await run(stores, (tx) => tx.alterTable("orders", { restartSequences: { id: 2 } }));
      await run(stores, (tx) => write(tx, type, { shop: 1, n: 40 }));
      assert.deepEqual(await valuesIn(stores, "orders", "id", "n"), [
        [1, 1],
        [2, 2],
        [3, 3],
        [4, 40],
      ]);
    }),

  "TB-20: the value of a row that the transaction has deleted is not taken": (stores) =>
    eachWay(stores, async (type, write) => {
      await run(stores, (tx) => tx.append("orders", loaded(1, 2, 3)));
      await run(stores, (tx) => tx.alterTable("orders", { restartSequences: { id: 1 } }));
      await run(stores, async (tx) => {
        await tx.table("orders", type).deleteRange({});
        await write(tx, type, { shop: 1, n: 40 });
      });
      assert.deepEqual(await valuesIn(stores, "orders", "id"), [1]);
    }),

  "TB-20: values are taken again once a whole write is rolled back": (stores) =>
    eachWay(stores, async (type, write) => {
      await run(stores, (tx) => tx.append("orders", loaded(1, 2)));
      await run(stores, (tx) => tx.alterTable("orders", { restartSequences: { id: 1 } }));
      await run(stores, async (tx) => {
        const undone = async () =>
          tx.nested(async (inner) => {
            await inner.write("orders", loaded());
            await inner.table("orders", type).count();
            throw new Error("undone");
          });
        await assert.rejects(undone, { message: "undone" });
        await write(tx, type, { shop: 1, n: 40 });
      });
      assert.deepEqual(await valuesIn(stores, "orders", "id"), [1, 2, 3]);
    }),

  "TB-28: an explicit value counts for the later writes of its transaction": (stores) =>
    eachWay(stores, async (type, write) => {
      await run(stores, async (tx) => {
        // A client compares its batches with each other until it knows the table's columns.
        await tx.describeTable("orders");
        for (const row of [{ n: 1 }, { id: 2, n: 2 }, { n: 3 }, { id: 50, n: 4 }, { n: 5 }])
          await write(tx, type, { shop: 1, ...row });
      });
      assert.deepEqual(await valuesIn(stores, "orders", "id"), [1, 2, 3, 50, 51]);
    }),

  "TB-28: a writer skips each value of a batch that is in its own block": async (stores) => {
    await openOrders(stores);
    for (let n = 1; n <= 4; n++) await run(stores, (tx) => ordersOf(tx).insert({ shop: 2, n }));
    const other = await nextId(stores);
    const rows = Given.toBatch([5, other].map((id, shop) => ({ shop, id, n: 0 })));
    await run(stores, (tx) => tx.write("orders", rows));
    await run(stores, (tx) => tx.write("orders", loaded()));
    await run(stores, (tx) => ordersOf(tx).insert({ shop: 1, n: 0 }));
    assert.ok(((await valuesIn(stores, "orders", "id"))[0] as number) > 5);
  },

  "TB-28: a whole write and an update raise the sequence too": async (stores) => {
    await openOrders(stores);
    await run(stores, (tx) => tx.write("orders", loaded(5, 9)));
    await run(stores, (tx) => tx.write("orders", loaded()));
    assert.equal(await nextId(stores), 10);

    const type = SHAPES["last in a unique index"];
    await openOrders(stores, type as unknown as Shape);
    await run(stores, (tx) => tx.append("orders", loaded(1)));
    await run(stores, (tx) => tx.table("orders", type).update(1, { id: 30 }));
    assert.ok((await nextId(stores, type as unknown as Shape)) > 30);
  },

  "TB-28: a value at the end of the range raises nothing, and a restart lowers the sequence": async (
    stores,
  ) => {
    await openOrders(stores);
    await run(stores, (tx) => tx.append("orders", loaded(-4, 7, INT32_MAX)));
    assert.equal(await nextId(stores), 8);
    await run(stores, (tx) => tx.append("orders", loaded(1_000_000)));
    await run(stores, (tx) => tx.alterTable("orders", { restartSequences: { id: 20 } }));
    await run(stores, (tx) => ordersOf(tx).update([1, 1_000_000], { n: 0 }));
    assert.equal(await nextId(stores), 20);
    await run(stores, (tx) => tx.alterTable("orders", { restartSequences: { id: 7 } }));
    assert.equal(await nextId(stores), 1_000_001);
  },

  "TB-20: the end of a column's range is an error, and no gap brings it closer": async (stores) => {
    const Small = rowType({ id: serial(new Int8()) }, { key: "id" });
    for (let id = 1; id <= 120; id += 7) await run(stores, (tx) => tx.table("small", Small).insert({ id }));
    const add = () => inSecond(stores, (tx) => tx.table("small", Small).insert({}));
    for (let id = 121; id <= 127; id++) assert.equal(await add(), id);
    await assert.rejects(add(), { code: VIOLATED, message: /range of int8/ });
  },

  "TB-28: writers of explicit values do not conflict": async (stores) => {
    await openOrders(stores);
    const attempts = await interleave(stores, {
      before: async (tx) => void (await ordersOf(tx).insert({ shop: 1, id: 100, n: 0 })),
      other: async (tx) => void (await ordersOf(tx).insert({ shop: 1, id: 200, n: 0 })),
      after: async (tx) => void (await ordersOf(tx).insert({ shop: 1, id: 300, n: 0 })),
    });
    assert.equal(attempts, 1);
    assert.ok((await nextId(stores)) > 300);
  },

  "TB-20: a transaction that has listed all tables does not conflict with its own reservation": async (
    stores,
  ) => {
    await openOrders(stores);
    await run(stores, (tx) => ordersOf(tx).insert({ shop: 1, n: 1 }));
    for (const [name, row] of Object.entries({ given: { id: 5 }, drawn: {} })) {
      const create = async (tx: TransactionContext) => {
        await internalsOf(tx).listTables();
        await tx.table(name, SHAPES["last in the key"]).insert({ shop: 1, n: 1, ...row });
      };
      await run(stores, create, { maxRetries: 0 });
    }
  },

  "TB-28: a transaction that reads or deletes the marks raises them itself": async (stores) => {
    const uses: ((tx: TransactionContext) => unknown)[] = [
      (tx) => tx.read(SEQUENCES),
      (tx) => tx.delete(SEQUENCES),
    ];
    for (const use of uses) {
      await openOrders(stores);
      await run(stores, (tx) => ordersOf(tx).insert({ shop: 1, id: 3, n: 1 }));
      const reset = async (tx: TransactionContext) => {
        await use(tx);
        tx.delete("orders");
        await ordersOf(tx).insert({ shop: 2, id: 70, n: 1 });
      };
      await run(stores, reset, { maxRetries: 0 });
      assert.equal(await nextId(stores), 71);
    }
  },

  "TB-20: a generated key that a concurrent commit takes is drawn again, whatever the policy": async (
    stores,
  ) => {
    for (const [name, write] of Object.entries(WRITERS))
      for (const isolation of ["read-committed", "repeatable-read", "serializable"] as const) {
        await openOrders(stores);
        await interleave(stores, {
          before: async (tx) => void (await write(tx, SHAPES["last in the key"], { shop: 1, n: 5 })),
          other: (tx) => tx.upsert("orders", loaded(1)),
          after: () => {},
          options: { isolation, onConflict: "replace" },
        });
        assert.deepEqual(await valuesIn(stores, "orders", "n"), [1, 5], `${name} under ${isolation}`);
      }
  },

  "TB-20: a constant in the key lets an upsert find its row": async (stores) => {
    const Setting = rowType(
      { shop: withDefault(new Int32(), 1), n: new Int32(), id: serial() },
      { key: ["shop", "n"] },
    );
    const Name = rowType({ n: new Int32() }, { key: "n" });
    await run(stores, (tx) => tx.table("settings", Setting).upsert({ n: 7 }));
    await run(stores, (tx) => tx.table("settings", Setting).upsert({ n: 7 }));
    await run(stores, (tx) => tx.upsert("settings", Name.toBatch([{ n: 7 }])));
    assert.deepEqual(await valuesIn(stores, "settings", "shop", "n", "id"), [[1, 7, 1]]);
  },

  "TB-29: a sequence that a stored table gets is raised above its rows before the first one goes": async (
    stores,
  ) => {
    // More than a page of rows, with the largest value in the middle of the key's order.
    const rows = Array.from({ length: 2500 }, (_, n) => ({ shop: n % 3, id: n === 1000 ? 9000 : n + 1, n }));
    for (const [shape, type] of Object.entries(SHAPES)) {
      await stores.settle(deleteAll(stores.first));
      const key = type.keyColumns;
      await run(stores, (tx) =>
        tx.write("orders", Given.toBatch([...rows, { shop: 1, id: INT32_MAX, n: -2 }])),
      );
      await run(stores, (tx) => tx.defineTable("orders", { key }));
      if (type.partitioning) await run(stores, (tx) => tx.alterTable("orders", { partitionBy: ["shop"] }));
      await run(stores, (tx) => tx.defineTable("orders", type as unknown as Shape));
      const largest = key.map((column) => rows[1000]![column as "id"]);
      await run(stores, (tx) => tx.table("orders").delete(key.length === 1 ? largest[0] : largest));
      assert.equal(await nextId(stores, type as unknown as Shape), 9001, shape);
    }
  },

  "TB-29: a truncation and an upsert raise a sequence before they remove its largest value": async (
    stores,
  ) => {
    const type = SHAPES["last in a unique index"] as unknown as Shape;
    const row = { shop: 1, id: 2, n: 9 };
    const removals: Record<string, (tx: TransactionContext) => unknown> = {
      truncation: (tx) => internalsOf(tx).batchTable("orders").truncate([]),
      row: (tx) => tx.table("orders", type).upsert(row),
      batch: (tx) => tx.upsert("orders", batchOf(row)),
    };
    for (const [name, remove] of Object.entries(removals)) {
      await stores.settle(deleteAll(stores.first));
      await run(stores, (tx) => tx.write("orders", loaded(9)));
      await run(stores, (tx) => tx.defineTable("orders", type));
      await run(stores, remove);
      assert.equal(await nextId(stores, type), 10, name);
    }
  },

  "TB-29: the transaction that adds a sequence draws above the stored rows and its own": async (stores) => {
    for (const isCommitted of [true, false]) {
      await stores.settle(deleteAll(stores.first));
      if (isCommitted) await run(stores, (tx) => tx.write("orders", loaded(3, 8)));
      const key = await run(stores, async (tx) => {
        if (!isCommitted) tx.write("orders", loaded(3, 8));
        await tx.defineTable("orders", SHAPES["last in the key"]);
        return ordersOf(tx).insert({ shop: 2, n: 0 });
      });
      assert.deepEqual(key, [2, 9]);
      assert.ok((await nextId(stores)) > 9);
    }
  },
};
