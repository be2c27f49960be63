/**
 * Orders a client's commits after the start of its watches. Suppose that a program calls `watch`, and then
 * commits a watched key at once. The commit could reach the shard before the watch has asked for its starting
 * point, and would never be reported. So the commit waits until the shards of its watched keys have given
 * that point. It does not wait for the watch's other shards, which may be down (TX-65).
 *
 * Invariant: a watch reports every commit that its client sends after the call of `watch` (TX-73).
 */
import { memoize } from "@khonsu/core/internal";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { isWatched } from "@khonsu/core/tables";
import type { KeyPlacement } from "../../placement/placement.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { partitionedBy } from "../parts.ts";
import type { Cursor } from "./watch-position.ts";

/** The sessions of a client share one placement, and so do those of a node. */
const startingOf = memoize((_: KeyPlacement) => new Set<WatchStarting>());

/** Resolves once the client's watches would report a commit of these writes. Undefined if none starts. */
export function whenWatched(
  { placement }: ShardAccess,
  writes: readonly { readonly key: string }[],
): Promise<unknown> | undefined {
  const starting = startingOf(placement);
  if (starting.size === 0) return undefined;
  return Promise.all(Array.from(starting, (watch) => watch.reach(writes)));
}

/** A watch that is still collecting the starting points of its shards. */
export class WatchStarting {
  readonly #placement: KeyPlacement;
  readonly #range: KeyRange;
  readonly #points: Cursor[] = [];
  #progress: PromiseWithResolvers<void> = Promise.withResolvers();

  constructor({ placement }: ShardAccess, range: KeyRange) {
    this.#placement = placement;
    this.#range = range;
    startingOf(placement).add(this);
  }

  /**
   * Records a shard's starting point. A watch asks again if keys have moved, or if it needs further shards.
   * Commits may have passed the first point by then, so the result is the earliest point of the part's keys.
   */
  earliest(point: Cursor): Cursor {
    const { part } = point;
    const former = this.#points.filter((each) =>
      partitionedBy(part, each.part).some(({ shard }) => shard === part.shard),
    );
    this.#points.push(point);
    this.#progress.resolve();
    this.#progress = Promise.withResolvers();
    return { part, after: Math.min(point.after, ...former.map(({ after }) => after)) as CommitTimestamp };
  }

  /** Called when the watch has started, failed or ended. */
  end(): void {
    startingOf(this.#placement).delete(this);
    this.#progress.resolve();
  }

  async reach(writes: readonly { readonly key: string }[]): Promise<void> {
    for (const { key } of writes) {
      if (!isWatched(this.#range, key)) continue;
      while (startingOf(this.#placement).has(this) && !this.#hasPointFor(key)) await this.#progress.promise;
    }
  }

  #hasPointFor(key: string): boolean {
    return this.#points.some(({ part }) => (part.keys ?? this.#placement).shardOf(key) === part.shard);
  }
}
