/**
 * Checks that one installation from the git URL gives the command and the libraries, with npm and with pnpm.
 * The tutorial continues from the installation of npm.
 */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { runInstalledTests, TUTORIAL_TEST } from "./installed-tests.ts";
import { newProject } from "./new-project.ts";
import { installNode } from "./node-versions.ts";
import { ROOT } from "./pack-all.ts";
import { run, type Workspace } from "./run.ts";
import { seconds } from "./seconds.ts";
import { runExample, useCommand } from "./use.ts";

const URL = `git+file://${ROOT}`;

export async function gitUrl(folder: string): Promise<void> {
  const node = dirname(process.execPath);
  const npm = { folder: join(folder, "npm"), node };
  await seconds("npm 11 installed the git URL, and it ran", async () => {
    await installAndUse(npm, "11.12");
    const { dependencies } = JSON.parse(readFileSync(join(npm.folder, "package.json"), "utf8"));
    assert.equal(dependencies.khonsu, URL);
    const names = JSON.stringify(["@khonsu/core", "khonsu/core"]);
    const classes = `new Set(await Promise.all(${names}.map(async (name) => (await import(name)).Khonsu)))`;
    assert.equal(
      await run(npm, "node", "--input-type=module", "--eval", `console.log(${classes}.size)`),
      "1\n",
    );
  });
  await seconds("the tutorial ran on the oldest Node", async () => {
    const env = { KHONSU_PROJECT: npm.folder, TUTORIAL_NODE: await installNode("oldest", folder) };
    await runInstalledTests(env, TUTORIAL_TEST);
  });
  await seconds("npm 12 installed the git URL, and it ran", () =>
    installAndUse({ folder: join(folder, "npm-12"), node }, "12"),
  );
  const pnpm = { folder: join(folder, "pnpm"), node };
  await seconds("pnpm installed the git URL, and it ran", async () => {
    await newProject(pnpm);
    const allowed = [`--allow-build=khonsu@${URL}`, "--allow-build=classic-level"];
    await run(pnpm, "npx", "-y", "pnpm@12", "add", ...allowed, `khonsu@${URL}`, "apache-arrow@21");
    await useCommand(pnpm);
    await run(
      pnpm,
      "node",
      "--input-type=module",
      "--eval",
      'await (await import("khonsu/core")).Khonsu.open()',
    );
  });
}

/** Follows the README. Versions of npm differ in which git URLs and install scripts they allow. */
async function installAndUse(workspace: Workspace, npmVersion: string): Promise<void> {
  const npm = ["npx", "-y", `npm@${npmVersion}`] as const;
  await newProject(workspace);
  await run(workspace, ...npm, "config", "set", "allow-git=all", "--location=project");
  await run(workspace, ...npm, "install", URL);
  await runExample(workspace);
  await useCommand(workspace);
}

/** npm passes `--global` on to the build of a git URL, which then lacks its tools. So it is packed first. */
export async function globalCommand(folder: string): Promise<void> {
  const workspace = { folder, node: dirname(process.execPath) };
  await seconds("npm installed the command globally, and it ran", async () => {
    mkdirSync(folder);
    await run(workspace, "npm", "pack", "--allow-git=all", URL);
    await run(workspace, "npm", "install", "--global", "--prefix", folder, `./${readdirSync(folder)[0]}`);
    assert.match(await run(workspace, join(folder, "bin/khonsu"), "--version"), /^\d+\.\d+\.\d+\n$/);
  });
}
