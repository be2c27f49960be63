/** Uses an installed Khonsu: runs the README's first example, and the command on a store in a directory. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Place, run } from "./run.ts";

export async function runExample(place: Place, name = "example.mjs"): Promise<void> {
  assert.equal(await run(place, "node", name), "alice 80\nbob 20\n");
}

/** The demo and a storage module of the user share one copy of Arrow, although the command is bundled. */
export async function useOwnStorage(place: Place): Promise<void> {
  writeFileSync(
    join(place.folder, "storage.mjs"),
    'import { LevelStorage } from "@khonsu/storage-level";\nexport const open = (place) => LevelStorage.open(place);\n',
  );
  const demo = ["demo", "--embedded", "--rows", "3000", "--seconds", "0.3", "--json"];
  const report = JSON.parse(await run(place, "npx", "khonsu", ...demo, "--storage", "storage.mjs"));
  assert.equal(report.ok, true);
}

/** The bundled command opens the store, and its workers join it with the installed packages. */
export async function useThreads(place: Place): Promise<void> {
  const demo = ["demo", "--threads", "--rows", "20000", "--seconds", "0.3", "--json"];
  assert.equal(JSON.parse(await run(place, "npx", "khonsu", ...demo)).ok, true);
}

/** SQL names the package that it needs, and works once that is installed. */
export async function useSql(place: Place): Promise<void> {
  const query = () => run(place, "npx", "khonsu", "sql", "select text from greeting", "--dir", "data");
  await assert.rejects(query, /npm install @duckdb\/node-bindings/);
  await run(place, "npm", "install", "@duckdb/node-bindings");
  assert.equal(await query(), "text\nhello\n");
}

export async function useCommand(place: Place): Promise<void> {
  assert.match(await run(place, "npx", "khonsu", "--version"), /^\d+\.\d+\.\d+\n$/);
  writeFileSync(join(place.folder, "hello.csv"), "text\nhello\n");
  await run(place, "npx", "khonsu", "put", "greeting", "hello.csv", "--dir", "data");
  assert.equal(await run(place, "npx", "khonsu", "get", "greeting", "--dir", "data"), "text\nhello\n");
}
