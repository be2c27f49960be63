/**
 * Reports to clients which node leads each shard, as far as this node knows, so that they can contact the
 * leader directly. One check of all shards serves all sessions. A session gets the leaders when it opens and
 * after each change. They are hints, and a wrong one does no harm.
 */
import type { KeyPlacement } from "@khonsu/cluster/internal";
import { untilBeat } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import type { LeaderHints } from "../session-codec.ts";
import type { Description } from "./client-service.ts";

export interface LeaderHintFeedOptions {
  /** It has 0 shards while the node does not know its cluster. */
  readonly placement: Pick<KeyPlacement, "shardCount">;
  /** The node that leads a shard, if this node knows it. */
  readonly leaderOf: (shard: number) => number | undefined;
  /** Throws while the node does not know its cluster. */
  readonly describe: () => Pick<Description, "members">;
  readonly runtime: Pick<Runtime, "now" | "schedule">;
}

type Listener = (hints: LeaderHints) => void;

/** The time between two checks while a session is open, in milliseconds. */
const LOOK_MS = 250;

export class LeaderHintFeed {
  readonly #options: LeaderHintFeedOptions;
  readonly #listeners = new Set<Listener>();
  #hints: LeaderHints = { nodes: [], members: [] };
  #cancel = () => {};

  constructor(options: LeaderHintFeedOptions) {
    this.#options = options;
  }

  /** Calls `listener` immediately and after each change. @returns a function that unsubscribes */
  join(listener: Listener): () => void {
    if (this.#listeners.size === 0) {
      this.#hints = this.#read();
      this.#lookLater();
    }
    this.#listeners.add(listener);
    listener(this.#hints);
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#cancel();
    };
  }

  #lookLater(): void {
    this.#cancel();
    const { runtime } = this.#options;
    this.#cancel = runtime.schedule(untilBeat(runtime, LOOK_MS), () => this.#look());
  }

  #look(): void {
    const hints = this.#read();
    if (!areSame(hints, this.#hints)) {
      this.#hints = hints;
      for (const listener of [...this.#listeners]) listener(hints);
    }
    if (this.#listeners.size > 0) this.#lookLater();
  }

  #read(): LeaderHints {
    const { leaderOf, placement } = this.#options;
    const nodes = Array.from({ length: placement.shardCount }, (_, shard) => leaderOf(shard) ?? 0);
    return { nodes, members: this.#members() };
  }

  #members(): Description["members"] {
    try {
      return this.#options.describe().members;
    } catch {
      return [];
    }
  }
}

function areSame(a: LeaderHints, b: LeaderHints): boolean {
  return (
    a.nodes.length === b.nodes.length &&
    a.nodes.every((node, shard) => node === b.nodes[shard]) &&
    a.members.length === b.members.length &&
    a.members.every(
      ({ address, node }, i) => node === b.members[i]!.node && address === b.members[i]!.address,
    )
  );
}
