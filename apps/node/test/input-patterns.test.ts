/** Patterns of input files, as a shell on Windows passes them on. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { expandPatterns } from "../src/client/transfer/input-files.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";

test("a backslash in a pattern separates folders on Windows", async () => {
  using directory = new TemporaryDirectory("khonsu-patterns-");
  const file = join(directory.path, "data", "a.parquet");
  mkdirSync(join(directory.path, "data"));
  writeFileSync(file, "");
  expect(await expandPatterns([`${directory.path}\\data\\*.parquet`], "win32")).toEqual([file]);
});
