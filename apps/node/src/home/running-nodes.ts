/**
 * Records of the nodes that `khonsu start` runs on this machine, so that commands find them without options.
 * A killed node leaves its record behind. A record whose process has ended is ignored.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { messageOf } from "@khonsu/core/errors";
import { CommandError } from "../failure.ts";
import type { RunningNode } from "../node/running-node.ts";
import { homeFolder } from "./home.ts";

export interface RunningRecord {
  readonly pid: number;
  /** Tells the process from a later one with the same id. Earlier releases did not record it. */
  readonly processStart?: string | undefined;
  readonly node: number;
  /** The address on which the node listens, as "host:port". */
  readonly address: string;
  /** The random id that the cluster got when it was bootstrapped. */
  readonly clusterId: string;
  /** The folder with the node's data. */
  readonly data: string;
  /** Milliseconds since 1970. */
  readonly startedAt: number;
}

const FOLDER = "running";

/** Writes the record of this process, and removes it when the process ends. */
export function announce(record: Omit<RunningRecord, "pid" | "processStart">, home = homeFolder()): void {
  const { pid } = process;
  const folder = join(home, FOLDER);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const { file, record } of read(folder)) if (!isAlive(record)) rmSync(file, { force: true });
  const file = join(folder, `${pid}.json`);
  writeFileSync(file, `${JSON.stringify({ pid, processStart: processStartOf(pid), ...record })}\n`);
  process.once("exit", () => rmSync(file, { force: true }));
}

/**
 * Announces a node of this process if it knows its cluster. A member knows it from startup, so that commands
 * and other nodes find it even while it waits for a majority. The node also works if that fails.
 */
export function announceNode(
  { folder, node }: { readonly folder: string; readonly node: RunningNode },
  onWarning?: (message: string) => void,
): void {
  const { clusterId } = node.status();
  if (clusterId === "") return;
  try {
    announce({ node: node.node, address: node.address, clusterId, data: folder, startedAt: Date.now() });
  } catch (error) {
    const cause = error instanceof CommandError ? "" : ` (${messageOf(error)})`;
    onWarning?.(`Commands need --address to find this node, unless KHONSU_HOME is a writable folder${cause}`);
  }
}

/** The records whose process is running, oldest first. */
export function runningNodes(home = homeIfAny()): readonly RunningRecord[] {
  if (home === undefined) return [];
  return read(join(home, FOLDER))
    .map(({ record }) => record)
    .filter(isAlive)
    .sort((a, b) => a.startedAt - b.startedAt);
}

/**
 * The addresses that commands use if the user gives none. All belong to one cluster: that of a node in the
 * home folder, or else that of the node that was started first. Empty if no node runs here.
 */
export function addressesHere(home = homeIfAny()): readonly string[] {
  if (home === undefined) return [];
  const nodes = runningNodes(home);
  const inHome = resolve(home) + sep;
  const first = nodes.find(({ data }) => data.startsWith(inHome)) ?? nodes[0];
  return nodes.filter(({ clusterId }) => clusterId === first?.clusterId).map(({ address }) => address);
}

/** A user without a home folder has no records, and can still run commands. */
function homeIfAny(): string | undefined {
  try {
    return homeFolder();
  } catch {
    return undefined;
  }
}

function read(folder: string): { readonly file: string; readonly record: RunningRecord }[] {
  let names: string[];
  try {
    names = readdirSync(folder);
  } catch {
    return [];
  }
  return names.flatMap((name) => {
    const file = join(folder, name);
    try {
      const record = JSON.parse(readFileSync(file, "utf8")) as RunningRecord;
      return Number.isInteger(record.pid) && typeof record.address === "string" ? [{ file, record }] : [];
    } catch {
      // The record is being written or was just removed.
      return [];
    }
  });
}

/** Whether the process is running. A process of another user with the same id is not the recorded node. */
function isAlive({ pid, processStart }: RunningRecord): boolean {
  try {
    return process.kill(pid, 0) && (processStart === undefined || processStart === processStartOf(pid));
  } catch {
    return false;
  }
}

/** The boot of the machine and the start of the process since then. Only Linux reports them. */
function processStartOf(pid: number): string | undefined {
  try {
    const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The program's name, in brackets, may contain spaces. The start is the 20th field after it.
    return `${boot}/${stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]}`;
  } catch {
    return undefined;
  }
}
