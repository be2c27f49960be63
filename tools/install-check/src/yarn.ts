/**
 * With yarn: installs the packed files. The packages are not on a registry, so the project's settings tell
 * yarn where to find those that depend on each other.
 */
import { dirname, join } from "node:path";
import { newProject } from "./new-project.ts";
import type { Packed } from "./pack-all.ts";
import { run } from "./run.ts";
import { seconds } from "./seconds.ts";
import { runExample, useCommand } from "./use.ts";

export async function yarn(folder: string, packed: Packed): Promise<void> {
  const workspace = { folder: join(folder, "project"), node: dirname(process.execPath) };
  await seconds("yarn installed the packed files, and they ran", async () => {
    await newProject(workspace);
    const resolutions = Object.fromEntries([...packed].map(([name, file]) => [name, `file:${file}`]));
    await run(workspace, "npm", "pkg", "set", "--json", `resolutions=${JSON.stringify(resolutions)}`);
    // `resolutions` do not apply to the project's own dependencies.
    const named = ["@khonsu/core", "@khonsu/node"].map((name) => `${name}@file:${packed.get(name)}`);
    await run(workspace, "npx", "-y", "yarn@1", "add", ...named, "apache-arrow@21");
    await runExample(workspace);
    await useCommand(workspace);
  });
}
