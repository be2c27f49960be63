/** Uses an installed Khonsu: runs the README's first example, and the command on a store in a directory. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run, type Workspace } from "./run.ts";

export async function runExample(workspace: Workspace, name = "example.mjs"): Promise<void> {
  assert.equal(await run(workspace, "node", name), "alice 80\nbob 20\n");
}

/** The demo and a storage module of the user share one copy of Arrow, although the command is bundled. */
export async function useOwnStorage(workspace: Workspace): Promise<void> {
  writeFileSync(
    join(workspace.folder, "storage.mjs"),
    'import { LevelStorage } from "@khonsu/storage-level";\nexport const open = (location) => LevelStorage.open(location);\n',
  );
  const demo = ["demo", "--embedded", "--rows", "3000", "--seconds", "0.3", "--json"];
  const report = JSON.parse(await run(workspace, "npx", "khonsu", ...demo, "--storage", "storage.mjs"));
  assert.equal(report.ok, true);
}

/** The bundled command opens the store, and its workers join it with the installed packages. */
export async function useThreads(workspace: Workspace): Promise<void> {
  const demo = ["demo", "--threads", "--rows", "20000", "--seconds", "0.3", "--json"];
  assert.equal(JSON.parse(await run(workspace, "npx", "khonsu", ...demo)).ok, true);
}

/** SQL names the package that it needs, and works once that is installed. */
export async function useSql(workspace: Workspace): Promise<void> {
  const query = () => run(workspace, "npx", "khonsu", "sql", "select text from greeting", "--dir", "data");
  await assert.rejects(query, /npm install @duckdb\/node-bindings/);
  await run(workspace, "npm", "install", "@duckdb/node-bindings");
  assert.equal(await query(), "text\nhello\n");
}

export async function useCommand(workspace: Workspace): Promise<void> {
  assert.match(await run(workspace, "npx", "khonsu", "--version"), /^\d+\.\d+\.\d+\n$/);
  writeFileSync(join(workspace.folder, "hello.csv"), "text\nhello\n");
  await run(workspace, "npx", "khonsu", "put", "greeting", "hello.csv", "--dir", "data");
  assert.equal(await run(workspace, "npx", "khonsu", "get", "greeting", "--dir", "data"), "text\nhello\n");
}
