/** A cluster of processes whose members can change, in a directory that is removed with it. */
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { killNodes, startNodes, untilStatuses } from "../../src/launcher/loopback-cluster.ts";
import { NodeProcess, type NodeSettings } from "../../src/launcher/node-process.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import type { NodeStatus } from "../../src/node/node-status.ts";

export class ProcessCluster {
  readonly nodes: NodeProcess[] = [];
  readonly #directory: string;
  readonly #settings: NodeSettings;

  private constructor(directory: string, options: Partial<NodeConfigInput>) {
    this.#directory = directory;
    this.#settings = { cluster: `processes-${randomUUID()}`, placement: { shards: 4 }, ...options };
  }

  static async open(count: number, options: Partial<NodeConfigInput> = {}): Promise<ProcessCluster> {
    const cluster = new ProcessCluster(await mkdtemp(join(tmpdir(), "khonsu-processes-")), options);
    try {
      cluster.nodes.push(...(await startNodes(cluster.#directory, count, cluster.#settings)));
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  /** Starts another node, which asks to join the cluster. */
  async join(): Promise<NodeProcess> {
    const [port] = await freePorts(1);
    const settings = { ...this.#settings, join: this.nodes.map(({ address, node }) => `${node}@${address}`) };
    const highest = Math.max(...this.nodes.map(({ node }) => node));
    const joining = await NodeProcess.configure(this.#directory, highest + 1, port!, settings);
    this.nodes.push(joining);
    await joining.serve();
    return joining;
  }

  /** Stops a node that the cluster has removed. */
  async leave(node: NodeProcess): Promise<void> {
    this.nodes.splice(this.nodes.indexOf(node), 1);
    await node.end("SIGTERM");
  }

  get addresses(): string[] {
    return this.nodes.map(({ address }) => address);
  }

  /** Waits until `holds` is true for every node, and returns the statuses. */
  until(holds: (status: NodeStatus) => boolean, limitMs = 60_000): Promise<NodeStatus[]> {
    return untilStatuses(this.nodes, String(holds), (statuses) => statuses.every(holds), limitMs);
  }

  /** Waits until every node serves and every shard has all its replicas, each of them voting. */
  untilSettled(limitMs = 120_000): Promise<NodeStatus[]> {
    const copies = Math.min(3, this.nodes.length);
    return this.until(({ ready, shards, node, placement }) => {
      const isWhole = shards.every(({ here, replicas }) => {
        const votes = here?.role === "leader" || here?.role === "follower";
        return replicas.length === copies && (votes || !replicas.includes(node));
      });
      // If a disk is wiped while the directory lacks a replica, too many replicas may be gone.
      return ready && isWhole && placement.directoryReplicas.length === copies;
    }, limitMs);
  }

  async close(): Promise<void> {
    await killNodes(this.nodes);
    await rm(this.#directory, { recursive: true, force: true });
  }
}
