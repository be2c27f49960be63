/** The suite `sql` runs each query on both sides. */
import { expect, test } from "vitest";
import { compare } from "../compare.ts";
import { silent } from "../progress.ts";
import { trips } from "./files.ts";
import { sqlCases } from "./sql.ts";
import { CPU_MS, CpuTimes } from "./sql-cpu.ts";
import { rowCases } from "./sql-rows.ts";

test("each query runs in a store and in DuckDB", async () => {
  const rows = await compare(sqlCases(trips(1000), 2), { suite: "sql", rounds: 1, progress: silent });
  expect(rows.map((row) => row.subject)).toEqual(Array(3).fill(["khonsu", "duckdb, loaded"]).flat());
  for (const row of rows) expect(row.ops_per_s).toBeGreaterThan(0);
});

test.runIf(process.platform === "linux")("statements by key report their CPU time", async () => {
  const times = new CpuTimes();
  const cases = rowCases(100, 2).filter(({ name }) =>
    /^(insert by key, prepared|update by key, then sum), 100 rows$/.test(name),
  );
  await compare(
    cases.map((each) => times.measured(each)),
    { suite: "sql", rounds: 1, progress: silent },
  );
  const details = times.details();
  for (const detail of details) expect(detail[CPU_MS]).toBeGreaterThan(0);
  expect(new Set(details.map((detail) => detail.case))).toEqual(
    new Set(["insert by key, prepared, 100 rows", "update by key, then sum, 100 rows"]),
  );
});
