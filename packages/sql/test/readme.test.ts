/** The README's example runs and prints what its comments say. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";

test("the example of the README runs as it stands, and prints what it says", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const example = /```ts\n(.*?)```/s.exec(readme)![1]!;
  const directory = mkdtempSync(join(import.meta.dirname, ".readme-"));
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  const file = join(directory, "example.ts");
  writeFileSync(file, example.replace("@khonsu/sql", "../../src/index.ts"));
  try {
    await import(file);
    expect(log.mock.calls).toEqual([[[{ carrier: "AA", delay: 15n }]], [[{ total: 22n }]]]);
  } finally {
    log.mockRestore();
    rmSync(directory, { recursive: true });
  }
});
