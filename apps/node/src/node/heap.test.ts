/** The limit of the old generation, from the limit that V8 reports and the options of the process. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TemporaryDirectory } from "../temporary-directory.ts";
import { oldGenerationLimit } from "./heap.ts";
import { memoryLimit } from "./memory-limit.ts";

const MIB = 2 ** 20;

test.each([
  [192, "--max-old-space-size=96", 96],
  [192, '-max-old-space-size="+96"', 96],
  [608, "--max-old-space-size=96 --max_old_space_size=512 --inspect", 512],
  [196, "--max-old-space-size-percentage=1", 100],
  [146, "--max_old_space_size_percentage 5e-1 --max-old-space-size=140", 50],
  [4480, "--max-semi-space-size=128", 4096],
  [600, "--max-heap-size=600 --max-semi-space-size=100", 216],
  [4192, "", 4096],
  [280, "", 224],
])("a heap of %i MiB with the flags %j has an old generation of %i MiB", (heap, flags, old) => {
  expect(oldGenerationLimit(heap * MIB, flags, 10_000 * MIB) / MIB).toBe(old);
});

test("the limit is the same wherever the heap is sized", () => {
  using directory = new TemporaryDirectory("khonsu-heap-");
  const percent = String((100.5 * MIB * 100) / memoryLimit());
  const file = join(directory.path, "node.config.json");
  writeFileSync(file, JSON.stringify({ nodeOptions: { "max-old-space-size-percentage": percent } }));
  const module = JSON.stringify(import.meta.resolve("./heap.ts"));
  const print = `import(${module}).then((heap) => console.log(String(heap.usableHeapBytes())))`;
  const limits = "{ eval: true, resourceLimits: { maxOldGenerationSizeMb: 100 } }";
  const inWorker = `new (require("node:worker_threads").Worker)(${JSON.stringify(print)}, ${limits})`;
  const usable = (flags: string[], program = print) =>
    execFileSync(process.execPath, ["--no-warnings", ...flags, "--eval", program], {
      cwd: directory.path,
      env: { ...process.env, NODE_OPTIONS: "" },
      encoding: "utf8",
    });
  const expected = usable(["--max-old-space-size=100"]);
  expect(usable(["--max-old-space-size-percentage", percent])).toBe(expected);
  expect(usable(["--experimental-default-config-file"])).toBe(expected);
  expect(usable([`--experimental-config-file=${file}`])).toBe(expected);
  expect(usable([], inWorker)).toBe(expected);
});
