/** Three nodes on ports of the loopback interface, each with its own directory. */
import { once } from "node:events";
import { mkdir, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { availableParallelism, loadavg } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandError } from "../../failure.ts";
import type { NodeConfigInput } from "../../node/config/schema.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { NodeProcess } from "./node-process.ts";

export const NODES = 3;
/**
 * The length of a tick. A leader that is silent for ten ticks is replaced. On a busy machine leaders respond
 * late without being dead, and frequent replacements would stop all progress, so ticks are longer there.
 */
const TICK_MS = { usual: 40, busy: 150 };
/** The number of runnable processes per CPU at which the machine counts as busy. */
const BUSY_LOAD = 3;
/** Another process may take a port after it was found free and before the node listens on it. */
const ATTEMPTS = 3;
const POLL_MS = 20;
/** The limit is generous, because everything is slow on a busy machine. */
const TIMEOUT_MS = 90_000;

export class DemoCluster implements AsyncDisposable {
  readonly nodes: readonly NodeProcess[];

  private constructor(nodes: readonly NodeProcess[]) {
    this.nodes = nodes;
  }

  /** Starts the nodes. Resolves once all of them serve. */
  static async start(directory: string): Promise<DemoCluster> {
    for (let attempt = 1; ; attempt++) {
      const cluster = new DemoCluster(await configure(join(directory, `attempt-${attempt}`)));
      try {
        await Promise.all(cluster.nodes.map((node) => node.start()));
        return cluster;
      } catch (error) {
        await cluster[Symbol.asyncDispose]();
        const isTaken = cluster.nodes.some(({ log }) => log.includes("KHONSU_LISTEN_FAILED"));
        if (!isTaken || attempt === ATTEMPTS) throw error;
      }
    }
  }

  node(id: number): NodeProcess {
    return this.nodes.find(({ node }) => node === id)!;
  }

  /** The addresses of all nodes, beginning with that of `first`. */
  addressesFrom(first: number): string[] {
    const others = this.nodes.filter(({ node }) => node !== first);
    return [this.node(first), ...others].map(({ address }) => address);
  }

  /**
   * Waits until `holds` is true for the statuses of all nodes, and returns them.
   * @throws CommandError if that does not happen in time
   */
  async until(
    what: string,
    holds: (statuses: readonly NodeStatus[]) => boolean,
  ): Promise<readonly NodeStatus[]> {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const told = await Promise.all(this.nodes.map((node) => node.status()));
      const known = told.filter((status) => status !== undefined);
      if (known.length === this.nodes.length && holds(known)) return known;
      if (performance.now() > deadline) {
        const views = this.nodes.map(({ log, node }, index) => `node ${node}: ${view(told[index])}\n${log}`);
        throw new CommandError(`Timed out waiting until ${what}\n${views.join("\n")}`);
      }
      await sleep(POLL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
  }
}

/** A short description of a node's shards. */
function view(status: NodeStatus | undefined): string {
  if (status === undefined) return "does not answer";
  const shards = status.shards.map(
    ({ here, leader, shard }) => `${shard}: ${leader} ${here?.role} ${here?.applied}`,
  );
  return [...status.problems, ...shards].join("; ");
}

async function configure(directory: string): Promise<NodeProcess[]> {
  const ports = await freePorts(NODES);
  const found = ports.map((port, index) => ({ node: index + 1, address: `127.0.0.1:${port}` }));
  const tickMs = loadavg()[0]! / availableParallelism() > BUSY_LOAD ? TICK_MS.busy : TICK_MS.usual;
  await mkdir(directory, { recursive: true });
  return Promise.all(
    found.map(async ({ node, address }, index) => {
      const config: NodeConfigInput = {
        node,
        cluster: "demo",
        data: join(directory, `node-${node}`),
        found,
        listen: { port: ports[index]! },
        timing: { tickMs },
        log: { level: "warn" },
      };
      const file = join(directory, `node-${node}.json`);
      await writeFile(file, JSON.stringify(config, undefined, 2));
      return new NodeProcess(node, address, file);
    }),
  );
}

/** Finds ports that are free at this moment. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}
