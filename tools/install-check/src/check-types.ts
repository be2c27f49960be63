/**
 * Compiles the README's example and a program that imports everything that the packages export. Without
 * `skipLibCheck`, the compiler checks all declarations. The declarations of the dependencies need TypeScript
 * 5.7 or newer, those of Khonsu 5.4 or newer.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readPackages } from "../../one-package/src/packages.ts";
import type { Packed } from "./pack-all.ts";
import { run, type Workspace } from "./run.ts";

const OPTIONS = "--noEmit --strict --target ES2022 --module NodeNext --skipLibCheck false".split(" ");

export async function checkTypes(workspace: Workspace, packed: Packed): Promise<void> {
  const modules = readPackages()
    .filter(({ manifest }) => packed.has(manifest.name))
    .flatMap(({ manifest }) =>
      Object.keys(manifest.publishConfig.exports).map((subpath) => `${manifest.name}${subpath.slice(1)}`),
    );
  const imports = modules.map((name, i) => `import * as m${i} from "${name}";\nexport { m${i} };\n`);
  writeFileSync(join(workspace.folder, "everything.ts"), imports.join(""));
  const compilers = ["oldest@npm:typescript@5.4", "whole@npm:typescript@5.7"];
  await run(workspace, "npm", "install", "--no-save", ...compilers);
  const [oldest, whole] = await Promise.all([errorsOf("oldest", workspace), errorsOf("whole", workspace)]);
  assert.deepEqual(whole, []);
  const ours = oldest.filter((error) => !/^node_modules\/(?!@khonsu\/)/.test(error));
  assert.deepEqual(ours, []);
}

async function errorsOf(compiler: string, workspace: Workspace): Promise<readonly string[]> {
  try {
    await run(
      workspace,
      "node",
      `node_modules/${compiler}/bin/tsc`,
      ...OPTIONS,
      "everything.ts",
      "example.ts",
    );
    return [];
  } catch (error) {
    const errors = String(error)
      .split("\n")
      .filter((line) => line.includes("error TS"));
    if (errors.length === 0) throw error;
    return errors;
  }
}
