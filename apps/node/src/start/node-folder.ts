/**
 * The folder of a node that `khonsu start` created. It contains the node's data and its configuration.
 * `khonsu serve --config` accepts the same file, so a user can later run the same node with it. Settings that
 * all nodes of a cluster must share belong there as well.
 */
import { readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectory } from "@khonsu/storage-level/internal";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { Document } from "yaml";
import { CommandError } from "../failure.ts";
import { TOKEN_FILE, TOKENS_FILE } from "../home/node-token.ts";
import { readSecret } from "../node/config/cluster-secret.ts";
import { resolveConfig } from "../node/config/load.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import { parseSettings } from "../node/config/settings-text.ts";
import { convertFormat1, HEADING } from "../node/migrations/start-config.ts";
import { addressOf } from "../node/own-address.ts";
import { readText } from "../read-text.ts";

export const CONFIG_FILE = "khonsu.config.yaml";

export const SECRET_FILE = "cluster.secret";

/**
 * The security settings that are the same on all nodes of a cluster: the cluster secret, TLS, and client
 * authentication.
 */
export interface Guards extends Partial<Pick<NodeConfig, "open" | "pages" | "tls" | "tokens">> {
  readonly secret?: ClusterSecret | undefined;
}

export interface NewNode {
  readonly node: number;
  readonly cluster: string;
  readonly host: string;
  readonly port: number;
  /** Members of the cluster to join, as "node@host:port"; undefined if the node bootstraps a cluster. */
  readonly join: readonly string[] | undefined;
  readonly guards: Guards;
}

export interface ExistingNode {
  readonly folder: string;
  readonly node: number;
  /** Undefined until the node belongs to a cluster. */
  readonly clusterId: string | undefined;
}

/**
 * The node in a folder; undefined if the folder is empty.
 * @throws CommandError if the folder holds something else
 */
export async function nodeIn(folder: string): Promise<ExistingNode | undefined> {
  const names = await readdir(folder).catch((error: NodeJS.ErrnoException): string[] => {
    if (error.code === "ENOENT") return [];
    throw new CommandError(`Cannot read the folder ${folder}: ${error.message}`, {
      code: "KHONSU_FILE_FAILED",
    });
  });
  // A start that was interrupted before the configuration was complete leaves only these files.
  const early = [`${CONFIG_FILE}.new`, SECRET_FILE, TOKEN_FILE, TOKENS_FILE];
  if (names.every((name) => early.includes(name))) return undefined;
  if (!names.includes(CONFIG_FILE)) {
    const message = `${folder} holds something other than a node that khonsu start created: give an empty folder, or one that does not exist yet. A node with its own configuration is started with khonsu serve --config`;
    throw new CommandError(message, { code: "KHONSU_CONFIG_INVALID" });
  }
  const settings = await read(folder);
  return { folder, node: Number(settings.get("node")), clusterId: await clusterOf(folder) };
}

/** The nodes of the home folder, by number. */
export async function nodesIn(home: string): Promise<readonly ExistingNode[]> {
  const names = await readdir(home).catch((): string[] => []);
  const numbers = names.flatMap((name) => /^node-([1-9]\d*)$/.exec(name)?.[1] ?? []).map(Number);
  const folders = numbers.sort((a, b) => a - b).map((number) => join(home, `node-${number}`));
  const nodes = await Promise.all(folders.map((folder) => nodeIn(folder).catch(() => undefined)));
  return nodes.filter((node) => node !== undefined);
}

/** @throws NodeError `KHONSU_CONFIG_INVALID` */
export async function createNode(
  folder: string,
  { node, cluster, host, port, join: members, guards: { secret, ...guards } }: NewNode,
): Promise<void> {
  const membership =
    members === undefined
      ? { bootstrap: [{ node, address: addressOf(host, port) }] }
      : { join: [...members] };
  const given = {
    node,
    cluster,
    data: ".",
    ...membership,
    listen: { host, port },
    ...guards,
    ...(secret !== undefined && { secretFile: SECRET_FILE }),
    log: { level: "warn" as const },
  };
  // An invalid setting would make every later start fail.
  resolveConfig(given);
  const settings = new Document(given);
  settings.commentBefore = HEADING;
  await makeDirectory(folder);
  if (secret !== undefined) await writeSecret(join(folder, SECRET_FILE), secret);
  await write(folder, settings);
}

/** Stores the configuration in the current format, if an earlier release wrote it. */
export async function migrateNode(folder: string): Promise<void> {
  const settings = await read(folder);
  if (convertFormat1(settings)) await write(folder, settings);
}

/** Makes the node require the tokens in its folder at all later starts. */
export async function keepTokens(folder: string): Promise<void> {
  const settings = await read(folder);
  settings.set("tokens", TOKENS_FILE);
  await write(folder, settings);
}

/** Changes the address on which the node listens starting with its next start. */
export async function moveNode(folder: string, host: string, port: number): Promise<void> {
  const settings = await read(folder);
  if (settings.getIn(["listen", "host"]) === host && settings.getIn(["listen", "port"]) === port) return;
  settings.setIn(["listen", "host"], host);
  settings.setIn(["listen", "port"], port);
  if (settings.hasIn(["bootstrap", 0])) settings.setIn(["bootstrap", 0, "address"], addressOf(host, port));
  await write(folder, settings);
}

/**
 * Stores a secret that the user gives, so that the node needs it only once and follows later changes of its
 * file. Does nothing if the file has the secret already. Only the process that owns the folder may call it.
 */
export async function keepSecret(folder: string, secret: ClusterSecret): Promise<void> {
  const settings = await read(folder);
  const path = join(folder, SECRET_FILE);
  const known = settings.has("secretFile")
    ? await readSecret({ secretFile: path }).catch(() => undefined)
    : undefined;
  if (known !== undefined && secret.texts.every((text) => known.texts.includes(text))) return;
  await writeSecret(path, secret);
  settings.set("secretFile", SECRET_FILE);
  await write(folder, settings);
}

/** Only the user can read the file. */
async function writeSecret(file: string, { isOptional = false, texts }: ClusterSecret): Promise<void> {
  const lines = isOptional ? [...texts, "none"] : texts;
  await writeFile(file, `${lines.join("\n")}\n`, { mode: 0o600 });
}

async function read(folder: string): Promise<Document> {
  return parseSettings(await readText(join(folder, CONFIG_FILE)));
}

/** The old file stays until the new one is complete. */
async function write(folder: string, settings: { toString(): string }): Promise<void> {
  const file = join(folder, CONFIG_FILE);
  await writeFile(`${file}.new`, settings.toString(), { mode: 0o600 });
  await rename(`${file}.new`, file);
}

async function clusterOf(folder: string): Promise<string | undefined> {
  try {
    const record = JSON.parse(await readFile(join(folder, "node.json"), "utf8"));
    return record.cluster?.clusterId;
  } catch {
    return undefined;
  }
}
