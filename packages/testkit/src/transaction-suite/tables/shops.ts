/** The partitioned tables that the cases in this folder use. */
import { optional, type PartitionOptions, rowType, type TransactionContext } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, layoutOf } from "@khonsu/core/tables";
import { describeRows } from "../../values/read-models.ts";
import { deleteAll, run } from "../steps.ts";
import type { SuiteStores } from "../store.ts";

export const SALE_COLUMNS = { shop: new Int32(), id: new Int32(), note: optional(new Utf8()) };

export function saleType(partitioning: PartitionOptions<keyof typeof SALE_COLUMNS>) {
  const indexes = { byNote: { on: ["note"] }, byShopAndNote: { on: ["shop", "note"] } } as const;
  return rowType(SALE_COLUMNS, { key: ["shop", "id"], indexes, ...partitioning });
}

export const Sale = saleType({ partitionBy: ["shop"], partitions: 4 });
/** A row type that does not know the partitions. */
export const PlainSale = saleType({});

export const salesOf = (tx: TransactionContext) => tx.table("sales", Sale);

/** JavaScript would sort the last two the other way round. */
const NOTES = [null, "a", "b", "\uffff", "\u{10000}"];

/** In key order. */
export const SALES = Array.from({ length: 24 }, (_, i) => ({
  shop: Math.floor(i / 3),
  id: i % 3,
  note: NOTES[(i * 7) % NOTES.length]!,
}));

/** Replaces all tables by "sales", and by "plain", which has the same rows without partitions. */
export async function openSales(stores: SuiteStores, type = Sale): Promise<void> {
  await stores.settle(deleteAll(stores.first));
  await run(stores, async (tx) => {
    await tx.defineTable("sales", type);
    await tx.defineTable("plain", PlainSale);
    for (const name of ["sales", "plain"]) tx.append(name, Sale.toBatch(SALES));
  });
}

/** The committed rows in key order, as the other client reads them without a row type. */
export async function rowsIn(stores: SuiteStores, table: string): Promise<unknown[]> {
  return (await stores.settle(stores.second.transact((tx) => tx.table(table).page()))).rows;
}

/** PT-1, PT-2, PT-7: what is wrong with the stored keys of a partitioned table. It needs a snapshot. */
export async function layoutFaults(tx: TransactionContext, name: string): Promise<string[]> {
  const [table] = await internalsOf(tx).listTables({ key: name });
  const layout = layoutOf(name, table?.definition);
  const stored = await internalsOf(tx).listTables({ prefix: `\u0000khonsu\u0000${name}\u0000` });
  const faults = stored.flatMap(({ key, definition }) =>
    layout?.keys.includes(key) && JSON.stringify(definition) === JSON.stringify(table!.definition)
      ? []
      : [`${JSON.stringify(key)} is left over, or has another definition`],
  );
  if (layout === undefined) return faults;
  if (stored.length !== layout.keys.length) return [...faults, `${stored.length} partitions are stored`];
  const copies = new Set<string>();
  for (const [number, key] of layout.keys.entries()) {
    const rows = (await tx.read(key))!;
    if (layout.isCopied) copies.add(describeRows(rows).sort().join());
    else if ([...layout.split(rows).keys()].some((each) => each !== number))
      faults.push(`partition ${number} has a row of another one`);
  }
  return copies.size > 1 ? [...faults, "the copies differ"] : faults;
}
