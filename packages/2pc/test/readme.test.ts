/** Runs the example of the README. */
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { expect, test, vi } from "vitest";

test("the README example runs unchanged and commits", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const source = (name: string) => new URL(`../src/${name}`, import.meta.url).href;
  const example = stripTypeScriptTypes(/```ts\n(.*?)```/s.exec(readme)![1]!)
    .replace("@khonsu/2pc/testing", source("testing/index.ts"))
    .replace("@khonsu/2pc", source("index.ts"));
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  const end = "\nexport const balances = accounts.map(({ balance }) => balance);";
  const run = await import(`data:text/javascript,${encodeURIComponent(example + end)}`);
  expect(log.mock.calls).toEqual([["committed"]]);
  expect(run.balances).toEqual([70, 130]);
  log.mockRestore();
});
