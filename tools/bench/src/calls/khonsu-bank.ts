/** Nodes that run the bank's app with the defaults of `khonsu serve`, and the process of their callers. */
import { fileURLToPath } from "node:url";
import { Child } from "../child.ts";
import { cpuSecondsOf } from "../cluster/cpu-time.ts";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { startCluster, type TestCluster } from "../cluster/test-cluster.ts";
import type { FromCallers, ToCallers, Transferred } from "./caller-process.ts";

const APP = fileURLToPath(new URL("./bank-app.ts", import.meta.url));

export interface KhonsuTransfers extends Transferred {
  /** Of all nodes together. */
  readonly nodeCpuSeconds: number;
  readonly syncs: number;
}

export class KhonsuBank implements AsyncDisposable {
  readonly #cluster: TestCluster;
  readonly #callers = new Child<ToCallers, FromCallers>("calls/caller-process.ts");

  private constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  static async open(nodes: number): Promise<KhonsuBank> {
    const settings = { app: { module: APP } };
    const cluster = await startCluster((directory) => khonsuCluster(directory, nodes, undefined, settings));
    const bank = new KhonsuBank(cluster);
    await bank.#callers.call({ kind: "open", addresses: cluster.addresses });
    return bank;
  }

  async transfer(seconds: number, callers: number, skew: number): Promise<KhonsuTransfers> {
    const [syncs, cpuSeconds] = [await this.#syncs(), await this.#cpuSeconds()];
    const ran = (await this.#callers.call({ kind: "transfer", seconds, callers, skew })) as Transferred;
    const nodeCpuSeconds = (await this.#cpuSeconds()) - cpuSeconds;
    return { ...ran, nodeCpuSeconds, syncs: (await this.#syncs()) - syncs };
  }

  async subscribe(count: number): Promise<void> {
    await this.#callers.call({ kind: "subscribe", count });
  }

  async addJobs(count: number, afterMs: number): Promise<void> {
    await this.#callers.call({ kind: "addJobs", count, afterMs });
  }

  /** @throws Error if money was made or lost */
  async audit(): Promise<void> {
    await this.#callers.call({ kind: "audit" });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#callers.end({ kind: "close" });
    await this.#cluster.close();
  }

  async #cpuSeconds(): Promise<number> {
    return sumOf(await Promise.all(this.#cluster.members.map(({ pid }) => cpuSecondsOf(pid))));
  }

  async #syncs(): Promise<number> {
    const ofNode = async (address: string) => {
      const metrics = await (await fetch(`http://${address}/metrics`)).text();
      return Number(/^khonsu_disk_sync_seconds_count\S* (\d+)/m.exec(metrics)![1]);
    };
    return sumOf(await Promise.all(this.#cluster.addresses.map(ofNode)));
  }
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
