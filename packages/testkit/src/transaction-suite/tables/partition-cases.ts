/** Partitioned and copied tables for one writer (docs/internals/spec/partitions.md). */
import assert from "node:assert/strict";
import { optional, rowType, serial, type TransactionContext, uuid } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, keyIndexOf } from "@khonsu/core/tables";
import { type Cases, keysOf, rejectsWith, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";
import { LEVELS } from "./families.ts";
import { VIOLATED } from "./orders.ts";
import {
  layoutFaults,
  openSales,
  PlainSale,
  rowsIn,
  SALE_COLUMNS,
  SALES,
  Sale,
  salesOf,
  saleType,
} from "./shops.ts";

type Use = (tx: TransactionContext, name: string) => Promise<unknown>;

/** Gives the partitioned and the ordinary table the same operations, and compares results and rows. */
async function compare(stores: SuiteStores, use: Use): Promise<void> {
  const outcome = (name: string) =>
    stores
      .settle(stores.second.transact((tx) => use(tx, name)))
      .catch((error: Error) => error.message.replace(name, "it"));
  assert.deepEqual(await outcome("sales"), await outcome("plain"));
  assert.deepEqual(await rowsIn(stores, "sales"), await rowsIn(stores, "plain"));
  assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
}

const sorted = (rows: Iterable<{ shop: number; id: number }>) =>
  [...rows].sort((a, b) => a.shop - b.shop || a.id - b.id);

const LAYOUTS = [
  Sale,
  saleType({ partitionBy: ["id", "shop"], partitions: 2 }),
  saleType({ partitionBy: [], partitions: 4 }),
];

const Shop = rowType({ shop: new Int32() }, { key: "shop", partitionBy: ["shop"], partitions: 4 });
const Item = rowType({ sku: new Utf8() }, { key: "sku", partitionBy: [], partitions: 4 });
const Line = rowType(
  { id: serial(), shop: new Int32(), sku: new Utf8() },
  {
    key: ["shop", "id"],
    partitionBy: ["shop"],
    partitions: 4,
    references: {
      ofShop: { on: ["shop"], table: "shops", onDelete: "cascade" },
      ofItem: { on: ["sku"], table: "items" },
    },
    checks: { named: ["sku", "<>", ""] },
  },
);

export const PARTITION_CASES: Cases = {
  "PT-11: pages, cursors and counts are those of an ordinary table": async (stores) => {
    const ranges = [{}, { prefix: [3] }, { from: [2, 1], to: [6] }, { from: [4], to: [4, 2] }];
    for (const type of LAYOUTS) {
      await openSales(stores, type);
      await compare(stores, async (tx, name) => {
        const table = tx.table(name, PlainSale);
        await table.insert({ shop: 4, id: 9, note: "a" });
        await table.delete([2, 1]);
        const results: unknown[] = [await table.by("byNote").get("b"), await table.by("byNote").count()];
        for (const reverse of [false, true]) {
          for (const index of [table, table.by("byNote")]) {
            const first = await index.page({ limit: 7, reverse });
            results.push(first, await index.page({ limit: 7, reverse, after: first.cursor }));
          }
          for (const range of ranges as { prefix?: [number] }[])
            results.push(await table.page({ ...range, reverse, limit: 5 }), await table.count(range));
        }
        return [results, await table.by("byShopAndNote").page({ prefix: [4] }), sorted(await table.rows())];
      });
    }
  },

  "PT-1: every kind of write puts each row into its partition": async (stores) => {
    const batch = (...ids: number[]) => Sale.toBatch(ids.map((id) => ({ shop: id % 9, id, note: `n${id}` })));
    const writes: Use[] = [
      async (tx, name) => tx.table(name, PlainSale).upsert({ shop: 1, id: 1, note: "blind" }),
      async (tx, name) => tx.table(name, PlainSale).insert({ shop: 1, id: 1, note: "twice" }),
      async (tx, name) => [
        await tx.table(name).update([5, 0], { note: "c" }),
        await tx.table(name).get([5, 0]),
      ],
      async (tx, name) => tx.table(name, PlainSale).deleteRange({ prefix: [7] }),
      async (tx, name) =>
        tx
          .table(name, PlainSale)
          .by("byNote")
          .delete({ prefix: ["a"] }),
      async (tx, name) => tx.append(name, batch(10, 11, 12, 13)),
      async (tx, name) => tx.append(name, batch(14, 10)),
      async (tx, name) => tx.upsert(name, batch(10, 20, 21)),
      async (tx, name) =>
        tx.update(name, (rows) => Sale.toBatch([...Sale.each([rows!])].filter(({ id }) => id > 0))),
      async (tx, name) => {
        tx.savepoint("before");
        tx.write(name, batch(30, 31));
        await tx.table(name, PlainSale).update([3, 30], { note: null });
        const seen = sorted(Sale.each([(await tx.read(name))!]));
        tx.rollbackTo("before");
        return seen;
      },
      async (tx, name) => tx.write(name, batch(40, 41, 42)),
    ];
    for (const type of LAYOUTS) {
      await openSales(stores, type);
      for (const write of writes) await compare(stores, write);
    }
  },

  "PT-4: writes of every kind follow each other in one transaction": async (stores) => {
    let id = 100;
    const row = () => ({ shop: 1, id: id++, note: "new" });
    const writes: ((tx: TransactionContext, name: string, row: (typeof SALES)[number]) => unknown)[] = [
      (tx, name, added) => tx.table(name, PlainSale).upsert(added),
      (tx, name, added) => tx.table(name, PlainSale).insert(added),
      (tx, name, added) => tx.append(name, Sale.toBatch([added])),
      (tx, name, added) => tx.write(name, Sale.toBatch([added, SALES[9]!])),
      (tx, name) => tx.table(name, PlainSale).deleteRange({ prefix: [1] }),
      (tx, name, { id }) =>
        tx.defineTable(name, { key: ["shop", "id"], indexes: { [`by${id}`]: { on: ["id"] } } }),
    ];
    for (const type of [Sale, LAYOUTS[2]!]) {
      await openSales(stores, type);
      for (const [i, first] of writes.entries()) {
        for (const [j, second] of writes.entries()) {
          const rows = [row(), row()] as const;
          const body = async (tx: TransactionContext) => {
            // IS-14: nothing is awaited in between.
            const [sales, plain] = ["sales", "plain"].map((name) => {
              const read = () => tx.table(name, PlainSale).get([1, rows[0].id]);
              const all = async () => sorted(Sale.each([(await tx.read(name))!]));
              const steps = [
                read(),
                first(tx, name, rows[0]),
                read(),
                all(),
                second(tx, name, rows[1]),
                all(),
              ];
              return Promise.all(steps);
            });
            assert.deepEqual(...((await Promise.all([sales, plain])) as [unknown, unknown]));
          };
          await run(stores, body, { isolation: LEVELS[(i + j) % LEVELS.length]!, maxRetries: 2 });
          const blind = async (tx: TransactionContext) => {
            const [a, b] = [row(), row()];
            for (const name of ["sales", "plain"])
              await Promise.all([first(tx, name, a), second(tx, name, b)]);
          };
          await run(stores, blind, { isolation: LEVELS[i % LEVELS.length]!, maxRetries: 2 });
        }
        await compare(stores, async () => {});
      }
    }
  },

  "PT-4: a policy resolves the conflict of a row with a new index": async (stores) => {
    await openSales(stores);
    for (const isolation of ["repeatable-read", "read-committed"] as const) {
      const row = { shop: 1, id: 1, note: isolation };
      const writer = stores.first.begin({ isolation, onConflict: "replace" });
      salesOf(writer).upsert(row);
      const indexes = { [isolation]: { on: ["id"] } };
      await run(stores, (tx) => tx.defineTable("sales", { key: ["shop", "id"], indexes }));
      await stores.settle(writer.commit());
      assert.deepEqual(await run(stores, (tx) => salesOf(tx).get([1, 1])), row);
    }
  },

  "PT-4: a commit of other rows is no conflict for a writer of a row and then of a batch": async (stores) => {
    await openSales(stores);
    for (const [id, isolation] of LEVELS.entries()) {
      const writer = stores.first.begin({ isolation });
      salesOf(writer).upsert({ shop: 1, id: 10 + id, note: null });
      await stores.settle(
        Promise.resolve(writer.append("sales", Sale.toBatch([{ shop: 1, id: 20 + id, note: null }]))),
      );
      await run(stores, (tx) => tx.table("plain", PlainSale).delete([1, id]));
      await stores.settle(writer.commit());
    }
    assert.equal(await run(stores, (tx) => salesOf(tx).count({ prefix: [1] })), 9);
  },

  "PT-1: a batch sets a column to null that another transaction has added meanwhile": async (stores) => {
    await openSales(stores);
    const Wide = rowType({ ...SALE_COLUMNS, extra: optional(new Int32()) }, { key: ["shop", "id"] });
    const row = { shop: 1, id: 1, note: null, extra: null };
    await compare(stores, async (tx, name) => {
      await tx.describeTable(name);
      await tx.append(name, Wide.toBatch([{ ...row, id: 7 }]));
      await tx.append(name, Sale.toBatch([{ shop: 1, id: 8, note: null }]));
      await tx.upsert(name, Wide.toBatch([{ ...row, id: 8 }]));
    });
    const writer = stores.second.begin({ isolation: "repeatable-read", onConflict: "replace" });
    await stores.settle(Promise.resolve(salesOf(writer).get([0, 0])));
    await stores.settle(Promise.resolve(writer.upsert("sales", Wide.toBatch([row]))));
    await run(stores, async (tx) => {
      await tx.defineTable("sales", Wide);
      await tx.table("sales", Wide).update([1, 1], { extra: 7 });
    });
    // The read waits until every partition has that commit, so that the writer meets none of its locks.
    await run(stores, (tx) => tx.describeTable("sales"));
    await stores.settle(writer.commit());
    assert.deepEqual(await run(stores, (tx) => tx.table("sales", Wide).get([1, 1])), row);
  },

  "PT-7: no policy resolves a conflict in a copied table": async (stores) => {
    await openSales(stores, LAYOUTS[2]);
    for (const onConflict of ["ignore", "replace"] as const) {
      const late = stores.second.begin({ isolation: "repeatable-read", onConflict });
      await stores.settle(Promise.resolve(salesOf(late).get([1, 1])));
      await stores.settle(
        Promise.resolve(late.upsert("sales", Sale.toBatch([{ shop: 1, id: 1, note: "late" }]))),
      );
      await run(stores, (tx) => salesOf(tx).update([1, 1], { note: onConflict }));
      await assert.rejects(stores.settle(late.commit()), { retryable: true });
    }
  },

  "PT-2: a batch without rows is checked like any other": async (stores) => {
    await openSales(stores);
    const other = rowType({ shop: new Utf8(), id: new Int32() }, { key: "id" }).toBatch([]);
    await compare(stores, async (tx, name) => tx.append(name, Sale.toBatch([])));
    await assert.rejects(
      run(stores, (tx) => tx.append("sales", other)),
      { code: "KHONSU_SCHEMA_MISMATCH" },
    );
    await compare(stores, async (tx, name) => tx.write(name, Sale.toBatch([])));
  },

  "PT-8: scans, lists and descriptions show one table": async (stores) => {
    await openSales(stores);
    await stores.settle(
      stores.second.transact(async (tx) => {
        assert.deepEqual(await keysOf(tx, { reverse: true }), ["sales", "plain"]);
        await salesOf(tx).delete([0, 0]);
        for await (const [key, rows] of tx.scan()) assert.equal(rows.numRows, key === "sales" ? 23 : 24);
        const { partitionBy, partitions, rowCount } = (await tx.describeTable("sales"))!;
        assert.deepEqual([partitionBy, partitions, rowCount], [["shop"], 4, 23]);
        const [, listed] = await internalsOf(tx).listTables();
        assert.deepEqual([listed!.rows, listed!.partitions!.length], [23, 4]);
        const batches = internalsOf(tx).batchTable("sales");
        const metadata = (await batches.metadata())!;
        const found = await batches.matching(metadata, keyIndexOf(metadata.keyColumn!), Sale.toBatch(SALES));
        assert.deepEqual(sorted(Sale.each([found])), SALES.slice(1));
      }),
    );
    await run(stores, (tx) => tx.delete("sales"));
    assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
  },

  "PT-2: a change of the definition reaches every partition, or none": async (stores) => {
    await openSales(stores);
    const unique = { key: ["shop", "id"], indexes: { once: { on: ["shop", "note"], unique: true } } };
    await run(stores, (tx) => salesOf(tx).insert({ shop: 1, id: 5, note: "a" }));
    await rejectsWith(
      run(stores, (tx) => tx.defineTable("sales", unique)),
      VIOLATED,
    );
    await run(stores, (tx) => salesOf(tx).delete([1, 5]));
    await compare(stores, async (tx, name) => {
      await tx.defineTable(name, unique);
      await tx.alterTable(name, { rename: { shop: "store" }, dropIndexes: ["byNote"] });
      return tx.table(name).by("once").get([1, "a"]);
    });
    await compare(stores, async (tx, name) => tx.table(name).insert({ store: 1, id: 5, note: "a" }));
    assert.deepEqual((await run(stores, (tx) => tx.describeTable("sales")))!.partitionBy, ["store"]);
  },

  "PT-5, PT-9: what partitions cannot do is refused, and changes nothing": async (stores) => {
    await openSales(stores);
    const key = ["shop", "id"];
    const refused: [string, RegExp, (tx: TransactionContext) => unknown][] = [
      [
        "INVALID_OPTION",
        /unique index "u" must contain/,
        (tx) => tx.defineTable("sales", { key, indexes: { u: { on: ["id"], unique: true } } }),
      ],
      ["INVALID_OPTION", /power of two/, (tx) => tx.alterTable("sales", { partitions: 12 })],
      ["INVALID_OPTION", /primary key/, (tx) => tx.alterTable("plain", { partitionBy: ["note"] })],
      [
        "SCHEMA_MISMATCH",
        /into 4 .* into 8 /,
        (tx) => tx.defineTable("sales", { key, partitionBy: ["shop"], partitions: 8 }),
      ],
      ["SCHEMA_MISMATCH", /not partitioned/, (tx) => tx.defineTable("plain", Sale)],
      ["INVALID_OPTION", /version with "sales"/, (tx) => tx.version("sales")],
      ["INVALID_OPTION", /ensure with "sales"/, (tx) => tx.ensure("sales")],
      [
        "INVALID_OPTION",
        /resolver/,
        (tx) => tx.append("sales", Sale.toBatch(SALES), { onConflict: () => "abort" }),
      ],
      ["VERSION_MISMATCH", /absent/, (tx) => tx.write("sales", Sale.toBatch([]), { ifAbsent: true })],
      ["INVALID_KEY", /reserved/, (tx) => tx.append("\u0000khonsu\u0000sales\u00004.0", Sale.toBatch(SALES))],
    ];
    for (const [code, message, body] of refused)
      await assert.rejects(stores.settle(stores.second.transact(body)), { code: `KHONSU_${code}`, message });
    await compare(stores, async (tx, name) => tx.defineTable(name, PlainSale));
  },

  "PT-12: of the deletion of a copied parent and a new child in any partition, the later one fails": async (
    stores,
  ) => {
    await run(stores, async (tx) => {
      for (const shop of [1, 2, 3, 4]) await tx.table("shops", Shop).insert({ shop });
      await tx.defineTable("items", Item);
      await tx.defineTable("lines", Line);
    });
    for (const isolation of LEVELS) {
      for (const shop of [1, 2, 3, 4]) {
        for (const isChildFirst of [true, false]) {
          const sku = `${isolation} ${shop} ${isChildFirst}`;
          await run(stores, (tx) => tx.table("items", Item).insert({ sku }));
          const remove = (tx: TransactionContext) => tx.table("items", Item).delete(sku);
          const add = (tx: TransactionContext) => tx.table("lines", Line).insert({ shop, sku });
          const late = stores.first.begin({ isolation });
          await stores.settle(Promise.resolve((isChildFirst ? remove : add)(late)));
          await run(stores, (tx): unknown => (isChildFirst ? add : remove)(tx));
          await assert.rejects(
            stores.settle(late.commit()),
            { code: /CONSTRAINT_VIOLATED|SERIALIZATION_FAILURE|WRITE_CONFLICT/ },
            sku,
          );
        }
      }
    }
  },

  "PT-12: defaults, checks and references apply across partitions and to copies": async (stores) => {
    await run(stores, async (tx) => {
      for (const shop of [1, 2, 3]) await tx.table("shops", Shop).insert({ shop });
      await tx.table("items", Item).insert({ sku: "tea" });
      for (const shop of [1, 2, 3, 3]) await tx.table("lines", Line).insert({ shop, sku: "tea" });
    });
    const violations: ((tx: TransactionContext) => unknown)[] = [
      (tx) => tx.table("lines").insert({ shop: 4, sku: "tea" }),
      (tx) => tx.table("lines", Line).insert({ shop: 1, sku: "rum" }),
      (tx) => tx.table("lines", Line).update([1, 1], { sku: "" }),
      (tx) => tx.table("items", Item).delete("tea"),
      (tx) => tx.delete("shops"),
    ];
    for (const body of violations) await rejectsWith(stores.settle(stores.second.transact(body)), VIOLATED);
    await run(stores, (tx) => tx.table("shops", Shop).delete(3));
    const lines = (await rowsIn(stores, "lines")) as { readonly id: number }[];
    // In a cluster the second partition has a range of its own (TB-31).
    assert.ok(lines[1]!.id > 1);
    assert.deepEqual(
      lines,
      [1, lines[1]!.id].map((id, i) => ({ id, shop: i + 1, sku: "tea" })),
    );
    const Event = rowType({ id: uuid() }, { key: "id", partitionBy: ["id"] });
    const id = await run(stores, (tx) => tx.table("events", Event).insert({}));
    assert.deepEqual(await run(stores, (tx) => tx.table("events", Event).get(id)), { id });
    for (const name of ["shops", "items", "lines", "events"])
      assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, name)), []);
  },
};
