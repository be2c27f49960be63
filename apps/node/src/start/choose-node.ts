/**
 * Chooses the node that `khonsu start` starts: a stopped one if there is any, otherwise a new one. The lock
 * on a node's data shows whether it is running.
 */

import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { codeOf } from "@khonsu/core/errors";
import { makeDirectory, syncDirectory } from "@khonsu/storage-level/internal";
import { CommandError } from "../failure.ts";
import { homeFolder } from "../home/home.ts";
import { provideTokens, TOKENS_FILE } from "../home/node-token.ts";
import { runningNodes } from "../home/running-nodes.ts";
import { authenticatesClients } from "../node/security/exposure.ts";
import { commandName } from "./command-name.ts";
import { givenSettings } from "./given-settings.ts";
import { checkGuards, givenGuards, guardsOf, newSecret } from "./guards.ts";
import { type ClusterToJoin, clusterToJoin } from "./joining.ts";
import { createNode, type ExistingNode, type NewNode, nodeIn, nodesIn } from "./node-folder.ts";
import { type OpenedNode, type OpenOptions, openNode } from "./open-node.ts";

export interface StartChoice extends OpenOptions {
  /** The folder of the node; undefined for one in the home folder. */
  readonly data: string | undefined;
  /**
   * The addresses of the cluster to join; true for the cluster that runs on this machine; undefined to join
   * none.
   */
  readonly join: string | true | undefined;
}

/** The port of node 1. Further nodes on a machine use the ports after it. */
const FIRST_PORT = 50_052;

/** @throws CommandError `KHONSU_STORAGE_LOCKED` if all candidates are running; otherwise as `openNode` */
export async function openChosenNode(choice: StartChoice): Promise<OpenedNode> {
  if (choice.data !== undefined) {
    const folder = resolve(choice.data);
    return openIn(folder, await targetOf(choice, [folder]), choice);
  }
  const home = homeFolder();
  await makeDirectory(home);
  const existing = await nodesIn(home);
  const folders = existing.map((node) => node.folder);
  const target = await targetOf(choice, folders);
  const clusterId = target === undefined ? existing[0]?.clusterId : target.clusterId;
  const own = existing.filter((node) => node.clusterId === clusterId);
  const opened = await openFirstStopped(own, choice, target?.members);
  if (opened !== undefined) return opened;
  if (target !== undefined) return openIn(await newFolder(home, target), target, choice);
  if (own.length > 0) throw allRun(own);
  return openIn(join(home, "node-1"), undefined, choice);
}

/**
 * The cluster to join, if there is one.
 * @param folders the folders of nodes that may already be members, and so have the credentials to join
 */
async function targetOf(
  { join, settings }: StartChoice,
  folders: readonly string[],
): Promise<ClusterToJoin | undefined> {
  if (join === undefined) return undefined;
  const given = await givenGuards(givenSettings(settings, folders[0] ?? homeFolder()));
  try {
    return await clusterToJoin(join, given);
  } catch (error) {
    if (!codeOf(error)?.startsWith("KHONSU_PEER_")) throw error;
    for (const folder of folders) {
      const known = await guardsOf(folder).catch(() => undefined);
      const target = known && (await clusterToJoin(join, { ...known, ...given }).catch(() => undefined));
      if (target !== undefined) return target;
    }
    throw error;
  }
}

async function openFirstStopped(
  nodes: readonly ExistingNode[],
  options: OpenOptions,
  members: readonly string[] | undefined,
): Promise<OpenedNode | undefined> {
  for (const { folder } of nodes) {
    try {
      return await openNode(folder, options, members);
    } catch (error) {
      if (codeOf(error) !== "KHONSU_STORAGE_LOCKED") throw error;
    }
  }
  return undefined;
}

async function openIn(
  folder: string,
  target: ClusterToJoin | undefined,
  options: StartChoice,
): Promise<OpenedNode> {
  const existing = await nodeIn(folder);
  if (existing === undefined) {
    const node = await newNode(folder, target, options);
    if (target !== undefined && lacksTokens(node, target)) {
      await makeDirectory(folder);
      await provideTokens(folder, target.clusterId, target.tokens);
      await createNode(folder, { ...node, guards: { ...node.guards, tokens: TOKENS_FILE } });
    } else await createNode(folder, node);
  } else if (isOfAnother(existing, target)) {
    const message = `The node in ${folder} belongs to a different cluster than the one to join: give another folder with --data`;
    throw new CommandError(message, { code: "KHONSU_CLUSTER_MISMATCH" });
  }
  try {
    return await openNode(folder, options, target?.members);
  } catch (error) {
    if (codeOf(error) !== "KHONSU_STORAGE_LOCKED") throw error;
    throw allRun([{ folder, node: existing?.node ?? 1, clusterId: undefined }]);
  }
}

/** Whether the new node would serve clients that the cluster refuses. */
function lacksTokens({ guards }: NewNode, { asksClients, tokens }: ClusterToJoin): boolean {
  if (tokens !== undefined) return guards.tokens === undefined;
  return asksClients && !authenticatesClients(guards);
}

function isOfAnother({ clusterId }: ExistingNode, target: ClusterToJoin | undefined): boolean {
  return target !== undefined && clusterId !== undefined && clusterId !== target.clusterId;
}

async function newNode(
  folder: string,
  target: ClusterToJoin | undefined,
  { host, port, settings }: OpenOptions,
): Promise<NewNode> {
  const guards = target?.guards ?? {
    secret: newSecret(),
    ...(await givenGuards(givenSettings(settings, folder))),
  };
  await checkGuards(guards);
  return {
    // On one machine the name of the folder reserves the number, so two nodes that join at the same time get
    // different ones.
    node: target === undefined ? 1 : Math.max(target.freeNumber, numberOf(folder)),
    cluster: target?.name ?? "local",
    host: host ?? target?.ownHost ?? "127.0.0.1",
    port: port ?? FIRST_PORT,
    join: target?.members,
    guards,
  };
}

/** Creates a folder that no other process creates at the same time. */
async function newFolder(home: string, { freeNumber }: ClusterToJoin): Promise<string> {
  for (let number = freeNumber; ; number++) {
    const folder = join(home, `node-${number}`);
    try {
      await mkdir(folder, { mode: 0o700 });
      await syncDirectory(home);
      return folder;
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "EEXIST")) throw error;
    }
  }
}

function numberOf(folder: string): number {
  return Number(/node-(\d+)$/.exec(folder)?.[1] ?? 0);
}

function allRun(nodes: readonly ExistingNode[]): CommandError {
  const running = runningNodes();
  const lines = nodes.map(({ folder, node }) => {
    const record = running.find(({ data }) => data === folder);
    const where = record === undefined ? "" : ` at ${record.address}, as process ${record.pid}`;
    return `Node ${node} is already running${where}, with its data in ${folder}`;
  });
  const next = `${commandName()} start --join starts one more node of its cluster, ${commandName()} start --data with another folder starts a separate store`;
  return new CommandError(`${lines.join(". ")}. ${next}`, { code: "KHONSU_STORAGE_LOCKED" });
}
