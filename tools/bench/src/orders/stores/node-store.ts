/** Nodes that run the app with the defaults of `khonsu serve`, and the process of their callers. */
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { connectCluster } from "@khonsu/transport-connect";
import type { NodeSettings } from "../../../../../apps/node/src/launcher/node-process.ts";
import { khonsuCluster } from "../../cluster/khonsu-cluster.ts";
import { startCluster, type TestCluster, untilReady } from "../../cluster/test-cluster.ts";
import { TABLE_NAMES } from "../workload/schema.ts";
import { ChildStore } from "./child-store.ts";

export function settingsOfApp(name: "orders-app" | "partitioned-app"): Partial<NodeSettings> {
  return { app: { module: fileURLToPath(new URL(`../khonsu/${name}.ts`, import.meta.url)) } };
}

export class NodeStore extends ChildStore {
  readonly cluster: TestCluster;

  constructor(name: string, cluster: TestCluster) {
    super(name, { kind: "remote", addresses: cluster.addresses });
    this.cluster = cluster;
  }

  static async create(
    name: string,
    nodes: number,
    settings = settingsOfApp("orders-app"),
  ): Promise<NodeStore> {
    const cluster = await startCluster((directory) => khonsuCluster(directory, nodes, undefined, settings));
    return new NodeStore(name, cluster);
  }

  override async start(): Promise<void> {
    const { members } = this.cluster;
    for (const member of members) if (!member.isRunning) await member.start();
    for (const index of members.keys()) await untilReady(this.cluster, index);
    await super.start();
  }

  override async stop(): Promise<void> {
    await super.stop();
    await Promise.all(this.cluster.members.map((member) => member.end("SIGTERM")));
  }

  override async residentBytes(): Promise<number | undefined> {
    const largest = Math.max(
      ...(await Promise.all(this.cluster.members.map(({ pid }) => residentBytesOf(pid)))),
    );
    return Number.isNaN(largest) ? undefined : largest;
  }

  /** The rows of all tables. Unlike `totals`, this transfers none of them. */
  async rowCount(): Promise<number> {
    await using client = await connectCluster({ addresses: this.cluster.addresses });
    const tables = await client.transact(
      (tx) => Promise.all(TABLE_NAMES.map((table) => tx.describeTable(table))),
      { readOnly: true },
    );
    return tables.reduce((sum, table) => sum + (table?.rowCount ?? 0), 0);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    await this.cluster.close();
  }
}

/** NaN if the system does not report it. */
async function residentBytesOf(pid: number | undefined): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, "utf8").catch(() => "");
  return Number(/VmRSS:\s*(\d+)/.exec(status)?.[1]) * 1024;
}
