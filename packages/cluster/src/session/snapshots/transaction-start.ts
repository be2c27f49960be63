/**
 * TX-59: when a transaction began, and how far its snapshot must reach to include the commits that a shard
 * had acknowledged by then. The attempts of one `transact` share it, so each shard causes at most one retry.
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Part } from "../parts.ts";

interface Limit {
  /** It holds for the keys that the shard had then. */
  readonly part: Part;
  readonly limit: CommitTimestamp;
}

export class TransactionStart {
  readonly #runtime: Runtime;
  readonly #begunAt: number;
  /** By shard. */
  #limits: Map<number, Limit> | undefined = undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#begunAt = runtime.now();
  }

  get elapsedUs(): number {
    return Math.max(0, Math.ceil(1000 * (this.#runtime.now() - this.#begunAt)));
  }

  /** The shard's earlier commits are at or below this. Undefined if it has not reported that yet. */
  limitOf(part: Part): CommitTimestamp | undefined {
    return this.#limitIn(part.shard, part.epoch) ?? this.#limitBeforeMigration(part);
  }

  #limitIn(shard: number, epoch = 0): CommitTimestamp | undefined {
    const known = this.#limits?.get(shard);
    return known !== undefined && (known.part.epoch ?? 0) === epoch ? known.limit : undefined;
  }

  /** Keys keep their timestamps when they move, whereas their new shard counts all its commits as earlier. */
  #limitBeforeMigration({ keys, shard }: Part): CommitTimestamp | undefined {
    if (keys === undefined) return undefined;
    for (const { part } of this.#limits?.values() ?? []) {
      const before = part.keys;
      if (before === undefined || before.migrations.length >= keys.migrations.length) continue;
      const owners = [...before.ownersOf(keys.spansOf(shard)).keys()];
      const limits = owners.map((owner) => this.#limitIn(owner, before.epochOf(owner)));
      if (limits.length > 0 && !limits.includes(undefined))
        return Math.max(...(limits as number[])) as CommitTimestamp;
    }
    return undefined;
  }

  isIncluded(part: Part, snapshot: CommitTimestamp): boolean {
    return (this.limitOf(part) ?? Number.POSITIVE_INFINITY) <= snapshot;
  }

  noteLimit(part: Part, limit: CommitTimestamp): void {
    if (this.isIncluded(part, limit)) return;
    this.#limits = (this.#limits ?? new Map()).set(part.shard, { part, limit });
  }
}
