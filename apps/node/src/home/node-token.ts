/**
 * The token that `khonsu start` creates for a node that other machines can reach. The node reads its digest
 * from `tokens.json`, like any other. The token itself lies beside that file, where the commands of the same
 * account find it.
 */
import { createHash, randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runningNodes } from "./running-nodes.ts";

export const TOKENS_FILE = "tokens.json";
export const TOKEN_FILE = "client.token";
const TOKEN_BYTES = 24;

/**
 * Writes `TOKENS_FILE` unless the folder has one. A client presents one token to all nodes, so a new token
 * is created only if those of the cluster are unknown.
 *
 * @param clusterTokens the token file that another node has sent
 */
export async function provideTokens(
  folder: string,
  clusterId: string | undefined,
  clusterTokens?: string,
): Promise<void> {
  if (existsSync(join(folder, TOKENS_FILE))) return;
  const other = folderWithToken(clusterId);
  const known = clusterTokens ?? (other && (await readFile(join(other, TOKENS_FILE), "utf8")));
  const token = other === undefined ? randomBytes(TOKEN_BYTES).toString("base64url") : tokenIn(other);
  const owner = { name: "owner", sha256: createHash("sha256").update(token).digest("hex") };
  if (other !== undefined || known === undefined) await write(join(folder, TOKEN_FILE), `${token}\n`);
  await write(join(folder, TOKENS_FILE), known ?? `${JSON.stringify({ tokens: [owner] }, undefined, 2)}\n`);
}

/** The token for a command. It is sent only to nodes that run here, and belong to the token's cluster. */
export function tokenHere(addresses: readonly string[]): string | undefined {
  const nodes = runningNodes();
  const clusters = new Set(addresses.map((each) => nodes.find(({ address }) => address === each)?.clusterId));
  const folder = clusters.size === 1 ? folderWithToken([...clusters][0]) : undefined;
  return folder && tokenIn(folder);
}

export function hasToken(folder: string): boolean {
  return existsSync(join(folder, TOKEN_FILE));
}

function folderWithToken(clusterId: string | undefined): string | undefined {
  return runningNodes().find((node) => node.clusterId === clusterId && hasToken(node.data))?.data;
}

function tokenIn(folder: string): string {
  return readFileSync(join(folder, TOKEN_FILE), "utf8").trim();
}

async function write(file: string, text: string): Promise<void> {
  await writeFile(file, text, { mode: 0o600, flush: true });
}
