/**
 * The data folder of a stopped node, as a store that commands can read. It works on a copy, because opening
 * a log writes to it, and the folder may be all that is left of a cluster.
 */

import { rmSync } from "node:fs";
import { access, constants, readFile, stat, symlink } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { ClusterTransaction } from "@khonsu/cluster";
import { DIRECTORY_GROUP, openStoppedNode, type StoppedNode } from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { printable } from "@khonsu/files/printable";
import { atEnd } from "../../ending.ts";
import { CommandError } from "../../failure.ts";
import type { StoreClient } from "../store-client.ts";
import { copyStore } from "../store-copy.ts";
import { groupsIn, replayLog } from "./replay-log.ts";
import { shardList } from "./rescue-text.ts";

/** @throws CommandError if the node runs, keeps its logs in etcd, or has no readable shard */
export async function openNodeFolder(folder: string): Promise<StoreClient> {
  const copy = await copyOfLogs(folder);
  const remove = atEnd(() => rmSync(copy, { recursive: true, force: true }));
  const damaged = new Map<number, number>();
  const cut = new Set<number>();
  const groups = groupsIn(copy, {
    onCut: (group) => cut.add(group),
    onDamaged: (group, entry) => damaged.set(group, entry),
  });
  let stopped: StoppedNode | undefined;
  const close = async () => {
    stopped?.close();
    await groups.close().finally(remove);
  };
  try {
    await groups.start();
    stopped = await openStoppedNode({
      record: await readFile(join(folder, "node.json"), "utf8"),
      replay: (group, application, how) => replayLog(groups, group, application, how),
      runtime: systemRuntime,
      wallClock: Date.now,
    });
    for (const line of notesOn(stopped, damaged, cut)) process.stderr.write(`khonsu: ${printable(line)}\n`);
    if (stopped.shards.length === 0) throw absent(`The node in ${folder} has no data of any shard`);
    const lacksData =
      stopped.missingShards?.length !== 0 || stopped.shards.some((shard) => damaged.has(shard));
    return { ...storeOver(stopped, close), lacksData };
  } catch (error) {
    await close();
    throw codeOf(error) === "KHONSU_STORAGE_LOCKED" ? running(folder) : error;
  }
}

async function copyOfLogs(folder: string): Promise<string> {
  const logs = resolve(folder, "consensus");
  const found = await stat(logs).catch(() => undefined);
  if (found === undefined) throw absent(`The node in ${folder} has no logs`);
  if (!found.isDirectory())
    throw absent(
      `The node in ${folder} keeps its data in etcd or in a plugin: start a node, and use --address`,
    );
  const copy = await copyStore(logs);
  if (copy === undefined) throw running(folder);
  // The copy takes the lock of the original. A folder that cannot be written has no running node.
  const lock = join(logs, "LOCK");
  await access(lock, constants.W_OK)
    .then(() => symlink(lock, join(copy, "LOCK")))
    .catch(() => {});
  return copy;
}

/**
 * Notes on the data that the folder may lack.
 * @param damaged the first damaged entry, by group
 * @param cut the groups whose journal was cut
 */
function notesOn(
  { failures, missingShards, node, shards }: StoppedNode,
  damaged: ReadonlyMap<number, number>,
  cut: ReadonlySet<number>,
): string[] {
  const nameOf = (group: number) => (group === DIRECTORY_GROUP ? "the directory" : `shard ${group}`);
  const notes = [
    `reading the folder of node ${node} without its cluster. Commits that had not reached this node are missing, and one that was in progress when it stopped may be included`,
    ...Array.from(
      failures,
      ([group, error]) => `the log of ${nameOf(group)} cannot be read: ${messageOf(error)}`,
    ),
    ...Array.from(
      damaged,
      ([group, entry]) =>
        `the log of ${nameOf(group)} is damaged at entry ${entry}. ALL ITS LATER CHANGES ARE MISSING`,
    ),
    ...Array.from(cut, (group) => `the log of ${nameOf(group)} was cut. ITS LAST CHANGES MAY BE MISSING`),
  ];
  const elsewhere = "Read them from the folder of another node";
  if (missingShards === undefined)
    notes.push(`the node has ${shardList(shards)}. THE KEYS OF ANY OTHER SHARD ARE MISSING. ${elsewhere}`);
  else if (missingShards.length > 0)
    notes.push(
      `THE KEYS OF ${shardList(missingShards).toUpperCase()} ARE MISSING on this node. ${elsewhere}`,
    );
  return notes;
}

function storeOver({ session }: StoppedNode, close: () => Promise<void>): StoreClient {
  const available = { readOnly: true, consistency: "available" } as const;
  return {
    isPartial: true,
    begin: () => session.begin(available),
    transact: (body, { isRescue, maxAge, onAge, signal } = {}) => {
      const telling = async (tx: ClusterTransaction) => {
        const result = await body(tx);
        if (tx.age !== undefined) onAge?.(tx.age, tx.rescueReport);
        return result;
      };
      return session.transact(telling, { ...available, isRescue, maxAge, signal, maxRetries: 0 });
    },
    watch: () => {
      throw new CommandError("A stopped node has no changes to watch", { code: "KHONSU_INVALID_OPTION" });
    },
    [Symbol.asyncDispose]: close,
  };
}

function absent(message: string): CommandError {
  return new CommandError(message, { code: "KHONSU_STORE_ABSENT" });
}

function running(folder: string): CommandError {
  const message = `The node in ${folder} is running: stop it, or use --address in place of --dir`;
  return new CommandError(message, { code: "KHONSU_STORAGE_LOCKED" });
}
