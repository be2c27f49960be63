/** The workloads of `rows` and `scaling` run on small tables, and their checks notice wrong results. */
import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { silent } from "../progress.ts";
import { madeUpRow } from "../report/made-up-row.ts";
import { layoutsOf, MIN_ROWS, rowsCases, summaryOf } from "../suites/rows.ts";
import { scalingCases } from "../suites/scaling.ts";
import { compareScenarios } from "./compare-scenarios.ts";
import { openScalingScenario } from "./dimensions.ts";
import { khonsuOrders } from "./khonsu-orders.ts";
import { layoutOf } from "./layouts.ts";
import { Model } from "./model.ts";
import { openRowScenario } from "./row-workloads.ts";

const CASES = [
  ...layoutsOf(undefined).flatMap((each) => rowsCases(each, MIN_ROWS, 64)),
  ...scalingCases(0.01, 64),
];

test.each(CASES)("$name: each subject passes its checks", async ({ subjects, operations }) => {
  for (const { spec } of subjects) {
    const scenario = await (spec.suite === "rows" ? openRowScenario(spec) : openScalingScenario(spec));
    await scenario.run(operations);
    await expect(scenario.check()).resolves.toBeUndefined();
  }
});

test("the model notices a wrong value, a missing row and a surplus row", async () => {
  await using db = await Khonsu.open();
  const layout = layoutOf("composite-key", true);
  const orders = await khonsuOrders(db, "orders", layout);
  const model = new Model(layout, 10);
  await model.load(orders);
  const rows = [...(await orders.all())];
  expect(() => model.check(rows.slice(1))).toThrow("is missing");
  expect(() => model.check([...rows, layout.rowOf(10, 0)])).toThrow("Row 10 should not be");
  model.transferFrom(0);
  expect(() => model.check(rows)).toThrow("has total 1000 instead of");
});

test("scenarios in processes report their time and memory", async () => {
  const options = { suite: "scaling", rounds: 1, progress: silent };
  const { rows, bytes } = await compareScenarios(scalingCases(0.02, 64)[0]!, options);
  expect(rows.map(({ subject }) => subject)).toEqual(["1,000 rows", "10,000 rows"]);
  for (const row of rows) expect(row.ops_per_s).toBeGreaterThan(0);
  expect(bytes[1]).toBeGreaterThan(bytes[0]!);
});

test("the summary of a group has the geometric mean and the lowest of its ratios", () => {
  const row = (name: string, ratio: number) => madeUpRow(name, "node:sqlite", 1, { ratio_to_khonsu: ratio });
  const rows = [row("everyday: get", 9), row("everyday: insert", 1), row("text-key: get", 2)];
  expect(["everyday" as const, "text-key" as const].map((group) => summaryOf(group, rows))).toMatchObject([
    { "geometric mean × SQLite": 3, "lowest × SQLite": 1, "lowest workload": "insert" },
    { "geometric mean × SQLite": 2 },
  ]);
  expect(layoutsOf("variants")).toEqual(["text-key", "composite-key"]);
});
