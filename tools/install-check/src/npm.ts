/**
 * With npm: installs the packed files on the oldest and the newest Node, checks their types, and runs a
 * cluster that loses its leader.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { checkTypes } from "./check-types.ts";
import { endLinks } from "./ending-links.ts";
import { newProject } from "./new-project.ts";
import { installNode, type NodeVersion } from "./node-versions.ts";
import type { Packed } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";
import { runExample, useCommand, useOwnStorage, useSql, useThreads } from "./use.ts";

export async function npm(folder: string, packed: Packed): Promise<void> {
  const workspace = async (which: NodeVersion) => ({
    folder: join(folder, "project"),
    node: await installNode(which, folder),
  });
  const [oldest, newest, tooOld] = await seconds("npm installed three versions of Node", () =>
    Promise.all([workspace("oldest"), workspace("newest"), workspace("tooOld")]),
  );
  await seconds("npm installed the packed files", async () => {
    await newProject(oldest);
    await run(oldest, "npm", "install", ...packed.values());
  });
  for (const used of [oldest, newest]) {
    const version = (await run(used, "node", "--version")).trim();
    await seconds(`the example and the command ran on Node ${version}`, async () => {
      await runExample(used);
      await useCommand(used);
    });
  }
  await seconds("links between nodes ended on the oldest Node", () => endLinks(oldest));
  await useSql(newest);
  await runExample(newest, "example.ts");
  await useOwnStorage(newest);
  await useThreads(newest);
  await assert.rejects(
    run(tooOld, "node", "node_modules/.bin/khonsu"),
    /khonsu: Node \S+ or newer is needed; this is Node 18/,
  );
  await seconds("types hold without skipLibCheck", () => checkTypes(oldest, packed));
  await seconds("a cluster of three nodes lost its leader and continued", async () => {
    const report = JSON.parse(await run(oldest, "npx", "khonsu", "demo", "--json", "--seconds", "3"));
    assert.equal(report.ok, true);
  });
}
