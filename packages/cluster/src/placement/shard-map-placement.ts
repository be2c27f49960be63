/**
 * The placement of a cluster whose nodes do not change, by consistent hashing with bounded loads. Every node
 * computes the same placement from the same options.
 */
import { HashRing, placeShards, type RingNode } from "@khonsu/hash-ring";
import { REPLICAS_DEFAULT } from "./cluster-layout.ts";
import { KeyMap, type KeyMapOptions } from "./key-map.ts";
import type { Placement } from "./placement.ts";

export interface ShardMapPlacementOptions extends KeyMapOptions {
  /** At least one; ids are positive integers. */
  readonly nodes: readonly RingNode[];
  /** The number of replicas per shard, at least 1. Default 3. It is capped at the number of nodes. */
  readonly replicas?: number | undefined;
}

export class ShardMapPlacement extends KeyMap implements Placement {
  readonly #replicas: readonly (readonly number[])[];

  /** @throws RangeError if an option is out of range. */
  constructor(options: ShardMapPlacementOptions) {
    super(options);
    const { nodes, replicas = REPLICAS_DEFAULT, shardCount } = options;
    this.#replicas = placeShards(new HashRing(nodes), {
      shardCount,
      replicas: Math.min(replicas, nodes.length),
    });
  }

  replicasOf(shard: number): readonly number[] {
    return this.#replicas[shard] ?? [];
  }
}
