/** Partitioned tables with rules, and a check of their stored keys, for the tests of transfers. */
import { rowType, serial, type TransactionContext } from "@khonsu/core";
import { internalsOf, layoutOf, PARTITION_PREFIX, tableOfKey } from "@khonsu/core/tables";
import { Int32, Utf8 } from "apache-arrow";
import { expect } from "vitest";
import type { StoreClient } from "../../src/client/store-client.ts";

const BY_SHOP = { partitionBy: ["shop"], partitions: 4 } as const;

export const Price = rowType({ item: new Int32() }, { key: "item", partitionBy: [], partitions: 4 });
export const Shop = rowType({ shop: new Int32() }, { key: "shop", ...BY_SHOP });
export const Sale = rowType(
  { shop: new Int32(), id: serial(), item: new Int32(), note: new Utf8() },
  {
    key: ["shop", "id"],
    references: { ofShop: { on: ["shop"], table: "shops" }, ofItem: { on: ["item"], table: "prices" } },
    ...BY_SHOP,
  },
);

/** Twelve shops with two sales each, and three prices. */
export async function openShops(store: StoreClient, noteLength = 1): Promise<void> {
  await store.transact(async (tx) => {
    await tx.defineTable("prices", Price);
    await tx.defineTable("shops", Shop);
    await tx.defineTable("sales", Sale);
  });
  await store.transact(async (tx) => {
    for (const item of [0, 1, 2]) await tx.table("prices", Price).insert({ item });
    for (let shop = 0; shop < 12; shop++) {
      await tx.table("shops", Shop).insert({ shop });
      for (const item of [0, 1])
        await tx.table("sales", Sale).insert({ shop, item, note: "x".repeat(noteLength) });
    }
  });
}

/** The rows of the three tables, in key order. */
export function shopRows(store: StoreClient): Promise<unknown[][]> {
  const rowsOf = async (tx: TransactionContext, name: string) => (await tx.table(name).page()).rows;
  return store.transact((tx) => Promise.all(["prices", "shops", "sales"].map((name) => rowsOf(tx, name))));
}

/** PT-1, PT-2: each table has exactly its partitions, which have its definition and their own rows. */
export async function expectWholeTables(store: StoreClient): Promise<void> {
  await store.transact(async (tx) => {
    const expected = (await internalsOf(tx).listTables()).flatMap(({ key, definition }) =>
      (layoutOf(key, definition)?.keys ?? []).map((partition) => [partition, definition] as const),
    );
    const stored = await internalsOf(tx).listTables({ prefix: PARTITION_PREFIX });
    const partitions = stored.filter(({ definition }) => definition?.partitioning);
    expect(new Map(partitions.map(({ key, definition }) => [key, definition]))).toEqual(new Map(expected));
    for (const { key, definition } of partitions) {
      const layout = layoutOf(tableOfKey(key), definition)!;
      const numbers = layout.isCopied ? [] : [...layout.split((await tx.read(key))!).keys()];
      expect(numbers.filter((number) => layout.keys[number] !== key)).toEqual([]);
    }
  });
}

export function deleteAll(store: StoreClient): Promise<void> {
  return store.transact(async (tx) => {
    const keys = (await internalsOf(tx).listTables()).map(({ key }) => key);
    for (const key of ["sales", "gifts", ...keys]) await tx.delete(key);
  });
}
