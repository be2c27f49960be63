/**
 * The leaders of shards and the addresses of members, as reported by nodes. The latest report wins, because a
 * node reports whenever it learns something new. A wrong report costs one extra hop.
 */
import type { LeaderHints } from "./session-codec.ts";

export class LeaderMap {
  readonly #nodes: number[] = [];
  readonly #addresses = new Map<number, string>();

  /** A node reports 0 for a shard whose leader it does not know. The earlier report is then kept. */
  take({ nodes, members }: LeaderHints): void {
    for (const [shard, node] of nodes.entries()) if (node !== 0) this.#nodes[shard] = node;
    if (members.length === 0) return;
    this.#addresses.clear();
    for (const { node, address } of members) this.#addresses.set(node, address);
  }

  /** The leader of a shard; undefined if no node has reported it. */
  leaderOf(shard: number): number | undefined {
    return this.#nodes[shard];
  }

  addressOf(node: number): string | undefined {
    return this.#addresses.get(node);
  }
}
