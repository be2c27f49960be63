/**
 * TX-59: when a transaction began, and how far its snapshot must reach to include the commits that a shard
 * had acknowledged by then. The attempts of one `transact` share it, so each shard causes at most one retry.
 */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { Part } from "../parts.ts";

export class TransactionStart {
  readonly #runtime: Runtime;
  readonly #begunAt: number;
  /** By shard. A key migration brings the commits of another one, so a limit holds for one epoch. */
  #limits: Map<number, { readonly epoch: number; readonly limit: CommitTimestamp }> | undefined = undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#begunAt = runtime.now();
  }

  get elapsedUs(): number {
    return Math.max(0, Math.ceil(1000 * (this.#runtime.now() - this.#begunAt)));
  }

  /** The shard's earlier commits are at or below this. Undefined if it has not reported that yet. */
  limitOf({ epoch = 0, shard }: Part): CommitTimestamp | undefined {
    const known = this.#limits?.get(shard);
    return known?.epoch === epoch ? known.limit : undefined;
  }

  isIncluded(part: Part, snapshot: CommitTimestamp): boolean {
    return (this.limitOf(part) ?? Number.POSITIVE_INFINITY) <= snapshot;
  }

  noteLimit(part: Part, limit: CommitTimestamp): void {
    const { epoch = 0, shard } = part;
    if (this.isIncluded(part, limit)) return;
    this.#limits = (this.#limits ?? new Map()).set(shard, { epoch, limit });
  }
}
