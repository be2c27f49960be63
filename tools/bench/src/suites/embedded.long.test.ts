/**
 * Runs each case of the embedded suites and of failover with each subject, and checks that the rows have the
 * documented form.
 */

import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import { type BenchCase, compare } from "../compare.ts";
import { silent } from "../progress.ts";
import { jsonRow, type MeasuredRow } from "../report/row.ts";
import { durableCase } from "./durable.ts";
import { failover } from "./failover.ts";
import { recordMemory } from "./record-memory.ts";
import { childrenOfBusyParent, insertCase } from "./rules.ts";
import { twoRowsCases } from "./two-rows.ts";
import { sumCase } from "./whole-table.ts";

const FIGURES = ["ops_per_s", "p50_us", "p99_us", "rounds", "ratio_to_khonsu"] as const;

/**
 * Checks rows as JSON returns them: the documented fields in their order, all figures finite and positive.
 */
function expectWhole(rows: readonly MeasuredRow[]): void {
  for (const row of rows) {
    const read = JSON.parse(JSON.stringify(jsonRow(row)));
    expect(Object.keys(read)).toEqual(["suite", "case", "subject", ...FIGURES]);
    for (const figure of FIGURES) expect(read[figure], `${row.case}: ${figure}`).toBeGreaterThan(0);
    expect(row.ops_per_s_min).toBeLessThanOrEqual(row.ops_per_s);
    expect(row.ops_per_s_max).toBeGreaterThanOrEqual(row.ops_per_s);
  }
}

/** Expects a row for each case and subject, with none skipped. */
async function expectAllRun(suite: string, cases: readonly BenchCase[]): Promise<void> {
  const rows = await compare(cases, { suite, rounds: 1, progress: silent });
  const wanted = cases.flatMap((each) => each.subjects.map(({ name }) => `${each.name}: ${name}`));
  expect(rows.map((row) => `${row.case}: ${row.subject}`)).toEqual(wanted);
  expectWhole(rows);
}

test("core: a record takes more memory under a key of its own than as a row", async () => {
  const [row, key] = (await recordMemory(100_000)).map((layout) => Number(layout["bytes each"]));
  expect(key).toBeGreaterThan(2 * row!);
});

test("rows: Khonsu and each peer change rows, and whole reads follow", () =>
  expectAllRun("rows", [...twoRowsCases([100], 0.001), sumCase(1000, 1)]));

test("durable: Khonsu, every peer and the limit commit, for one caller and for many", async () => {
  await expectAllRun("durable", [await durableCase(1, 10, 5), await durableCase(16, 32, 16)]);
});

test("failover: killing the leader of each available cluster yields a measured pause", async () => {
  const { rows, details } = await failover({ quick: true, kills: 1, progress: silent });
  expect(rows[0]?.subject).toBe("khonsu, three nodes");
  expect(rows).toHaveLength(details.length);
  expectWhole(rows);
  for (const row of details) {
    expect(row.kills).toBe(1);
    expect(Number(row["worst pause ms"])).toBeGreaterThan(0);
  }
});

test("rules: Khonsu and SQLite insert, and the updates of a parent make no child retry", async () => {
  await expectAllRun("rules", [insertCase(100)]);
  await using db = await Khonsu.open();
  expect(await childrenOfBusyParent("embedded", db, 500)).toMatchObject({ retries: 0 });
});
