/** Runs the example of the README and the client of docs/clients.md, with the addresses of a test cluster. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

const PACKAGE = fileURLToPath(new URL("..", import.meta.url));
const README = readFileSync(new URL("../README.md", import.meta.url), "utf8");

/** @returns what the program has printed */
async function runAgainst({ addresses }: MemoryCluster, program: string): Promise<string> {
  const here = program.replace(/addresses: \[.*?\]/, `addresses: ${JSON.stringify(addresses)}`);
  expect(here).not.toBe(program);
  const args = ["--input-type=module", "--eval", here];
  return (await promisify(execFile)(process.execPath, args, { cwd: PACKAGE })).stdout;
}

test("the example of the README", async () => {
  const cluster = await MemoryCluster.open({ nodes: 1 });
  await cluster.session().transact((tx) => tx.write("prices/2026", tableFromArrays({ price: [9.5, 12] })));
  const [, example = ""] = README.match(/```ts\n(.*?)```/s) ?? [];
  expect(await runAgainst(cluster, example)).toBe("2\n");
  await cluster.close();
});

test("a client", async () => {
  const cluster = await MemoryCluster.open({ nodes: 2 });
  const chapter = readFileSync(new URL("../../../docs/clients.md", import.meta.url), "utf8");
  const [, example = ""] = chapter.match(/```js\n(.*?)```/s) ?? [];
  for (let runs = 0; runs < 2; runs++) await runAgainst(cluster, example);
  const rows = await cluster.session().transact((tx) => tx.read("counters"));
  expect(rows?.getChild("n")?.get(0)).toBe(2);
  await cluster.close();
});
