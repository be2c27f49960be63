/** The suite `shapes` runs on a node and in embedded stores, and passes its audits. */
import { expect, test } from "vitest";
import { silent } from "../progress.ts";
import { sameColumns } from "../report/results.ts";
import { SHAPE_NAMES } from "../shapes/shapes.ts";
import { measureShapes } from "./shapes.ts";

test("there is a table for each operation, a summary, and a table of the updates in memory", async () => {
  const { details } = await measureShapes({ rows: 1000, rounds: 1, calls: 20, progress: silent });
  const tables = sameColumns(details).map((table) => [Object.keys(table[0]!)[0], table.length]);
  const operations = ["query", "update", "rerun", "transaction", "insert"];
  expect(tables).toEqual([
    ...operations.map((operation) => [operation, SHAPE_NAMES.length]),
    ["operation", operations.length],
    ["update by key in memory", 6],
  ]);
}, 120_000);
