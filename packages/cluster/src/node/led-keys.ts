/**
 * Finds certain keys in the shards that a node leads, and reports when they change. It searches a shard when
 * the node begins to lead it and when keys migrate to it, and otherwise only follows the applied commits.
 */
import type { Runtime } from "@khonsu/core";
import type { KeyRange } from "@khonsu/core/isolation";
import type { Steps } from "@khonsu/core/tables";
import type { ShardReplica } from "../replica/shard-replica.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { untilBeat } from "../time/pause.ts";
import { inSlices } from "../time/slices.ts";
import type { ClusterNode } from "./cluster-node.ts";

/** An election applies no entry, so leadership is checked at this interval, in milliseconds. */
const CHECK_MS = 250;
const KEYS_PER_STEP = 1024;
const EVERYTHING: KeyRange = { low: "", high: undefined, isHighIncluded: false };

interface Followed {
  readonly stop: () => void;
  /** What the last search has covered. Undefined if a change may have been missed since. */
  searched: { readonly machine: ShardStateMachine; readonly epoch: number } | undefined;
}

/** @internal */
export class LedKeys {
  readonly #node: ClusterNode;
  readonly #runtime: Runtime;
  readonly #isWanted: (key: string) => boolean;
  readonly #onKey: (key: string) => void;
  readonly #followed = new Map<ShardReplica, Followed>();
  #cancel: () => void = () => {};

  /** @param onKey may be called while an entry is applied, so it must only take note. It may repeat a key. */
  constructor(
    node: ClusterNode,
    runtime: Runtime,
    isWanted: (key: string) => boolean,
    onKey: (key: string) => void,
  ) {
    this.#node = node;
    this.#runtime = runtime;
    this.#isWanted = isWanted;
    this.#onKey = onKey;
    this.#check();
  }

  /** Whether the node leads the shard of this stored key. If not, the key is reported again once it does. */
  has(key: string): boolean {
    for (const [replica, followed] of this.#followed) {
      const [chain] = replica.log.machine.versions.chainsIn({ low: key, high: key, isHighIncluded: true });
      if (chain?.newest.value !== undefined && isLed(replica, followed)) return true;
    }
    return false;
  }

  close(): void {
    this.#cancel();
    for (const { stop } of this.#followed.values()) stop();
    this.#followed.clear();
  }

  readonly #check = (): void => {
    const { replicas } = this.#node;
    for (const [replica, { stop }] of this.#followed)
      if (!replicas.includes(replica) && this.#followed.delete(replica)) stop();
    for (const replica of replicas) {
      const followed = this.#followed.get(replica) ?? this.#follow(replica);
      const { machine } = replica.log;
      const { epoch } = machine.migration;
      if (!isLed(replica, followed)) continue;
      if (followed.searched?.machine === machine && followed.searched.epoch === epoch) continue;
      followed.searched = { machine, epoch };
      void inSlices(this.#runtime, this.#search(replica, followed));
    }
    this.#cancel = this.#runtime.schedule(untilBeat(this.#runtime, CHECK_MS), this.#check);
  };

  #follow(replica: ShardReplica): Followed {
    const stop = replica.log.listen((installs) => {
      for (const { key } of installs) if (this.#isWanted(key) && isLed(replica, followed)) this.#onKey(key);
    });
    const followed: Followed = { stop, searched: undefined };
    this.#followed.set(replica, followed);
    return followed;
  }

  *#search(replica: ShardReplica, followed: Followed): Steps<void> {
    const { searched } = followed;
    let count = 0;
    for (const { key, newest } of replica.log.machine.versions.chainsIn(EVERYTHING)) {
      if (followed.searched !== searched || !this.#followed.has(replica)) return;
      if (newest.value !== undefined && this.#isWanted(key)) this.#onKey(key);
      if (++count % KEYS_PER_STEP === 0) yield;
    }
  }
}

/** A replica may lead again before the next check, which then has to search it. */
function isLed(replica: ShardReplica, followed: Followed): boolean {
  const { isLeader } = replica.consensus.status();
  if (!isLeader) followed.searched = undefined;
  return isLeader;
}
