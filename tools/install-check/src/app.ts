/**
 * Installs the tickets example outside the checkout, and runs the files `*.installed.ts` on it. The tests of
 * the sources have one copy of each package and of Arrow. Here the command has its own.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Packed, ROOT } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";

const EXAMPLE = join(ROOT, "examples/tickets");
/** A further copy, of the oldest version whose objects Khonsu accepts. */
const OLDER_ARROW = "older-arrow@npm:apache-arrow@21.0.0";

export async function app(folder: string, packed: Packed): Promise<void> {
  await seconds("npm installed the tickets example", () => install(folder, packed));
  await seconds("apps ran in the installed packages", async () => {
    const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
    const tests = spawn(process.execPath, [vitest, "run", "--config", "vitest.installed.config.ts"], {
      cwd: ROOT,
      env: { ...process.env, KHONSU_PROJECT: folder },
      stdio: ["ignore", "inherit", "inherit"],
    });
    assert.equal((await once(tests, "exit"))[0], 0, "The tests of the installed packages have failed");
  });
}

async function install(folder: string, packed: Packed): Promise<void> {
  cpSync(join(EXAMPLE, "src"), join(folder, "src"), { recursive: true });
  const { devDependencies: _, ...manifest } = JSON.parse(readFileSync(join(EXAMPLE, "package.json"), "utf8"));
  for (const [name, file] of packed) manifest.dependencies[name] = `file:${file}`;
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  await run(
    { folder, node: dirname(process.execPath) },
    "npm",
    "install",
    OLDER_ARROW,
    "@duckdb/node-bindings",
  );
}
