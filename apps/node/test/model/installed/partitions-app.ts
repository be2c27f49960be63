/** Shops that sell and lend. The first version has ordinary tables, and every later one partitions them. */
import { app, type Migration } from "@khonsu/app";
import { rowType, serial } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

export function makeApp(version: number) {
  const by = <N>(...columns: N[]) => (version === 1 ? {} : { partitionBy: columns });
  const tables = {
    prices: rowType({ item: new Utf8(), cents: new Int32() }, { key: "item", ...by<"item">() }),
    tills: rowType(
      { shop: new Int32(), cents: new Int32(), receipts: new Int32() },
      { key: "shop", ...by("shop" as const) },
    ),
    sales: rowType(
      { shop: new Int32(), id: serial(), item: new Utf8(), note: new Utf8() },
      {
        key: ["shop", "id"],
        references: { ofTill: { on: ["shop"], table: "tills" }, ofItem: { on: ["item"], table: "prices" } },
        ...by("shop" as const),
      },
    ),
  };
  const fill: Migration<typeof tables> = {
    name: "fill",
    async run({ tables: { prices, tills } }) {
      await prices.insert({ item: "tea", cents: 3 });
      for (let shop = 0; shop < 40; shop++) await tills.insert({ shop, cents: 0, receipts: 0 });
    },
  };
  const convert: Migration<typeof tables> = {
    name: "partition by shop",
    async run({ tx }) {
      await tx.alterTable("prices", { partitionBy: [] });
      for (const name of ["tills", "sales"]) await tx.alterTable(name, { partitionBy: ["shop"] });
    },
  };
  const { define, mutation, query } = app({ tables, migrations: version === 1 ? [fill] : [fill, convert] });
  const route = version === 1 ? "tills" : "tills({shop})";
  const shop = z.int();
  const access = "public";
  const print = mutation({
    access: "internal",
    args: z.object({ shop }),
    async run({ tables: { tills } }, args) {
      await tills.update(args.shop, { receipts: (await tills.get(args.shop))!.receipts + 1 });
    },
  });
  return define({
    print,
    sell: mutation({
      access,
      route,
      args: z.object({ shop, paidTo: shop }),
      async run({ tables: { prices, sales, tills }, jobs }, args) {
        await sales.insert({ shop: args.shop, item: "tea", note: "x".repeat(1000) });
        const cents = (await tills.get(args.paidTo))!.cents + (await prices.get("tea"))!.cents;
        await tills.update(args.paidTo, { cents });
        await jobs.add(print, { shop: args.shop });
      },
    }),
    totals: query({
      access,
      async run({ tables: { sales, tills } }) {
        const rows = [...(await tills.rows())];
        const sum = (column: "cents" | "receipts") => rows.reduce((total, row) => total + row[column], 0);
        return { sales: await sales.count(), cents: sum("cents"), receipts: sum("receipts") };
      },
    }),
    version: query({ access, run: () => version }),
  });
}
