/**
 * Prevents a node from switching to a different consensus implementation, because its groups would restart
 * with empty logs. `consensus` in the data directory is a folder with the Paxos logs, or a file that says
 * where the logs are. A Khonsu version that does not know such a file also refuses to start there.
 */
import { readFile, stat, writeFile } from "node:fs/promises";
import { renameDurably } from "../../durable-file.ts";
import { NodeError } from "../config/errors.ts";

type Kind = "etcd" | "paxos";

const NAMES: Readonly<Record<Kind, string>> = { etcd: "etcd", paxos: "Khonsu's own consensus" };

/**
 * @param path the path of `consensus` in the data directory
 * @throws NodeError `KHONSU_CONFIG_INVALID` if the logs are kept by the other kind
 */
export async function claimLogs(path: string, kind: Kind): Promise<void> {
  const before = await kindAt(path);
  if (before === undefined && kind === "etcd") {
    const temporary = `${path}.new`;
    await writeFile(temporary, `${JSON.stringify({ kind })}\n`, { mode: 0o600 });
    await renameDurably(temporary, path);
  }
  if (before === undefined || before === kind) return;
  throw new NodeError(
    "KHONSU_CONFIG_INVALID",
    `Cannot use consensus.kind ${kind}: the logs of this node are kept by ${NAMES[before]} (${path}). Set it back to ${before}. To move the cluster, take a backup and restore it into a new one`,
  );
}

async function kindAt(path: string): Promise<Kind | undefined> {
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return undefined;
    throw error;
  });
  if (found === undefined) return undefined;
  if (found.isDirectory()) return "paxos";
  const text = await readFile(path, "utf8");
  if (text.includes('"etcd"')) return "etcd";
  throw new NodeError(
    "KHONSU_CONFIG_INVALID",
    `Cannot read ${path}: this version does not understand its contents`,
  );
}
