/** Two tables with the same rows, of which one is partitioned, and functions that use one row of either. */
import { app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

const columns = { id: new Int32(), owner: new Utf8(), balance: new Float64() };

export const TABLES = {
  partitioned: rowType(columns, { key: "id", partitionBy: ["id"] }),
  ordinary: rowType(columns, { key: "id" }),
};

export type TableName = keyof typeof TABLES;

const { query, mutation, define } = app({ tables: TABLES });
const args = z.object({ id: z.int() });

function functionsOn(table: TableName, route: string) {
  return [
    query({ access: "internal", route, args, run: ({ tables }, { id }) => tables[table].get(id) }),
    mutation({
      access: "internal",
      route,
      args,
      run: ({ tables }, { id }) => tables[table].update(id, { balance: id }),
    }),
  ] as const;
}

const [getPartitioned, updatePartitioned] = functionsOn("partitioned", "partitioned({id})");
const [getOrdinary, updateOrdinary] = functionsOn("ordinary", "ordinary");

export default define({ getPartitioned, updatePartitioned, getOrdinary, updateOrdinary });
