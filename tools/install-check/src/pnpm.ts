/**
 * With pnpm: installs the packed files. The packages are not on a registry, so the project's settings tell
 * pnpm where to find those that depend on each other.
 */
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { newProject } from "./new-project.ts";
import type { Packed } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";
import { runExample, useCommand } from "./use.ts";

export async function pnpm(folder: string, packed: Packed): Promise<void> {
  const workspace = { folder: join(folder, "project"), node: dirname(process.execPath) };
  await seconds("pnpm installed the packed files, and they ran", async () => {
    await newProject(workspace);
    const overrides = [...packed].map(([name, file]) => `  "${name}": "file:${file}"\n`).join("");
    const settings = `overrides:\n${overrides}allowBuilds:\n  classic-level: false\n`;
    writeFileSync(join(workspace.folder, "pnpm-workspace.yaml"), settings);
    await run(workspace, "npx", "-y", "pnpm@12", "add", "@khonsu/core", "@khonsu/node", "apache-arrow@21");
    await runExample(workspace);
    await useCommand(workspace);
  });
}
