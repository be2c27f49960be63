/** The engine's version, its end, and the memory that it shares with the process of the store (SQ-9). */
import { execFile } from "node:child_process";
import { syncBuiltinESMExports } from "node:module";
import { promisify } from "node:util";
import v8 from "node:v8";
import duckdb from "@duckdb/node-bindings";
import { Khonsu } from "@khonsu/core";
import { afterEach, expect, test, vi } from "vitest";
import { errorOf } from "../src/engine/engine.ts";
import { engineBytes, residentBytesMax } from "../src/engine/memory-budget.ts";
import { faultOf } from "../src/engine/process/fault.ts";
import { checkBindings } from "../src/engine/process/instance.ts";
import { SqlDatabase } from "../src/index.ts";

const MIB = 2 ** 20;
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  vi.useRealTimers();
});

test("the engine refuses an older package of DuckDB, and names the remedy", async () => {
  checkBindings(duckdb);
  const older = { library_version: duckdb.library_version };
  const check = async () => checkBindings(older);
  expect(await check().catch((cause) => errorOf(faultOf(cause)))).toMatchObject({
    code: "KHONSU_SQL_ENGINE_ABSENT",
    message: expect.stringContaining("2.0.1-r.2 or newer of DuckDB's package: npm install"),
  });
});

test.each(["v1.5.0", "v3.0.0", "v20.1.0"])("the engine refuses the untested DuckDB %s", async (version) => {
  const check = async () => checkBindings({ library_version: () => version });
  expect(await check().catch((cause) => errorOf(faultOf(cause)))).toMatchObject({
    code: "KHONSU_SQL_ENGINE_ABSENT",
    message: expect.stringContaining(
      `DuckDB 2, and was not tested with the installed ${version}: npm install`,
    ),
  });
});

test("the engine and the store together stay within the limit, and a full store leaves enough to start", () => {
  const limitBytes = 4096 * MIB;
  for (let usedBytes = 0; usedBytes <= limitBytes * 0.9; usedBytes += 64 * MIB) {
    for (const wanted of [undefined, 2 * limitBytes]) {
      const bytes = engineBytes({ limitBytes, usedBytes }, wanted);
      const resident = residentBytesMax({ limitBytes, usedBytes }, bytes);
      expect(usedBytes + resident).toBeLessThanOrEqual(limitBytes);
      expect(resident).toBeGreaterThan(bytes);
    }
  }
  expect(engineBytes({ limitBytes, usedBytes: 0 }, undefined)).toBe(1024 * MIB);
  expect(engineBytes({ limitBytes, usedBytes: limitBytes }, undefined)).toBe(64 * MIB);
});

test("in a container the engine gets its share, yields to stored data, and grows again", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  vi.spyOn(process, "constrainedMemory").mockReturnValue(2048 * MIB);
  const heap = v8.getHeapStatistics();
  const usage = vi.spyOn(v8, "getHeapStatistics");
  syncBuiltinESMExports();
  const use = (mebibytes: number) =>
    usage.mockReturnValue({ ...heap, total_heap_size: 0, external_memory: mebibytes * MIB });
  use(100);
  await using db = await Khonsu.open();
  await using database = new SqlDatabase(db, { threads: 1 });
  const first = async (text: string) => {
    for await (const batch of (await database.openSession().execute(text)).rows!)
      return batch.getChildAt(0)!.get(0);
  };
  const limit = () => first("select current_setting('memory_limit')");
  expect(await limit()).toBe("512.0 MiB");
  use(1900);
  vi.advanceTimersByTime(500);
  // It would fit into 512 MiB, and runs until the engine's process ends.
  const large =
    "select count(*) from (select list(i) as l from range(20000000) r(i)), range(1e15::bigint) where l[range + 1] = -1";
  await expect(first(large)).rejects.toMatchObject({ code: "KHONSU_SQL_TOO_LARGE" });
  await vi.waitFor(async () => expect(await limit()).toBe("64.0 MiB"), { timeout: 20_000 });
  use(100);
  vi.advanceTimersByTime(6000);
  expect(await limit()).toBe("512.0 MiB");
}, 60_000);

test("close waits until the engine has exited, even if nothing else keeps the program alive", async () => {
  const program = `
    import { subscribe } from "node:diagnostics_channel";
    import { Khonsu } from "@khonsu/core";
    import { SqlDatabase } from "@khonsu/sql";
    let engine;
    subscribe("child_process", (message) => (engine = message.process));
    const database = new SqlDatabase(await Khonsu.open(), { threads: 1 });
    await database.openSession().execute("select 1");
    await database.close();
    await database.close();
    console.log(engine.signalCode);`;
  const args = ["--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(stdout).toBe("SIGKILL\n");
});
