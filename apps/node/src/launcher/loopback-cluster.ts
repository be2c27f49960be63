/**
 * Runs a cluster of processes on free ports of the loopback interface, for the demo, tests and benchmarks.
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError } from "../failure.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { freePorts } from "./free-ports.ts";
import { loopbackAddress, NodeProcess, type NodeSettings } from "./node-process.ts";

/** Another process may take a port after it was found free and before the node listens on it. */
const ATTEMPTS = 3;
const POLL_MS = 20;
/** The limit is generous, because everything is slow on a busy machine. */
const TIMEOUT_MS = 90_000;

/** Configures the first nodes of a new cluster, numbered from 1. It does not start them. */
export async function configureNodes(
  directory: string,
  count: number,
  settings: NodeSettings,
): Promise<NodeProcess[]> {
  const ports = await freePorts(count);
  const bootstrap = ports.map((port, index) => ({ node: index + 1, address: loopbackAddress(port) }));
  await mkdir(directory, { recursive: true });
  return Promise.all(
    ports.map((port, index) => NodeProcess.configure(directory, index + 1, port, { ...settings, bootstrap })),
  );
}

/** Starts a new cluster. Resolves once all its nodes serve. */
export async function startNodes(
  directory: string,
  count: number,
  settings: NodeSettings,
): Promise<NodeProcess[]> {
  for (let attempt = 1; ; attempt++) {
    const nodes = await configureNodes(join(directory, `attempt-${attempt}`), count, settings);
    try {
      await Promise.all(nodes.map((node) => node.serve()));
      return nodes;
    } catch (error) {
      await killNodes(nodes);
      const isTaken = nodes.some(({ log }) => log.includes("KHONSU_LISTEN_FAILED"));
      if (!isTaken || attempt === ATTEMPTS) throw error;
    }
  }
}

export async function killNodes(nodes: readonly NodeProcess[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.end("SIGKILL")));
}

/**
 * Waits until all nodes respond and `holds` is true for their statuses, and returns these.
 * @throws CommandError with their statuses and logs if that does not happen in time
 */
export async function untilStatuses(
  nodes: readonly NodeProcess[],
  what: string,
  holds: (statuses: readonly NodeStatus[]) => boolean,
  timeoutMs = TIMEOUT_MS,
): Promise<NodeStatus[]> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const statuses = await Promise.all(nodes.map((node) => node.status()));
    const known = statuses.filter((status) => status !== undefined);
    if (known.length === nodes.length && holds(known)) return known;
    if (performance.now() > deadline) {
      const views = nodes.map(({ log, node }, index) => `node ${node}: ${summary(statuses[index])}\n${log}`);
      throw new CommandError(`Timed out waiting until ${what}\n${views.join("\n")}`);
    }
    await sleep(POLL_MS);
  }
}

function summary(status: NodeStatus | undefined): string {
  if (status === undefined) return "unreachable";
  const shards = status.shards.map(
    ({ here, leader, replicas, shard }) =>
      `shard ${shard} on ${replicas.join(" ")}, led by ${leader}: ${here?.role} at ${here?.applied}`,
  );
  return [...status.problems, ...shards].join("; ");
}
