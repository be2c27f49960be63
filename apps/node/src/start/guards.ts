/**
 * Finds the security settings ("guards") of a cluster, which a new node also needs: those that the user
 * gives, or those of another node on this machine.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { type ClusterSecret, TokenFile } from "@khonsu/transport-connect/internal";
import { hasToken, TOKENS_FILE } from "../home/node-token.ts";
import { isSecret, readSecret, SECRET_FORM } from "../node/config/cluster-secret.ts";
import { NodeError } from "../node/config/errors.ts";
import { loadConfig } from "../node/config/load.ts";
import { fromFlags } from "../node/config/overrides.ts";
import { readIdentity } from "../node/config/parts.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import { CONFIG_FILE, type Guards, migrateNode } from "./node-folder.ts";

const SECRET_BYTES = 24;

export function newSecret(): ClusterSecret {
  return { texts: [randomBytes(SECRET_BYTES).toString("base64url")] };
}

/**
 * The guards that the user gives.
 * @param settings as "path=value", with absolute paths
 * @throws NodeError `KHONSU_CONFIG_INVALID`
 */
export async function givenGuards(settings: readonly string[]): Promise<Guards> {
  const { open, pages, secret, secretFile, tls, tokens } = fromFlags({}, settings) as Partial<NodeConfig>;
  if (secret !== undefined && !isSecret(secret))
    throw new NodeError("KHONSU_CONFIG_INVALID", `Cannot use the cluster secret: ${SECRET_FORM}`);
  return {
    ...(open !== undefined && { open }),
    ...(pages !== undefined && { pages }),
    ...(tls !== undefined && { tls }),
    ...(tokens !== undefined && { tokens }),
    ...((secret ?? secretFile) !== undefined && { secret: await readSecret({ secret, secretFile }) }),
  };
}

/**
 * Checks the files that a new node will use, so that its configuration does not name an unusable one.
 * @throws TransportError `KHONSU_TLS_INVALID`, `KHONSU_TOKENS_INVALID`
 */
export async function checkGuards({ tls, tokens }: Guards): Promise<void> {
  await readIdentity(tls);
  if (tokens !== undefined) new TokenFile({ path: tokens }).close();
}

/**
 * The guards of a node of this machine.
 * @throws NodeError `KHONSU_CONFIG_INVALID`
 */
export async function guardsOf(folder: string): Promise<Guards> {
  await migrateNode(folder);
  const config = await loadConfig({ file: join(folder, CONFIG_FILE) });
  const { open, pages, tls, tokens } = config;
  // A new node gets a copy of the tokens that `khonsu start` has created, so that it outlives this folder.
  const isCopied = tokens === join(folder, TOKENS_FILE) && hasToken(folder);
  return {
    ...(open !== undefined && { open }),
    ...(pages !== "clients" && { pages }),
    ...(tls !== undefined && { tls }),
    ...(tokens !== undefined && !isCopied && { tokens }),
    secret: await readSecret(config),
  };
}
