/**
 * The placement of a cluster whose members may change. The directory says which nodes have replicas of a
 * shard, and which shard owns a key. The shards themselves report a key migration sooner than the directory
 * does.
 */
import type { KeyRange } from "@khonsu/core/isolation";
import { ClusterError } from "../errors.ts";
import type { KeyLayout, RemovedShard } from "../placement/key-layout.ts";
import { KeyMap } from "../placement/key-map.ts";
import { isNewer } from "../placement/live-key-map.ts";
import type { Placement } from "../placement/placement.ts";
import type { Directory } from "./directory.ts";
import { keysOf, migrationsOf, shardsEverIn } from "./migration-changes.ts";
import { activeMembers, type DirectoryState, type GroupRecord, replicasIn } from "./state.ts";

/** @internal */
export class DirectoryPlacement implements Placement {
  readonly #directory: Directory;
  readonly #nodes = new Map<number, { readonly record: GroupRecord; readonly nodes: readonly number[] }>();
  #counted: { readonly state: DirectoryState; readonly count: number } | undefined;
  #keys: KeyMap | undefined = undefined;
  /** The directory's migrations that `#keys` includes. */
  #learned: DirectoryState["migrations"];

  /** @param directory there are no shards until it has a state */
  constructor(directory: Directory) {
    this.#directory = directory;
  }

  /** One more than the highest shard number ever used. */
  get shardCount(): number {
    const { state } = this.#directory;
    if (state === undefined) return 0;
    if (this.#counted?.state !== state) this.#counted = { state, count: shardsEverIn(state) };
    return this.#counted.count;
  }

  shardOf(key: string): number {
    return this.keys.shardOf(key);
  }

  shardsOf(range: KeyRange): readonly number[] {
    return this.keys.shardsOf(range);
  }

  learn(layout: KeyLayout): void {
    // A replica may know of key migrations before this node knows the directory.
    const known = this.#directory.state === undefined ? this.#keys : this.keys;
    if (known === undefined || isNewer(layout, known)) this.#keys = new KeyMap(layout);
  }

  /** Joining and leaving replicas are listed last, because they may be able to respond too. */
  replicasOf(shard: number): readonly number[] {
    const record = this.#directory.state?.groups.get(shard);
    if (record === undefined) return [];
    // Every request looks this up, and it rarely changes.
    const known = this.#nodes.get(shard);
    if (known?.record === record) return known.nodes;
    const nodes = replicasIn(record).map(({ node }) => node);
    this.#nodes.set(shard, { record, nodes });
    return nodes;
  }

  members(): readonly number[] {
    const { state } = this.#directory;
    return state === undefined ? [] : activeMembers(state).map(({ node }) => node);
  }

  catchUp(): Promise<void> {
    return this.#directory.catchUp();
  }

  removed(shard: number): RemovedShard | undefined {
    return this.#directory.state?.migrations?.removed.find((each) => each.shard === shard);
  }

  /** @throws ClusterError `KHONSU_UNAVAILABLE` until the node knows the directory */
  get keys(): KeyMap {
    const { state } = this.#directory;
    if (state === undefined && this.#keys !== undefined) return this.#keys;
    if (state === undefined) {
      const message = "This node has not joined its cluster yet";
      throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true });
    }
    if (this.#keys !== undefined && this.#learned === state.migrations) return this.#keys;
    this.#learned = state.migrations;
    const migrations = migrationsOf(state).done;
    if (this.#keys === undefined || isNewer({ migrations }, this.#keys)) {
      this.#keys = keysOf(state);
    }
    return this.#keys;
  }
}
