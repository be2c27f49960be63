/** The bundled command reads the sample files, with the libraries that they need. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { runKhonsu, runKhonsuWith } from "./run-khonsu.ts";

const SAMPLES = join(import.meta.dirname, "../../../packages/files/test/samples");

test("a workbook is stored with the values of its cells, in any time zone", async () => {
  using directory = new TemporaryDirectory("khonsu-samples-");
  const store = ["--dir", directory.path];
  const env = { TZ: "America/Los_Angeles" };
  const put = await runKhonsuWith({ env }, "put", "orders", join(SAMPLES, "orders.xlsx"), ...store);
  expect(put.status, put.stderr).toBe(0);
  const { stdout } = await runKhonsu("get", "orders", ...store);
  expect(stdout).toContain("1002,Ravi Nair,80331,2026-03-17,2026-03-18T14:05:30,1200,1234.75,false,\n");
});
