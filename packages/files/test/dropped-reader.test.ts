/** A program may read the first batch of a file and drop the reader without ending it. */
import { existsSync, readdirSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { tableFromArrays } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { readBatches, writeBatches } from "../src/index.ts";
import { folder } from "./folder.ts";

const DESCRIPTORS = "/proc/self/fd";

function isOpen(path: string): boolean {
  const links = readdirSync(DESCRIPTORS).map((name) => join(DESCRIPTORS, name));
  return links.some((link) => existsSync(link) && readlinkSync(link) === path);
}

// Node throws an uncaught error if it has to close a handle itself, and that fails the run.
test.runIf(existsSync(DESCRIPTORS)).each(["parquet", "arrow"])("a %s file is then closed", async (format) => {
  const path = join(folder(), `rows.${format}`);
  await writeBatches(path, tableFromArrays({ n: new Float64Array(10) }).batches);
  await readBatches(path).next();
  await vi.waitFor(() => {
    collectGarbage();
    expect(isOpen(path)).toBe(false);
  }, 30_000);
});
