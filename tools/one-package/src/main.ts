/**
 * Builds all packages and puts them side by side under `dist/`, which makes the repository one installable
 * package.
 *
 * npm and pnpm run this for an installation from the git URL, npm as `prepare` and pnpm as `prepack`. pnpm
 * also runs `prepare` for each installation in a checkout, where nothing needs to be built.
 *
 * The root's `package.json` depends on `file:dist/packages/…`, so npm puts each package where `@khonsu/core`
 * is looked up. pnpm does not make the dependencies of a dependency visible in this way. With pnpm,
 * `khonsu/core` is the same module.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { assemble } from "./assemble.ts";
import { bundleCommand } from "./bundle-command.ts";
import { type Package, ROOT, readPackages } from "./packages.ts";
import { step } from "./progress.ts";

const isCheckoutOfPnpm =
  process.env.npm_lifecycle_event === "prepare" && process.env.npm_config_user_agent?.startsWith("pnpm/");

if (!isCheckoutOfPnpm) {
  const packages = readPackages();
  linkPackages(packages);
  const projects = packages.map(({ directory }) => join(directory, "tsconfig.build.json"));
  const tsc = join(ROOT, "node_modules/.bin/tsc");
  await step(`1/3 compiling ${packages.length} packages`, async () => {
    const [status] = await once(spawn(tsc, ["-b", ...projects], { stdio: "inherit" }), "exit");
    if (status !== 0) throw new Error(`tsc ended with status ${status}`);
  });
  await step("2/3 bundling the command", bundleCommand);
  const target = join(ROOT, "dist");
  rmSync(target, { recursive: true, force: true });
  await step("3/3 assembling the package", async () => assemble(packages, target));
}

/** The packages cannot resolve each other when only the root was installed. */
function linkPackages(packages: readonly Package[]): void {
  const scope = join(ROOT, "node_modules/@khonsu");
  mkdirSync(scope, { recursive: true });
  for (const { name, directory } of packages) {
    const link = join(scope, name);
    // npm has made a link to a directory that is not built yet.
    rmSync(link, { force: true });
    symlinkSync(directory, link, "junction");
  }
}
