/**
 * The claims that clients request for one attempt of a transaction that keeps conflicting (TX-56). The leader
 * holds back the writers of what the attempt is expected to use, so it commits however long it takes. Like
 * those of `claims.ts`, they exist only in the leader's memory, and certification ignores them.
 */
import { compareTransactionIds, type TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import { CLAIM_MAX_MS, type ClaimRequest } from "../locks/claim-request.ts";
import { estimatedFootprint, type Footprint, footprintOf } from "../shard/footprint.ts";
import { LockTable } from "../shard/lock-table.ts";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { NO_ITEMS } from "../wire/codec.ts";
import type { Hold } from "./claims.ts";

/** A router would send a request that waits much longer to a follower, which knows no claims. */
export const HELD_MAX_MS = 500;
/** Each commit is compared with each claim. The oldest ones stay, so every transaction gets one in time. */
const CLAIMS_MAX = 16;

interface Claim {
  /** Its timestamp is the age of the transaction, and its random part the token. */
  readonly holder: TransactionId;
  readonly locks: LockTable;
  readonly until: number;
  readonly released: Promise<void>;
  readonly release: () => void;
}

/** @internal */
export class RequestedClaims {
  readonly #runtime: Runtime;
  readonly #log: { readonly machine: ShardStateMachine };
  /** The oldest first. */
  #claims: readonly Claim[] = NO_ITEMS;

  constructor(runtime: Runtime, log: { readonly machine: ShardStateMachine }) {
    this.#runtime = runtime;
    this.#log = log;
  }

  /** Replaces any claim with the same token. Returns what it claims, as the locks of a reader. */
  add({ token, since, holdMs, keys, ranges, rows }: ClaimRequest): Footprint {
    const { shard, versions } = this.#log.machine;
    const holder = { birth: since, random: token, home: shard };
    const reads = keys.map((key) => ({ key, version: BEFORE_ANY }));
    const footprint = footprintOf({ reads, ranges, rows, writes: NO_ITEMS }, versions);
    const locks = new LockTable();
    locks.hold(holder, footprint);
    const until = this.#runtime.now() + Math.min(holdMs, CLAIM_MAX_MS);
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    this.end(token);
    this.#dropExpired();
    this.#claims = [...this.#claims, { holder, locks, until, released, release }].sort((a, b) =>
      compareTransactionIds(a.holder, b.holder),
    );
    this.#drop((_, position) => position >= CLAIMS_MAX);
    return footprint;
  }

  end(token: number): void {
    if (this.#claims.length > 0) this.#drop(({ holder }) => holder.random === token);
  }

  isClaimant(id: TransactionId): boolean {
    return this.#claims.length > 0 && this.#claimOf(id) !== undefined;
  }

  /** Undefined unless the transaction writes something that is claimed. A claimant passes younger claims. */
  holdOn(id: TransactionId, transaction: ShardTransaction): Hold | undefined {
    if (this.#claims.length === 0) return undefined;
    const writing = { ...transaction, reads: NO_ITEMS, ranges: NO_ITEMS, rows: undefined };
    const written = estimatedFootprint(writing, this.#log.machine.versions);
    const hold = this.#holdBefore(this.#claimOf(id)?.holder, written);
    return hold && { ...hold, waitMs: HELD_MAX_MS };
  }

  /**
   * After the release of the oldest claim in its way, a writer passes the younger ones. So neither it nor the
   * oldest claimant can be starved.
   */
  #holdBefore(limit: TransactionId | undefined, written: Footprint): Hold | undefined {
    this.#dropExpired();
    for (const { holder, locks, released } of this.#claims) {
      if (limit !== undefined && compareTransactionIds(holder, limit) >= 0) break;
      const obstacle = locks.obstacleTo(written);
      if (obstacle !== undefined)
        return { ...obstacle, released: released.then(() => this.#holdBefore(holder, written)?.released) };
    }
    return undefined;
  }

  #claimOf({ random }: TransactionId): Claim | undefined {
    return this.#claims.find(({ holder }) => holder.random === random);
  }

  #dropExpired(): void {
    const now = this.#runtime.now();
    this.#drop(({ until }) => until <= now);
  }

  #drop(isDropped: (claim: Claim, position: number) => boolean): void {
    for (const { release } of this.#claims.filter(isDropped)) release();
    this.#claims = this.#claims.filter((claim, position) => !isDropped(claim, position));
  }
}
