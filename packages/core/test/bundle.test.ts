/** A program with an embedded store, such as one in a browser, pays for no code that only a cluster needs. */
import { join } from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";

test("a bundle of the embedded store has no immutable tables, and no other package of Khonsu", async () => {
  const { metafile, outputFiles } = await build({
    stdin: {
      contents: 'export { Khonsu } from "./index.ts";',
      resolveDir: join(import.meta.dirname, "../src"),
    },
    absWorkingDir: join(import.meta.dirname, "../.."),
    external: ["apache-arrow"],
    bundle: true,
    format: "esm",
    metafile: true,
    write: false,
  });
  const ours = Object.keys(metafile.inputs).filter((file) => file.endsWith(".ts"));
  expect(ours).toContain("core/src/engine/table.ts");
  expect(ours.filter((file) => !file.startsWith("core/src/"))).toEqual([]);
  expect(outputFiles[0]!.text).not.toMatch(/\b(Rows|Revision) = class\b/);
});
