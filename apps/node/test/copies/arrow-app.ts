/** An app whose functions take and return Arrow values. */
import { AppError, app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32, type Table, tableFromArrays, Utf8 } from "apache-arrow";
import { z } from "zod";

const Entry = rowType({ list: new Utf8(), at: new Int32(), n: new Int32() }, { key: ["list", "at"] });
const { query, mutation, define } = app({ tables: { entries: Entry } });

const list = z.string();
const table = z.custom<Table>();
const tableOf = (numbers: number[]) => tableFromArrays({ n: Int32Array.from(numbers) });

export default define({
  /** Appends `n`, plus the number of rows in `table`. */
  add: mutation({
    access: "public",
    args: z.object({ list, n: z.int(), table: table.optional() }),
    async run({ tables: { entries } }, { list, n, table }) {
      await entries.insert({
        list,
        at: await entries.count({ prefix: [list] }),
        n: n + (table?.numRows ?? 0),
      });
    },
  }),
  numbers: query({
    access: "public",
    args: z.object({ list, asTable: z.boolean().optional() }),
    async run({ tables }, { list, asTable }) {
      const numbers = (await tables.entries.page({ prefix: [list] })).rows.map(({ n }) => n);
      return asTable && numbers.length > 0 ? tableOf(numbers) : numbers;
    },
  }),
  rowCount: query({
    access: "public",
    args: z.object({ table, page: z.custom<{ limit: number }>() }),
    run: (_, { table }) => ({ rows: [table.numRows], cursor: undefined }),
  }),
  batch: mutation({ access: "public", run: () => tableOf([7]).batches[0]! }),
  refuse: mutation({
    access: "public",
    run() {
      throw new AppError("NO", "no", tableOf([7]));
    },
  }),
  echo: query({ access: "public", args: z.unknown(), run: (_, args) => args }),
});
