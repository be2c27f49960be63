/** The README's example runs and prints what its comments say. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";

test("the README example runs unchanged and prints the documented output", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const example = /```ts\n(.*?)```/s.exec(readme)![1]!;
  const directory = mkdtempSync(join(tmpdir(), "khonsu-readme-"));
  const source = example
    .replace("@khonsu/files/values", new URL("../src/values/index.ts", import.meta.url).href)
    .replace("@khonsu/files", new URL("../src/index.ts", import.meta.url).href)
    .replaceAll('"trees.', `"${directory}/trees.`);
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  const file = join(directory, "example.ts");
  writeFileSync(file, source);
  try {
    await import(file);
    expect(log.mock.calls).toEqual([
      ["code: utf8, kind: utf8, height: float64"],
      [{ code: "007", kind: "Oak", height: 2.5 }],
    ]);
  } finally {
    log.mockRestore();
    rmSync(directory, { recursive: true });
  }
});
