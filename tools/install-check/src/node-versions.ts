/** Installs other versions of Node than the one that runs the check. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "./run.ts";

/** The oldest is the one that the packages' `engines` name. */
const VERSIONS = { oldest: "26.15.1", newest: "latest", tooOld: "18" } as const;

export type NodeVersion = keyof typeof VERSIONS;

/** @returns the directory of its `node`, within `folder` */
export async function installNode(which: NodeVersion, folder: string): Promise<string> {
  const workspace = { folder: join(folder, `node-${which}`), node: dirname(process.execPath) };
  mkdirSync(workspace.folder, { recursive: true });
  // The package fetches its binary in an install script, which npm 12 runs only if it is approved.
  writeFileSync(join(workspace.folder, "package.json"), JSON.stringify({ allowScripts: { node: true } }));
  await run(workspace, "npm", "install", "--prefix", ".", `node@${VERSIONS[which]}`);
  return join(workspace.folder, "node_modules/node/bin");
}
