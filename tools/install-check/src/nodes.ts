/**
 * The versions of Node that the check uses, installed from npm. The oldest is the one that the packages'
 * `engines` name.
 */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "./run.ts";

const VERSIONS = { oldest: "22.12.0", newest: "latest", tooOld: "18" } as const;

/**
 * Installs one of these versions.
 * @returns the directory of its `node`
 */
export async function installNode(which: keyof typeof VERSIONS, folder: string): Promise<string> {
  const workspace = { folder: join(folder, `node-${which}`), node: dirname(process.execPath) };
  mkdirSync(workspace.folder, { recursive: true });
  await run(workspace, "npm", "install", "--prefix", ".", `node@${VERSIONS[which]}`);
  return join(workspace.folder, "node_modules/node/bin");
}
