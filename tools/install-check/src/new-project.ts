/** Makes a new project as the README describes it, with the README's first example. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./pack-all.ts";
import { run, type Workspace } from "./run.ts";

export async function newProject(workspace: Workspace): Promise<void> {
  mkdirSync(workspace.folder, { recursive: true });
  await run(workspace, "npm", "init", "-y");
  await run(workspace, "npm", "pkg", "set", "type=module");
  const example = readFileSync(join(ROOT, "README.md"), "utf8").match(/^```ts\n(.*?)^```$/ms)?.[1];
  if (example === undefined) throw new Error("The README has no example");
  for (const name of ["example.mjs", "example.ts"]) writeFileSync(join(workspace.folder, name), example);
}
