/** The operations of the suite `shapes` work on every shape, and its checks find wrong data. */
import { startApp } from "@khonsu/app";
import { Khonsu } from "@khonsu/core";
import { expect, onTestFinished, test } from "vitest";
import { figuresOf } from "../shapes/figures.ts";
import { ShapeDriver, type ShapesApi } from "../shapes/shape-driver.ts";
import { SHAPE_NAMES, SHAPES, type ShapeName } from "../shapes/shapes.ts";
import shapesApp from "../shapes/shapes-app.ts";

async function open(shapes: readonly ShapeName[]) {
  const db = await Khonsu.open();
  const running = await startApp(shapesApp, db);
  onTestFinished(async () => {
    await running[Symbol.asyncDispose]();
    await db.close();
  });
  const driver = new ShapeDriver({ db, api: running.internal as unknown as ShapesApi }, 1000);
  await driver.load(shapes);
  return { db, driver };
}

test("each operation has the expected result on each shape", async () => {
  const { driver } = await open(SHAPE_NAMES);
  for (const operation of ["update", "insert", "transaction", "update by key", "query", "rerun"] as const)
    for (const shape of SHAPE_NAMES) await driver.measure(operation, shape, 3);
  await expect(driver.audit()).resolves.toBeUndefined();
});

test("a wrong value and a lost row fail the run", async () => {
  const { db, driver } = await open(["list"]);
  const { type } = SHAPES.list;
  await db.transact((tx) => tx.table("list", type).update(7, { detail: [] }));
  await expect(driver.audit()).rejects.toThrow("the row 7 of list");
  await db.transact((tx) => tx.table("list", type).update(7, { stock: 1 }));
  await expect(driver.measure("query", "list", 100)).rejects.toThrow("the result of a query");
  await db.transact((tx) => tx.table("list", type).delete(999));
  await expect(driver.audit()).rejects.toThrow("the rows of list");
});

test("ratios are medians of the rounds' ratios, and the summary names the worst shape", () => {
  const costs = (plain: number[], list: number[]) =>
    new Map(Object.entries({ plain, list }) as [ShapeName, number[]][]);
  const [node, embedded] = [costs([10, 20, 30], [40, 80, 30]), costs([5, 10, 15], [5, 10, 15])];
  const [, list, summary] = figuresOf([{ operation: "query", node, embedded }]);
  expect(list).toMatchObject({ query: "list", "node µs": 40, "node × plain": 4, "node × embedded": 8 });
  expect(summary).toEqual({
    operation: "query",
    "worst shape on the node": "list",
    "worst × plain": 4,
    "geometric mean × plain": 2,
    "geometric mean × embedded": 4,
  });
});
