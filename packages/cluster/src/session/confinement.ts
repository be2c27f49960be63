/**
 * What a transaction may do while a call of an app runs in it (AP-48, TX-72). The calls of a batch share the
 * transaction, so one that needs another shard or a locked row leaves before that access is made or recorded.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { RemoteAccess, Wait } from "@khonsu/core/tables";
import { ClusterError } from "../errors.ts";
import type { LocalLocks, ShardAccess } from "../ports/shard-access.ts";
import type { RowsRead, ShardTransaction } from "../shard/transaction.ts";

export class Confinement {
  /** The partition to which the transaction is routed. */
  partition: string | undefined = undefined;
  /** Set while it must stay in the shard of that partition, and in `otherShard`. */
  onLeave: ((access: RemoteAccess) => never) | undefined = undefined;
  otherShard: number | undefined = undefined;
  /** Set while it must not wait. */
  onWait: ((wait: Wait) => never) | undefined = undefined;
  /** Whether it is the transaction of a batch, and not that of a call which runs alone. */
  isBatch = false;
  readonly #shards: ShardAccess;

  constructor(shards: ShardAccess) {
    this.#shards = shards;
  }

  allows(key: string): boolean {
    if (this.onLeave === undefined) return true;
    const { placement } = this.#shards;
    const shard = placement.shardOf(key);
    return shard === this.otherShard || shard === placement.shardOf(this.partition!);
  }

  /** Called before a key is written, or its shard is asked. */
  checkShard(key: string, read?: RowsRead): void {
    if (!this.allows(key)) this.onLeave!({ shard: this.#shards.placement.shardOf(key), read });
  }

  /** Called before a read that no local table serves. @param read undefined for the whole value */
  checkRead(key: string, read?: RowsRead): void {
    this.checkShard(key, read);
    if (this.onWait === undefined) return;
    const locks = this.#shards.locksOf?.(this.#shards.placement.shardOf(key));
    if (locks?.mayConcern(key) === true) this.leaveFor(locks, locks.holderAgainstRead(key, read));
  }

  /** Does nothing without a holder. */
  leaveFor(locks: LocalLocks, holder: TransactionId | undefined): void {
    if (holder !== undefined) this.onWait!(() => locks.waitFor(holder));
  }

  /**
   * Some locks are met only by the commit as a whole, which would wait for them in each attempt. A
   * batch fails for good instead, so that it is halved. Any other transaction backs off, and claims nothing.
   *
   * @throws ClusterError `KHONSU_WRITE_CONFLICT`
   */
  checkCommit(requests: ReadonlyMap<number, ShardTransaction>): void {
    for (const [shard, request] of requests) {
      if (this.#shards.locksOf?.(shard)?.meetsOverdueLock(request) !== true) continue;
      const message = "Cannot commit: it needs rows of a transaction that is still undecided";
      throw new ClusterError("KHONSU_WRITE_CONFLICT", message, { retryable: !this.isBatch });
    }
  }
}

/** A failure needs no report, since the call meets it again, and at last in a transaction of its own. */
export function waitingFor(pending: Promise<unknown>): Wait {
  const ignore = () => {};
  const ended = pending.then(ignore, ignore);
  return () => ended;
}
