/** Opens the node of a folder on its previous port, or on the next free one. */

import { join } from "node:path";
import { codeOf } from "@khonsu/core/errors";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { provideTokens, TOKENS_FILE } from "../home/node-token.ts";
import { readSecret, toSecret } from "../node/config/cluster-secret.ts";
import { loadConfig } from "../node/config/load.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import { addressOf, reachableHost } from "../node/own-address.ts";
import type { RunningNode } from "../node/running-node.ts";
import { authenticatesClients, needsAuthentication } from "../node/security/exposure.ts";
import { statusPage } from "../page/serve-page.ts";
import { startNode } from "../server/start-node.ts";
import { givenSettings } from "./given-settings.ts";
import {
  CONFIG_FILE,
  keepSecret,
  keepTokens,
  migrateNode,
  moveNode,
  nodeIn,
  SECRET_FILE,
} from "./node-folder.ts";

export interface OpenOptions {
  /** The address to listen on; undefined for the node's previous one. */
  readonly host: string | undefined;
  readonly port: number | undefined;
  /** Settings as "path=value". */
  readonly settings: readonly string[];
}

export interface OpenedNode {
  readonly folder: string;
  readonly node: RunningNode;
  readonly config: NodeConfig;
  /** The secret that the node read at startup. */
  readonly secret: ClusterSecret | undefined;
}

/** How many ports are tried if the user has not chosen one. */
const PORTS_MAX = 100;

/**
 * @param members the members of the cluster to join, as "node@host:port". If all nodes have moved, a member
 * of that cluster finds the others there.
 * @throws as `startNode`; `KHONSU_STORAGE_LOCKED` if the node is already running
 */
export async function openNode(
  folder: string,
  options: OpenOptions,
  members?: readonly string[],
): Promise<OpenedNode> {
  await migrateNode(folder);
  const settings = givenSettings(options.settings, folder);
  const loaded = await loadConfig({ file: join(folder, CONFIG_FILE), flags: settings });
  const host = options.host ?? loaded.listen.host;
  const needsToken =
    !authenticatesClients(loaded) && (await needsAuthentication({ ...loaded, listen: { host } }));
  const guarded = needsToken ? { ...loaded, tokens: join(folder, TOKENS_FILE) } : loaded;
  const { config, given } = withOwnSecret(guarded, folder);
  const onOwned = async (): Promise<void> => {
    if (given !== undefined) await keepSecret(folder, given);
    if (needsToken) await provideTokens(folder, (await nodeIn(folder))?.clusterId);
  };
  const others = members?.filter((member) => !member.startsWith(`${config.node}@`)) ?? [];
  const seeds = others.length === 0 ? undefined : { bootstrap: undefined, join: others };
  const first = options.port ?? config.listen.port!;
  for (let port = first; ; port++) {
    const advertise = config.advertise ?? addressOf(reachableHost(host), port);
    try {
      const node = await startNode(
        { ...config, ...seeds, data: folder, listen: { host, port }, advertise },
        { isProcess: true, pages: [statusPage()], onOwned },
      );
      if (needsToken) await keepTokens(folder);
      await moveNode(folder, host, port);
      return {
        folder,
        node,
        config: { ...config, listen: { host, port } },
        secret: await readSecret(config),
      };
    } catch (error) {
      if (!isTaken(error) || options.port !== undefined || port - first >= PORTS_MAX) throw error;
    }
  }
}

/**
 * Makes the node read its secret from the file in its folder, where a secret that the user gives is kept. A
 * file elsewhere, which the user has configured, is not changed.
 */
function withOwnSecret(config: NodeConfig, folder: string) {
  const { secret, ...rest } = config;
  const secretFile = join(folder, SECRET_FILE);
  const given = secret === undefined ? undefined : toSecret(secret);
  const isKept = given !== undefined && (config.secretFile ?? secretFile) === secretFile;
  return isKept ? { config: { ...rest, secretFile }, given } : { config, given: undefined };
}

function isTaken(error: unknown): boolean {
  if (codeOf(error) !== "KHONSU_LISTEN_FAILED") return false;
  const { cause } = error as Error;
  return cause instanceof Error && "code" in cause && cause.code === "EADDRINUSE";
}
