/** A write through a row type declares its table (TB-34), and never ignores a rule of that type (TB-33). */
import assert from "node:assert/strict";
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { interleave } from "../interleave.ts";
import { type Cases, rejectsWith, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";

type Call = (tx: TransactionContext) => unknown;

const COLUMNS = { sku: new Utf8(), id: new Int32() };
const Item = rowType(COLUMNS, { key: "sku" });
const Supplier = rowType({ id: new Int32() }, { key: "id" });
const LAMP = { sku: "lamp", id: 1 };
const DESK = { sku: "desk", id: 1 };
const MANY = Array.from({ length: 4100 }, (_, i) => ({ sku: `many ${i}`, id: 2 + i }));

const RULES = {
  "unique index": { indexes: { rule: { on: ["id"], unique: true } } },
  check: { checks: { rule: ["id", ">", 0] } },
  reference: { references: { rule: { on: ["id"], table: "suppliers" } } },
} as const;

const items = (tx: TransactionContext) => tx.table("items", Item);
const describe = (stores: SuiteStores) => run(stores, (tx) => tx.describeTable("items"));
const skus = async (stores: SuiteStores) =>
  Array.from(await run(stores, (tx) => items(tx).rows()), ({ sku }) => sku)
    .filter((sku) => !sku.startsWith("many"))
    .sort();

async function startWith(stores: SuiteStores, write: Call): Promise<void> {
  await run(stores, (tx) => tx.delete("items"));
  await run(stores, write);
}

export const FIRST_WRITE_CASES: Cases = {
  "TB-34: each kind of write through a row type declares the table": async (stores) => {
    const writes: readonly Call[] = [
      (tx) => items(tx).insert(DESK),
      (tx) => items(tx).upsert(DESK),
      (tx) => items(tx).update("lamp", { id: 2 }),
      (tx) => items(tx).delete("lamp"),
      (tx) => items(tx).deleteRange({}),
    ];
    for (const write of writes) {
      await startWith(stores, (tx) => tx.write("items", Item.toBatch([LAMP])));
      await run(stores, (tx) => items(tx).get("lamp"));
      assert.equal((await describe(stores))!.isDeclared, false);
      await run(stores, write);
      const { isDeclared, key } = (await describe(stores))!;
      assert.deepEqual([isDeclared, key], [true, ["sku"]], String(write));
    }
  },

  "TB-34: the key stays through every write of the rows": async (stores) => {
    const writes: readonly Call[] = [
      (tx) => tx.write("items", Item.toBatch([LAMP])),
      (tx) => tx.upsert("items", Item.toBatch(MANY)),
      async (tx) => {
        await items(tx).delete("absent");
        tx.append("items", Item.toBatch(MANY.slice(0, 1)));
      },
    ];
    for (const write of writes) {
      await startWith(stores, (tx) => items(tx).upsert(LAMP));
      await run(stores, write);
      await run(stores, (tx) => tx.upsert("items", Item.toBatch([DESK])));
      assert.deepEqual(await skus(stores), ["desk", "lamp"], String(write));
    }
  },

  "TB-34: a table that another client has dropped is declared again": async (stores) => {
    const drop: Call = (tx) => tx.delete("items");
    const upsert = (tx: TransactionContext) => items(tx).upsert(DESK);
    for (const isolation of ["read-committed", "repeatable-read", "serializable"] as const)
      for (const isConcurrent of [false, true]) {
        await startWith(stores, (tx) => items(tx).upsert(LAMP));
        await run(stores, (tx) => items(tx).get("lamp"));
        if (!isConcurrent) await stores.settle(stores.second.transact(drop));
        const other = async (tx: TransactionContext) => void (isConcurrent && drop(tx));
        const options = { isolation, onConflict: "replace" } as const;
        await interleave(stores, { before: upsert, other, after: () => {}, options });
        assert.equal((await describe(stores))!.isDeclared, true, `${isolation}, ${isConcurrent}`);
      }
  },

  "TB-34: a row that follows a batch declares a table that another client has dropped": async (stores) => {
    const batches: readonly Call[] = [
      (tx) => tx.write("items", Item.toBatch([LAMP])),
      (tx) => tx.append("items", Item.toBatch([LAMP])),
      (tx) => tx.upsert("items", Item.toBatch([LAMP]), { keyColumn: "sku" }),
    ];
    for (const batch of batches) {
      await startWith(stores, (tx) => items(tx).upsert(LAMP));
      await run(stores, (tx) => items(tx).get("lamp"));
      await stores.settle(stores.second.transact((tx) => tx.delete("items")));
      await run(stores, (tx) => void [batch(tx), items(tx).upsert(DESK)]);
      assert.deepEqual((await describe(stores))!.key, ["sku"], String(batch));
    }
  },

  "RW-4: ignore drops no row for a commit that has declared the table or added an index": async (stores) => {
    const Indexed = rowType(COLUMNS, { key: "sku", indexes: { byId: { on: ["id"] } } });
    const bySku = (row: typeof LAMP) => (tx: TransactionContext) =>
      tx.upsert("items", Item.toBatch([row]), { keyColumn: "sku" });
    const schedules: readonly (readonly [start: Call, other: Call, write: Call])[] = [
      [bySku(LAMP), (tx) => items(tx).upsert(LAMP), bySku(DESK)],
      [
        (tx) => items(tx).upsert(LAMP),
        (tx) => tx.defineTable("items", Indexed),
        (tx) => items(tx).upsert(DESK),
      ],
    ];
    for (const [start, other, write] of schedules)
      for (const isolation of ["read-committed", "repeatable-read"] as const) {
        await startWith(stores, start);
        await run(stores, start);
        await interleave(stores, {
          before: async (tx) => void (await items(tx).get("desk")),
          other: async (tx) => void (await other(tx)),
          after: async (tx) => void (await write(tx)),
          options: { isolation, onConflict: "ignore" },
        });
        assert.deepEqual(await skus(stores), ["desk", "lamp"], `${isolation}, ${other}`);
      }
  },

  "TB-34: the column of an upsert gives a table no key": async (stores) => {
    const bySku: Call = (tx) => tx.upsert("items", Item.toBatch([LAMP]), { keyColumn: "sku" });
    await startWith(stores, bySku);
    await run(stores, bySku);
    assert.deepEqual((await describe(stores))!.key, []);
    assert.equal((await run(stores, (tx) => tx.table("items").get(1)))!.sku, "lamp");
    await run(stores, (tx) => tx.append("items", Item.toBatch([{ ...LAMP, id: 2 }])));
    assert.deepEqual(await skus(stores), ["lamp", "lamp"]);
  },

  "TB-33: a write is refused until the table has the rules of its row type": async (stores) => {
    await run(stores, (tx) => tx.table("suppliers", Supplier).insert({ id: 1 }));
    const positive = rowType(COLUMNS, { key: "sku", checks: { other: ["id", "<", 9] } });
    const partitioned = rowType(COLUMNS, { key: "sku", partitionBy: ["sku"], partitions: 2 });
    for (const [kind, rule] of Object.entries(RULES))
      for (const First of [Item, positive, partitioned]) {
        const Ruled = rowType(COLUMNS, { key: "sku", ...rule });
        const ruled = (tx: TransactionContext) => tx.table("items", Ruled);
        await startWith(stores, (tx) => tx.table("items", First).insert(LAMP));
        const writes: readonly Call[] = [
          (tx) => ruled(tx).insert(DESK),
          (tx) => ruled(tx).upsert(DESK),
          (tx) => ruled(tx).update("lamp", { id: -1 }),
          (tx) => ruled(tx).delete("lamp"),
          (tx) => ruled(tx).deleteRange({}),
        ];
        for (const write of writes) {
          const message = new RegExp(`lacks the ${kind} "rule" of the row type\\. Call defineTable`);
          await assert.rejects(
            run(stores, write),
            { code: "KHONSU_SCHEMA_MISMATCH", message },
            String(write),
          );
        }
        assert.deepEqual(await run(stores, (tx) => ruled(tx).get("lamp")), LAMP);
        if (First === partitioned) continue;
        await run(stores, (tx) => tx.defineTable("items", Ruled));
        await run(stores, (tx) => ruled(tx).update("lamp", { id: 1 }));
      }
  },

  "TB-33: a rule counts under another name, but not with another meaning": async (stores) => {
    const withCheck = (name: string, least: number) =>
      rowType(COLUMNS, {
        key: "sku",
        checks: { [name]: ["id", ">", least] },
        indexes: { [`${name} index`]: { on: ["id"], unique: true } },
      });
    await startWith(stores, (tx) => tx.table("items", withCheck("rule", 0)).insert(LAMP));
    const upsert = (name: string, least: number) =>
      run(stores, (tx) => tx.table("items", withCheck(name, least)).upsert(LAMP));
    await upsert("renamed", 0);
    await rejectsWith(upsert("rule", 5), "KHONSU_SCHEMA_MISMATCH");
  },

  "TB-33: a program keeps writing after another has dropped its rule": async (stores) => {
    const Ruled = rowType(COLUMNS, {
      key: "sku",
      ...RULES.check,
      indexes: { one: { on: ["id"], unique: true } },
    });
    await startWith(stores, (tx) => tx.table("items", Ruled).insert(LAMP));
    await run(stores, (tx) => tx.alterTable("items", { dropRules: ["rule"], dropIndexes: ["one"] }));
    await run(stores, (tx) => tx.table("items", Ruled).insert(DESK));
    assert.deepEqual(await skus(stores), ["desk", "lamp"]);
  },
};
