/** A server that is bundled with the esbuild command of the manual starts, and keeps its data. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

const PACKAGE = join(import.meta.dirname, "..");
const ROOT = join(PACKAGE, "../..");
const SERVER = `
  import { Khonsu } from "@khonsu/core";
  import { LevelStorage } from "@khonsu/storage-level";
  import { tableFromArrays } from "apache-arrow";
  const db = await Khonsu.open({ storage: await LevelStorage.open("data") });
  await db.transact((tx) => tx.append("starts", tableFromArrays({ n: [1] }), { keyColumn: null }));
  console.log(await db.transact((tx) => tx.read("starts").numRows));
  await db.close();
`;

test("the bundle runs with only classic-level installed", () => {
  const project = mkdtempSync(join(tmpdir(), "khonsu-bundle-"));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const modules = join(project, "node_modules");
  mkdirSync(join(modules, "@khonsu"), { recursive: true });
  symlinkSync(PACKAGE, join(modules, "@khonsu/storage-level"));
  for (const name of ["@khonsu/core", "apache-arrow", "classic-level"])
    symlinkSync(join(PACKAGE, "node_modules", name), join(modules, name));
  writeFileSync(join(project, "server.ts"), SERVER);
  const [, command] = /^npx (esbuild [^`]*)```/m.exec(readFileSync(join(ROOT, "docs/install.md"), "utf8"))!;
  const env = { ...process.env, PATH: `${join(PACKAGE, "node_modules/.bin")}:${process.env.PATH}` };
  execFileSync("sh", ["-c", command!], { cwd: project, env, stdio: "pipe" });
  for (const name of ["@khonsu", "apache-arrow"]) rmSync(join(modules, name), { recursive: true });
  const start = (): string =>
    execFileSync(process.execPath, ["server.mjs"], { cwd: project, env: {}, encoding: "utf8" });
  expect([start(), start()]).toEqual(["1\n", "2\n"]);
});
