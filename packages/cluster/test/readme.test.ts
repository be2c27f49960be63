/** Runs the example in the README of this package and checks its results. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("the standalone shard example runs unchanged", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const { href } = new URL("../src/internal.ts", import.meta.url);
  const example = /```js\n(import .*?)```/s.exec(readme)![1]!.replace("@khonsu/cluster/internal", href);
  const end = "\nexport { hash, read, status };";
  const run = await import(`data:text/javascript,${encodeURIComponent(example + end)}`);
  expect(run.status).toEqual({ kind: "committed", value: { timestamp: 1, ignored: [] } });
  expect(run.read).toMatchObject({ kind: "read", at: 1, entries: [{ key: "greeting", version: 1 }] });
  expect(run.hash).toBe(HASH);
});

/** The hash of the state in the example. It changes only if the format of the hashed data does. */
const HASH = 3_381_257_696;
