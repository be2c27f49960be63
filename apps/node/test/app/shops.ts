/** An app whose table is partitioned by shop. */
import { app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { z } from "zod";

const Till = rowType({ shop: new Int32(), cents: new Int32() }, { key: "shop", partitionBy: ["shop"] });

const { query, mutation, define } = app({ tables: { tills: Till } });
const ofShop = { access: "public", route: "tills({shop})", args: z.object({ shop: z.int() }) } as const;

export default define({
  sell: mutation({
    ...ofShop,
    run: async ({ tables }, { shop }) =>
      tables.tills.upsert({ shop, cents: ((await tables.tills.get(shop))?.cents ?? 0) + 1 }),
  }),
  till: query({ ...ofShop, run: async ({ tables }, { shop }) => (await tables.tills.get(shop))?.cents ?? 0 }),
  shopCount: query({ access: "public", run: ({ tables }) => tables.tills.count() }),
});
