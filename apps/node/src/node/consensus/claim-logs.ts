/**
 * Prevents a node from switching to a different consensus implementation, because its groups would restart
 * with empty logs. `consensus` in the data directory is a folder with the Paxos logs, or a file with the name
 * of the consensus that has them. A Khonsu version that does not know that name also refuses to start there.
 */
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { renameDurably } from "../../durable-file.ts";
import { NodeError } from "../config/errors.ts";

const claimSchema = z.object({ kind: z.string() });

/** @throws NodeError `KHONSU_CONFIG_INVALID` if another consensus keeps the logs of this data directory */
export async function claimLogs(data: string, name: string): Promise<void> {
  const path = join(data, "consensus");
  const before = await nameAt(path);
  if (before === undefined && name !== "paxos") {
    const temporary = `${path}.new`;
    await writeFile(temporary, `${JSON.stringify({ kind: name })}\n`, { mode: 0o600 });
    await renameDurably(temporary, path);
  }
  if (before === undefined || before === name) return;
  throw new NodeError(
    "KHONSU_CONFIG_INVALID",
    `Cannot use the consensus ${name}: the logs of this node are kept by ${before} (${path}). Set consensus.kind or plugin back. To move the cluster, take a backup and restore it into a new one`,
  );
}

async function nameAt(path: string): Promise<string | undefined> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw error;
  });
  if (found === undefined) return undefined;
  if (found.isDirectory()) return "paxos";
  const text = await readFile(path, "utf8");
  try {
    return claimSchema.parse(JSON.parse(text)).kind;
  } catch (cause) {
    const message = `Cannot read ${path}: this version does not understand its contents`;
    throw new NodeError("KHONSU_CONFIG_INVALID", message, cause);
  }
}
