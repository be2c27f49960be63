/** Measures the size and CPU usage of a node's replicas. */
import type { Runtime } from "@khonsu/core";
import type { NodeUsage } from "../../directory/request.ts";
import type { ClusterNode } from "../../node/cluster-node.ts";
import type { SampledRequest } from "../../replica/load-sampler.ts";

export interface UsageMeterOptions {
  readonly node: Pick<ClusterNode, "replicas">;
  readonly runtime: Pick<Runtime, "now">;
  /** The milliseconds of CPU time that the process has used. Default: always 0. */
  readonly cpuTimeMs?: (() => number) | undefined;
}

/**
 * The maximum CPU time attributed to one request, in milliseconds. The process may do other work, such as
 * that of an application that embeds a node, and no split would reduce that.
 */
const REQUEST_MAX_MS = 5;

export class UsageMeter {
  readonly #options: UsageMeterOptions;
  #measuredAt: number;
  #usedMs: number;
  #load = 0;
  #requestLoad = 0;
  #sampled = new Map<number, SampledRequest>();

  constructor(options: UsageMeterOptions) {
    this.#options = options;
    this.#measuredAt = options.runtime.now();
    this.#usedMs = options.cpuTimeMs?.() ?? 0;
  }

  /** Ends a period. Loads and samples are those of this period until the next one ends. */
  measure(): void {
    const { node, cpuTimeMs, runtime } = this.#options;
    const [now, usedMs] = [runtime.now(), cpuTimeMs?.() ?? 0];
    const periodMs = Math.max(1, now - this.#measuredAt);
    this.#sampled = new Map(node.replicas.map(({ log }) => [log.shard, log.loadSampler.take()]));
    const requests = [...this.#sampled.values()].reduce((sum, { count }) => sum + count, 0);
    this.#load = (usedMs - this.#usedMs) / periodMs;
    this.#requestLoad = Math.min(this.#load / Math.max(1, requests), REQUEST_MAX_MS / periodMs);
    this.#measuredAt = now;
    this.#usedMs = usedMs;
  }

  usage(): NodeUsage {
    const replicas = this.#options.node.replicas.map(({ consensus, log }) => ({
      shard: log.shard,
      isLeader: consensus.status().isLeader,
      bytes: log.machine.versions.byteLength,
      load: (this.#sampled.get(log.shard)?.count ?? 0) * this.#requestLoad,
    }));
    return { load: this.#load, replicas };
  }

  sampleOf(shard: number): SampledRequest["sample"] {
    return this.#sampled.get(shard)?.sample ?? [];
  }
}
