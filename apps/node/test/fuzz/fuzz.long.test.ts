/** The quick form of the fuzzer. It has its own process, so that a hang or a trap fails only this test. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";

test("damaged files give rows or KHONSU_FILE_INVALID within the limits of time and memory", {
  timeout: 300_000,
}, () => {
  const command = [
    "--max-old-space-size=512",
    join(import.meta.dirname, "main.ts"),
    "1",
    String(howMany(40, 250)),
  ];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, {
    encoding: "utf8",
    timeout: 280_000,
  });
  expect({ status, stderr, stdout }).toEqual({
    status: 0,
    stderr: "",
    stdout: expect.stringMatching(/^(ok \S+\n){11}$/),
  });
});
