/** What a page with an embedded store has to load. */
import { expect, test } from "vitest";
import { filesOfCore } from "./bundle-size.ts";

test("a page loads no replication, and of apache-arrow only what holds values", async () => {
  const files = await filesOfCore();
  expect(files.some((file) => file.endsWith("apache-arrow/vector.mjs"))).toBe(true);
  // Any use of the object `util` in `Arrow.mjs` keeps all its functions. Import from `apache-arrow/util/…`.
  const unneeded = /apache-arrow\/(Arrow\.mjs|builder|io\/|ipc\/)|flatbuffers|core\/src\/replication\//;
  expect(files.filter((file) => unneeded.test(file))).toEqual([]);
});
