/** A node above `limits.memoryPercent` refuses SQL that adds data, and runs SQL that removes it. */
import { syncBuiltinESMExports } from "node:module";
import v8 from "node:v8";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { runOnNode } from "../../src/client/sql/node-statements.ts";
import { LocalCluster } from "../node/local-cluster.ts";

let cluster: LocalCluster;
let engineLimit: unknown;
const connection = () => ({
  addresses: cluster.addresses,
  token: undefined,
  tls: undefined,
  timeoutMs: undefined,
});

async function run(text: string): Promise<unknown> {
  const { batches, changed } = (await runOnNode(connection(), { text }, undefined))!;
  for await (const batch of batches ?? []) return batch.getChildAt(0)!.get(0);
  return changed;
}

const TABLES = ["declared", "keyless"];

afterAll(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  await cluster.close();
});
beforeAll(async () => {
  vi.spyOn(process, "constrainedMemory").mockReturnValue(2 ** 31);
  cluster = await LocalCluster.open(1, { limits: { sqlMemoryPercent: 5 } });
  for (const table of TABLES) await run(`create table ${table} as select range as n from range(20000)`);
  await run("alter table declared add primary key (n)");
  engineLimit = await run("select current_setting('memory_limit')");
  const usage = { ...v8.getHeapStatistics(), total_heap_size: 0, external_memory: 0.85 * 2 ** 31 };
  vi.spyOn(v8, "getHeapStatistics").mockReturnValue(usage);
  syncBuiltinESMExports();
  let n = 0;
  // The node measures its memory only now and then.
  const insert = () => run(`insert into declared values (${--n})`);
  await vi.waitFor(() => expect(insert()).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" }), {
    timeout: 20_000,
  });
}, 60_000);

test("limits.sqlMemoryPercent is the engine's share of the container", async () => {
  expect(engineLimit).toBe("103.0 MiB");
});

test.for(TABLES)("DELETE, TRUNCATE and DROP TABLE work on the %s table of a full node", async (table) => {
  const full = { code: "KHONSU_STORAGE_FULL" };
  await expect(run(`insert into ${table} values (99999)`)).rejects.toMatchObject(full);
  await expect(run(`create or replace table ${table} as from range(30000)`)).rejects.toMatchObject(full);
  expect(await run(`delete from ${table} where n = 7`)).toBe(1);
  expect(await run(`delete from ${table} where n % 2 = 0 and n >= 0`)).toBe(10_000);
  expect(await run(`truncate ${table}`)).toBeGreaterThanOrEqual(9999);
  expect(await run(`select count(*)::int from ${table}`)).toBe(0);
  await run(`drop table ${table}`);
  await expect(run(`from ${table}`)).rejects.toMatchObject({ code: "KHONSU_TABLE_ABSENT" });
});
