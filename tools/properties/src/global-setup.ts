/** Runs once before all tests. It builds the command line, so that the processes of tests need not. */
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { builtProgram } from "../../one-package/src/built-program.ts";

const ROOT = join(import.meta.dirname, "../../..");

export async function setup(): Promise<void> {
  requireInstalled();
  await builtProgram("apps/node", "src/main.ts");
}

/** `pnpm test` installs what a pull has added, but `vitest` alone would fail in every file that needs it. */
function requireInstalled(): void {
  for (const manifest of globSync("{apps,examples,packages,tools}/*/package.json", { cwd: ROOT })) {
    const { dependencies, devDependencies } = JSON.parse(readFileSync(join(ROOT, manifest), "utf8"));
    const missing = Object.keys({ ...dependencies, ...devDependencies }).find(
      (name) => !existsSync(join(ROOT, dirname(manifest), "node_modules", name)),
    );
    if (missing !== undefined) {
      throw new Error(`${missing} of ${manifest} is not installed: run \`npx -y pnpm@12 install\``);
    }
  }
}
