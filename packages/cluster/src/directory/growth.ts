/**
 * Divides shards that have become too large, so that restarts stay short and a replica is soon where it is
 * needed. The node that leads such a shard begins this. Every node runs it.
 */

import type { Runtime } from "@khonsu/core";
import type { ClusterNode } from "../node/cluster-node.ts";
import { KeyMap } from "../placement/key-map.ts";
import { fairCut } from "../shifts/fair-cut.ts";
import { ChoreTimer } from "../time/chore-timer.ts";
import { jittered, pause } from "../time/pause.ts";
import type { Directory } from "./directory.ts";
import type { ShardChange } from "./plan-shift.ts";
import { shardsOf, shiftsOf } from "./shift-changes.ts";

export interface GrowthOptions {
  readonly directory: Directory;
  readonly node: ClusterNode;
  readonly runtime: Runtime;
  /** A shard with more bytes than this is divided. */
  readonly bytesMax: number;
  /** The time without a shift before one is begun, in milliseconds. Default: ten minutes. */
  readonly restMs?: number | undefined;
  readonly changeShards: (change: ShardChange) => Promise<void>;
  readonly onProblem: (shard: number, error: unknown) => void;
}

const REST_MS = 600_000;

export class Growth {
  readonly #options: GrowthOptions;
  readonly #timer: ChoreTimer;
  readonly #restMs: number;
  /** The last shift that this node knows of, and since when there was no other. */
  #last = 0;
  #restsSince: number;
  /** Shards that no cut would make smaller, with their bytes at that time. */
  readonly #indivisible = new Map<number, number>();

  constructor(options: GrowthOptions) {
    this.#options = options;
    this.#timer = new ChoreTimer(options.runtime);
    this.#restMs = options.restMs ?? REST_MS;
    this.#restsSince = options.runtime.now();
    this.#schedule();
  }

  close(): void {
    this.#timer.close();
  }

  #schedule(): void {
    const { runtime } = this.#options;
    this.#timer.set(jittered(runtime, this.#restMs / 5), () => {
      void this.#look().finally(() => this.#schedule());
    });
  }

  async #look(): Promise<void> {
    const { directory, runtime } = this.#options;
    const { state } = directory;
    if (state === undefined) return;
    const { last, underWay } = shiftsOf(state);
    if (underWay !== undefined || last !== this.#last) {
      this.#last = last;
      this.#restsSince = runtime.now();
    }
    if (runtime.now() - this.#restsSince < this.#restMs) return;
    for (const shard of shardsOf(state)) {
      if (!this.#isTooLarge(shard)) continue;
      await this.#divide(shard).catch((error) => this.#options.onProblem(shard, error));
      return;
    }
  }

  #isTooLarge(shard: number): boolean {
    const { bytesMax, node } = this.#options;
    const replica = node.replicaOf(shard);
    if (replica?.consensus.status().isLeader !== true) return false;
    const { byteLength } = replica.log.machine.versions;
    // An indivisible shard is looked at again once it has grown by half.
    return byteLength > Math.max(bytesMax, 1.5 * (this.#indivisible.get(shard) ?? 0));
  }

  async #divide(shard: number): Promise<void> {
    const { changeShards, directory, node, runtime } = this.#options;
    const { delimiter, shardCount } = directory.state!;
    const keys = new KeyMap({ shardCount, delimiter, shifts: shiftsOf(directory.state!).done });
    const { versions } = node.replicaOf(shard)!.log.machine;
    const spans = await fairCut(versions, keys, keys.spansOf(shard), () => pause(runtime, 0));
    if (spans === undefined) this.#indivisible.set(shard, versions.byteLength);
    else await changeShards({ kind: "split", shard, spans });
  }
}
