/** Lets a session in the process of a replica see a lock before it would have to wait for it (TX-72). */
import type { TransactionId } from "@khonsu/2pc";
import { TransactionMap } from "@khonsu/2pc/internal";
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY, nameOfRow } from "@khonsu/core/isolation";
import type { KeyValue } from "@khonsu/core/values";
import type { LocalLocks } from "../../ports/shard-access.ts";
import type { IndexRead } from "../../shard/footprint.ts";
import { preparedOn } from "../../shard/read.ts";
import type { Prepared } from "../../shard/state-machine.ts";
import type { RowsRead, ShardTransaction } from "../../shard/transaction.ts";
import type { ShardLog } from "../shard-log.ts";

interface ReplicaLocksOptions {
  readonly log: ShardLog;
  readonly runtime: Runtime;
  readonly timeouts: { readonly lockMs: number; readonly inDoubtMs: number };
  /** Finds out the outcome of a transaction from its home shard, and applies it. */
  readonly recover: (id: TransactionId) => Promise<void>;
}

/** @internal */
export class ReplicaLocks implements LocalLocks {
  readonly #options: ReplicaLocksOptions;
  readonly #recovering = new TransactionMap<true>();
  /** When each prepared transaction was first noticed, by the runtime's clock. */
  readonly #noticedAt = new WeakMap<Prepared, number>();

  constructor(options: ReplicaLocksOptions) {
    this.#options = options;
  }

  mayConcern(key: string): boolean {
    const { locks } = this.#options.log.machine;
    return !locks.isEmpty && locks.mayConcern(key);
  }

  /** A transaction that was prepared above the reader's snapshot counts too: it would refuse the commit. */
  holderAgainstRead(key: string, read: RowsRead | undefined): TransactionId | undefined {
    const reads = read === undefined ? [{ key, version: BEFORE_ANY }] : [];
    return preparedOn(this.#options.log.machine, { reads, ranges: [], rows: read && [read] }, () => true)[0];
  }

  holderAgainstWrite(
    key: string,
    row: KeyValue | null,
    affects: (read: IndexRead) => boolean,
  ): TransactionId | undefined {
    const rowWrites = [undefined, ...(row === null ? [] : [nameOfRow(key, row)])].map((name) => ({
      key,
      name,
    }));
    const footprint = { reads: [], writes: [], ranges: [], rowReads: [], rowWrites, affects };
    return this.#options.log.machine.locks.obstacleTo(footprint)?.holder;
  }

  /** Most locks go within milliseconds, and the commit's footprint is then not worked out. */
  meetsOverdueLock(request: ShardTransaction): boolean {
    const { log, runtime, timeouts } = this.#options;
    const { machine } = log;
    if (machine.preparedCount === 0) return false;
    const now = runtime.now();
    const overdue: Prepared[] = [];
    for (const prepared of machine.allPrepared()) {
      const noticedAt = this.#noticedAt.get(prepared);
      if (noticedAt === undefined) this.#noticedAt.set(prepared, now);
      else if (now - noticedAt >= timeouts.lockMs) overdue.push(prepared);
    }
    const obstacle = overdue.length === 0 ? undefined : machine.obstacleTo(request);
    return obstacle !== undefined && overdue.includes(machine.preparedAs(obstacle.holder)!);
  }

  /** The decision is usually imminent. Otherwise all that wait for it share one inquiry. */
  async waitFor(holder: TransactionId): Promise<void> {
    const { log, recover, runtime, timeouts } = this.#options;
    const isDecided = () => log.machine.preparedAs(holder) === undefined;
    await log.until(isDecided, runtime, timeouts.lockMs);
    if (!isDecided() && this.#recovering.get(holder) === undefined) {
      const end = () => this.#recovering.delete(holder);
      this.#recovering.set(holder, true);
      recover(holder).then(end, end);
    }
    await log.until(isDecided, runtime, timeouts.inDoubtMs);
  }
}
