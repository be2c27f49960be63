/** The values of partition columns, and of other columns that are divided among partitions. */
import assert from "node:assert/strict";
import { type Column, type ColumnType, rowType, type TransactionContext } from "@khonsu/core";
import { Dictionary, Int8, Int32, Int64, LargeUtf8, Uint32, Utf8 } from "@khonsu/core/apache-arrow";
import { type Cases, rejectsWith, run } from "../steps.ts";
import { VIOLATED } from "./orders.ts";
import { layoutFaults } from "./shops.ts";

const TEXTS = ["", "7", "öst", "五", "\u{10000}", "1:a", "x".repeat(100)];

/** A program sees another value than the one that is hashed. */
const Code: ColumnType<string> = {
  arrowType: new Int32(),
  toStored: (code) => Number(code.slice(1)),
  fromStored: (number) => `#${number}`,
};

const COLUMNS: readonly (readonly [Column, readonly unknown[]])[] = [
  [new Int8(), [-128, -1, 0, 7, 127]],
  [new Uint32(), [0, 999_999_999, 1_000_000_000, 2 ** 31, 2 ** 32 - 1]],
  [new Int64(), [-(2n ** 63n), -1n, 7n, 2n ** 53n + 1n, 2n ** 63n - 1n]],
  [new Utf8(), TEXTS],
  [new LargeUtf8(), TEXTS],
  [new Dictionary(new Utf8(), new Int8()), TEXTS],
  [Code, ["#1", "#22", "#333", "#-4"]],
];

export const PARTITION_VALUE_CASES: Cases = {
  "PT-1, PT-12: rows, batches, keys, ranges and references agree on the partition of a value": async (
    stores,
  ) => {
    for (const [i, [column, values]] of COLUMNS.entries()) {
      const [parents, children] = [`parents${i}`, `children${i}`];
      const shop = column as Int32;
      const Parent = rowType({ shop }, { key: "shop", partitionBy: ["shop"], partitions: 8 });
      const Child = rowType(
        { id: new Int32(), shop },
        {
          key: ["id", "shop"],
          indexes: { byShop: { on: ["shop"] } },
          references: { of: { on: ["shop"], table: parents, onDelete: "cascade" } },
          partitionBy: ["shop"],
          partitions: 8,
        },
      );
      const [absent, ...shops] = values as [number, ...number[]];
      await run(stores, async (tx) => {
        await tx.defineTable(parents, Parent);
        await tx.defineTable(children, Child);
        await tx.append(parents, Parent.toBatch(shops.map((each) => ({ shop: each }))));
      });
      const use = async (tx: TransactionContext) => {
        const table = tx.table(children, Child);
        for (const each of shops) {
          await Promise.all([table.insert({ id: 1, shop: each }), table.upsert({ id: 2, shop: each })]);
          assert.deepEqual(await tx.table(parents, Parent).get(each), { shop: each });
          assert.equal(await table.by("byShop").count({ prefix: [each] }), 2);
          assert.equal(await table.deleteRange({ prefix: [2, each] }), 1);
        }
      };
      await stores.settle(stores.second.transact(use));
      for (const name of [parents, children])
        assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, name)), []);
      await rejectsWith(
        run(stores, (tx) => tx.table(children, Child).insert({ id: 1, shop: absent })),
        VIOLATED,
      );
      await run(stores, (tx) => Promise.all(shops.map((each) => tx.table(parents, Parent).delete(each))));
      assert.equal(await run(stores, (tx) => tx.table(children, Child).count()), 0);
    }
  },

  "PT-11: the dictionaries of partitions are joined, also if their values exceed the index type": async (
    stores,
  ) => {
    const Tagged = rowType(
      { id: new Int32(), tag: new Dictionary(new Utf8(), new Int8()) },
      { key: "id", indexes: { byTag: { on: ["tag"] } }, partitionBy: ["id"], partitions: 2 },
    );
    const rows = Array.from({ length: 400 }, (_, id) => ({ id, tag: `tag ${1000 + id}` }));
    const check = async (tx: TransactionContext, count: number) => {
      const read = Tagged.rows((await tx.read("tagged"))!).sort((a, b) => a.id - b.id);
      assert.deepEqual(read, rows.slice(0, count));
      assert.deepEqual((await tx.table("tagged", Tagged).by("byTag").page()).rows, read);
    };
    await run(stores, (tx) => tx.defineTable("tagged", Tagged));
    for (let count = 0; count < rows.length; count += 100) {
      await run(stores, (tx) => tx.append("tagged", Tagged.toBatch(rows.slice(count, count + 100))));
      await run(stores, (tx) => check(tx, count + 100));
    }
    for (const options of [{ partitions: 8 }, { partitionBy: [] }, { partitionBy: null }]) {
      await run(stores, (tx) => tx.alterTable("tagged", options));
      await run(stores, (tx) => check(tx, rows.length));
    }
  },
};
