import { expect, test } from "vitest";
import { silent } from "../../progress.ts";
import type { WorkloadCase } from "./workload-case.ts";
import { runWorkloads } from "./workloads.ts";

test("the suites run workloads on the embedded store, its peers and a cluster", async () => {
  const bank = { customers: 20, hot: 5, hotShare: 0.9 };
  const cases: WorkloadCase[] = [
    {
      name: "bank",
      spec: { kind: "smallbank", options: bank },
      embedded: 300,
      cluster: { 8: 60 },
      warm: 20,
    },
  ];
  const { rows } = await runWorkloads("test", { quick: true, progress: silent }, cases);
  for (const row of rows) expect(row.ops_per_s).toBeGreaterThan(0);
  const on = (name: string) => rows.filter((row) => row.case === name).map((row) => row.subject);
  expect(on("bank; embedded, 16 callers")).toEqual([
    "khonsu serializable",
    "khonsu repeatable-read",
    "node:sqlite in memory",
    "lmdb synchronous transactions, no sync",
  ]);
  expect(on("bank; three nodes, 8 in flight").filter((name) => !name.startsWith("etcd"))).toEqual([
    "khonsu, three nodes",
  ]);
});
