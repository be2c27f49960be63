/**
 * Installs the tickets example outside the checkout, and runs the files `*.installed.ts` on it. The tests of
 * the sources have one copy of each package and of Arrow. Here the command has its own.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runInstalledTests, TUTORIAL_TEST } from "./installed-tests.ts";
import { type Packed, ROOT } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";

const EXAMPLE = join(ROOT, "examples/tickets");
/** A further copy, of the oldest version whose objects Khonsu accepts. */
const OLDER_ARROW = "older-arrow@npm:apache-arrow@21.0.0";

export async function app(folder: string, packed: Packed): Promise<void> {
  await seconds("npm installed the tickets example", () => install(folder, packed));
  await seconds("apps ran in the installed packages", () =>
    runInstalledTests({ KHONSU_PROJECT: folder }, "--exclude", TUTORIAL_TEST),
  );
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
