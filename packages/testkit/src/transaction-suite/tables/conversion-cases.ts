/** Tables whose partitions change while other transactions use them (docs/internals/spec/partitions.md). */
import assert from "node:assert/strict";
import type { AlterOptions, TransactionContext } from "@khonsu/core";
import { type Cases, run } from "../steps.ts";
import { LEVELS } from "./families.ts";
import { layoutFaults, openSales, PlainSale, rowsIn, SALES, Sale, salesOf, saleType } from "./shops.ts";

/**
 * From the layout of `Sale`, through each other kind, and back. The second keeps the keys of the partitions.
 */
const CONVERSIONS: readonly AlterOptions[] = [
  { partitions: 2 },
  { partitionBy: ["id"] },
  { partitionBy: [] },
  { partitionBy: null },
  { partitionBy: ["shop"], partitions: 4 },
];

const READS: readonly ((tx: TransactionContext) => unknown)[] = [
  (tx) => salesOf(tx).get([5, 1]),
  (tx) => salesOf(tx).page({ prefix: [6] }),
  (tx) => tx.table("sales", PlainSale).by("byNote").count(),
  async (tx) => (await tx.read("sales"))?.numRows,
  async (tx) => (await tx.describeTable("sales"))?.rowCount,
];

const row = { shop: 6, id: 7, note: "late" };

const WRITES: readonly ((tx: TransactionContext) => unknown)[] = [
  (tx) => salesOf(tx).insert(row),
  (tx) => tx.table("sales", PlainSale, { onConflict: "replace" }).upsert(row),
  (tx) => tx.append("sales", Sale.toBatch([row])),
];

export const CONVERSION_CASES: Cases = {
  "PT-4: a client with an outdated layout reads the same rows without a conflict": async (stores) => {
    await openSales(stores);
    for (const [i, read] of READS.entries()) {
      const expected = await run(stores, read);
      for (const options of CONVERSIONS) {
        await run(stores, (tx) => tx.alterTable("sales", options));
        await using tx = stores.second.begin({ isolation: LEVELS[i % LEVELS.length]! });
        assert.deepEqual(await stores.settle(Promise.resolve(read(tx))), expected);
      }
    }
  },

  "PT-4: a client with an outdated layout puts its row into the new partition": async (stores) => {
    await openSales(stores);
    for (const write of WRITES) {
      for (const options of CONVERSIONS) {
        await run(stores, (tx) => tx.alterTable("sales", options));
        await stores.settle(stores.second.transact(write));
        assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
        assert.equal(await run(stores, (tx) => salesOf(tx).deleteRange({ prefix: [row.shop, row.id] })), 1);
      }
    }
    assert.deepEqual(await rowsIn(stores, "sales"), SALES);
  },

  "PT-10: of a conversion and a concurrent write, the later one fails or loses nothing": async (stores) => {
    await openSales(stores);
    for (const [i, isolation] of [...LEVELS, ...LEVELS].entries()) {
      for (const [j, options] of CONVERSIONS.entries()) {
        const [writer, converter] = [stores.second.begin({ isolation }), stores.first.begin({ isolation })];
        await stores.settle(Promise.resolve(WRITES[(i + j) % WRITES.length]!(writer)));
        await stores.settle(Promise.resolve(converter.alterTable("sales", options)));
        let isWritten = true;
        for (const tx of i < LEVELS.length ? [writer, converter] : [converter, writer]) {
          await stores.settle(tx.commit()).catch((error: { retryable?: boolean }) => {
            assert.equal(error.retryable, true, String(error));
            isWritten &&= tx !== writer;
          });
        }
        await run(stores, (tx) => tx.alterTable("sales", options));
        assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
        const deleted = await run(stores, (tx) => salesOf(tx).deleteRange({ prefix: [row.shop, row.id] }));
        assert.equal(deleted, Number(isWritten), `${isolation}, ${JSON.stringify(options)}`);
      }
    }
    assert.deepEqual(await rowsIn(stores, "sales"), SALES);
  },

  "PT-10: a writer that continues after a conversion fails or loses nothing": async (stores) => {
    await openSales(stores);
    for (const [i, write] of WRITES.entries()) {
      for (const [j, options] of CONVERSIONS.entries()) {
        await rowsIn(stores, "sales");
        await using writer = stores.second.begin({ isolation: "read-committed" });
        await stores.settle(Promise.resolve(write(writer)));
        await run(stores, (tx) => tx.alterTable("sales", options));
        const end = async () => {
          await READS[(i + j) % READS.length]!(writer);
          await salesOf(writer).insert({ ...row, shop: 1 });
          await writer.commit();
          return 2;
        };
        const written = await stores.settle(end()).catch((error: { retryable?: boolean }) => {
          assert.equal(error.retryable, true, String(error));
          return 0;
        });
        assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
        assert.equal(
          await run(stores, (tx) =>
            salesOf(tx)
              .by("byNote")
              .delete({ prefix: [row.note] }),
          ),
          written,
        );
      }
    }
  },

  "PT-10: under read committed no update is lost that a conversion has moved since the read": async (
    stores,
  ) => {
    await openSales(stores);
    const reads: ((tx: TransactionContext) => unknown)[] = [
      (tx) => salesOf(tx).get([5, 1]),
      (tx) => salesOf(tx).page({ prefix: [5] }),
      (tx) => tx.read("sales"),
    ];
    for (const read of reads) {
      for (const options of CONVERSIONS) {
        await using late = stores.second.begin({ isolation: "read-committed" });
        await stores.settle(Promise.resolve(read(late)));
        await run(stores, (tx) => salesOf(tx).update([5, 1], { note: "kept" }));
        await run(stores, (tx) => tx.alterTable("sales", options));
        const end = async () => {
          await salesOf(late).get([0, 0]);
          salesOf(late).upsert({ shop: 5, id: 1, note: "lost" });
          await late.commit();
        };
        await assert.rejects(
          stores.settle(end()),
          { retryable: true },
          `${read}, ${JSON.stringify(options)}`,
        );
      }
    }
  },

  "PT-10: a transaction sees its own rows before and after its conversion": async (stores) => {
    await openSales(stores);
    for (const options of CONVERSIONS) {
      await stores.settle(
        stores.second.transact(async (tx) => {
          const sales = salesOf(tx);
          sales.upsert(row);
          await tx.alterTable("sales", options);
          assert.deepEqual(await sales.get([row.shop, row.id]), row);
          await sales.delete([row.shop, row.id]);
        }),
      );
      assert.deepEqual(await rowsIn(stores, "sales"), SALES);
    }
  },

  "PT-10: a rollback to a savepoint undoes a conversion, and keeps the rows before it": async (stores) => {
    await openSales(stores);
    for (const [i, options] of CONVERSIONS.entries()) {
      const body = async (tx: TransactionContext) => {
        const sales = salesOf(tx);
        sales.upsert(row);
        await sales.count();
        tx.savepoint("before");
        await tx.alterTable("sales", options);
        await sales.deleteRange({});
        tx.rollbackTo("before");
        assert.equal(await sales.count(), SALES.length + 1);
        await sales.insert({ ...row, shop: 1 });
      };
      await run(stores, body, { isolation: LEVELS[i % LEVELS.length]!, maxRetries: 2 });
      assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
      assert.equal(
        await run(stores, (tx) =>
          salesOf(tx)
            .by("byNote")
            .delete({ prefix: [row.note] }),
        ),
        2,
      );
      await run(stores, (tx) => tx.alterTable("sales", options));
    }
  },

  "PT-4: a read after a blind write under an outdated layout does not show that row alone": async (
    stores,
  ) => {
    await openSales(stores);
    for (const isolation of LEVELS) {
      await run(stores, (tx) => tx.alterTable("sales", { partitions: 1 }));
      await rowsIn(stores, "sales");
      await run(stores, (tx) => tx.alterTable("sales", { partitions: 2 }));
      const counts = new Set<unknown>();
      const body = async (tx: TransactionContext) => {
        salesOf(tx).upsert(row);
        counts.add((await tx.read("sales"))?.numRows);
      };
      await stores.settle(stores.second.transact(body, { isolation }));
      assert.deepEqual([...counts], [SALES.length + 1]);
    }
  },

  "PT-2: one transaction drops a table and creates another under its name": async (stores) => {
    const creations: ((tx: TransactionContext) => unknown)[] = [
      (tx) => salesOf(tx).insert(row),
      (tx) => tx.table("sales", PlainSale).upsert(row),
      (tx) => tx.append("sales", Sale.toBatch([row])),
      (tx) => tx.table("sales", saleType({ partitionBy: ["id"], partitions: 4 })).upsert(row),
    ];
    for (const create of creations) {
      await openSales(stores);
      const body = async (tx: TransactionContext) => {
        await Promise.all([tx.delete("sales"), create(tx)]);
        assert.deepEqual([...(await salesOf(tx).rows())], [row]);
      };
      await stores.settle(stores.second.transact(body));
      assert.deepEqual(await run(stores, async (tx) => [...(await salesOf(tx).rows())]), [row]);
      assert.deepEqual(await run(stores, (tx) => layoutFaults(tx, "sales")), []);
    }
  },

  "PT-4: a row type with partitions declares an absent or undeclared table, and follows any other": async (
    stores,
  ) => {
    await run(stores, async (tx) => {
      tx.write("loaded", Sale.toBatch(SALES));
      await tx.defineTable("plain", PlainSale);
    });
    for (const [name, partitions] of [
      ["absent", 4],
      ["loaded", 4],
      ["plain", undefined],
    ] as const) {
      const tx = stores.second.begin();
      tx.table(name, Sale).upsert(row);
      await stores.settle(tx.commit());
      const table = await run(stores, (each) => each.describeTable(name));
      assert.deepEqual([table!.partitions, table!.rowCount], [partitions, name === "loaded" ? 25 : 1]);
      assert.deepEqual(await run(stores, (each) => layoutFaults(each, name)), []);
    }
  },
};
