/** Installs some of the packed files, as the README and the pages on installation and deployment do. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { newProject } from "./new-project.ts";
import type { Packed } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";
import { runExample } from "./use.ts";

const SERVER = `import { Khonsu } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { tableFromArrays } from "apache-arrow";
const db = await Khonsu.open({ storage: await LevelStorage.open("data") });
await db.transact((tx) => tx.append("visits", tableFromArrays({ at: [1] })));
console.log(await db.transact((tx) => tx.read("visits")?.numRows));
await db.close();
`;

export async function somePackages(folder: string, packed: Packed): Promise<void> {
  const workspace = { folder: join(folder, "project"), node: dirname(process.execPath) };
  const [core, level] = [packed.get("@khonsu/core")!, packed.get("@khonsu/storage-level")!];
  await seconds("the embedded store ran alone", async () => {
    await newProject(workspace);
    await run(workspace, "npm", "install", core, "apache-arrow@21");
    await runExample(workspace);
    assert.equal(existsSync(join(workspace.folder, "node_modules/fast-check")), false);
  });
  await seconds("a durable store ran from a bundle", async () => {
    await run(workspace, "npm", "install", core, level, "apache-arrow@21");
    writeFileSync(join(workspace.folder, "server.ts"), SERVER);
    const flags = "--bundle --platform=node --format=esm --external:classic-level --outfile=server.mjs";
    await run(workspace, "npx", "-y", "esbuild", "server.ts", ...flags.split(" "));
    for (const rows of ["1\n", "2\n"]) assert.equal(await run(workspace, "node", "server.mjs"), rows);
  });
  await seconds("the installation for systemd ran SQL", async () => {
    const [prefix, link] = [join(folder, "opt"), join(folder, "khonsu")];
    const files = [...packed].filter(([name]) => !/testkit|react/.test(name)).map(([, file]) => file);
    const engine = "@duckdb/node-bindings@2.0.1-r.2";
    mkdirSync(prefix);
    await run(workspace, "npm", "install", "--prefix", prefix, "--omit=dev", ...files, engine);
    symlinkSync(join(prefix, "node_modules/.bin/khonsu"), link);
    assert.equal(
      await run(workspace, link, "sql", "select count(*) as n from visits", "--dir", "data"),
      "n\n2\n",
    );
  });
}
