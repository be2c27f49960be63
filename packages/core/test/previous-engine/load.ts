/** Bundles the last engine with immutable table versions from the git history, into an ignored cache. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";
import type * as core from "../../src/index.ts";

export type Engine = typeof core;

export const PREVIOUS_COMMIT = "dcdd50f9";
const ROOT = fileURLToPath(new URL("../../../..", import.meta.url));
const CACHE = join(ROOT, "packages/core/node_modules/.cache/previous-engine");

/** Undefined if the checkout lacks the commit. */
export async function loadPreviousEngine(): Promise<Engine | undefined> {
  const bundle = join(CACHE, `${PREVIOUS_COMMIT}.mjs`);
  if (!existsSync(bundle)) {
    const archive = spawnSync("git", ["archive", PREVIOUS_COMMIT, "packages/core/src"], {
      cwd: ROOT,
      maxBuffer: 2 ** 26,
    });
    if (archive.status !== 0) return undefined;
    mkdirSync(CACHE, { recursive: true });
    const directory = mkdtempSync(join(CACHE, "source-"));
    execFileSync("tar", ["-x"], { cwd: directory, input: archive.stdout });
    const outfile = join(directory, "bundle.mjs");
    const entryPoints = [join(directory, "packages/core/src/index.ts")];
    buildSync({ entryPoints, outfile, bundle: true, format: "esm", packages: "external", target: "node26" });
    renameSync(outfile, bundle);
    rmSync(directory, { recursive: true });
  }
  return import(pathToFileURL(bundle).href);
}
