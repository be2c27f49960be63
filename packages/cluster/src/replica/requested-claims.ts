/**
 * The claims that clients request for one attempt of a transaction that keeps conflicting (TX-56). The leader
 * refuses the writers of what the attempt is expected to use, and these send their commits again afterwards.
 * Like those of `claims.ts`, the claims exist only in the leader's memory, and certification ignores them.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds } from "@khonsu/2pc/internal";
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import { CLAIM_MAX_MS, type ClaimRequest, holderOfClaim } from "../ports/claim-request.ts";
import { NO_ITEMS } from "../protobuf/lists.ts";
import { footprintOf } from "../shard/footprint.ts";
import { LockTable, type Obstacle } from "../shard/lock-table.ts";
import { isLargeChange } from "../shard/tables/precomputed.ts";
import type { ShardTransaction, Write } from "../shard/transaction.ts";
import { within } from "../time/pause.ts";
import type { ShardLog } from "./shard-log.ts";

/** Each commit is compared with each claim. The oldest ones stay, so every transaction gets one in time. */
const CLAIMS_MAX = 16;
/** A router gives up a request that waits much longer, in milliseconds. */
const WAIT_MAX_MS = 1000;
/** How long a claim waits for proposed writers, and then for prepared ones, in milliseconds. */
const EARLIER_WRITERS_MS = 750;

/** A transaction whose outcome the leader does not know yet. */
interface Proposed {
  readonly request: ShardTransaction | undefined;
  readonly status: Promise<unknown> | undefined;
}

interface Claim {
  /** Its timestamp is the age of the transaction, and its random part the token. */
  readonly holder: TransactionId;
  /** What is claimed, as the locks of a reader. */
  readonly locks: LockTable;
  until: number;
  /** Called when the claim is released. */
  readonly waiting: Set<() => void>;
}

/** @internal */
export class RequestedClaims {
  readonly #runtime: Runtime;
  readonly #log: Pick<ShardLog, "machine" | "until">;
  /** The oldest first. */
  #claims: readonly Claim[] = NO_ITEMS;

  constructor(runtime: Runtime, log: Pick<ShardLog, "machine" | "until">) {
    this.#runtime = runtime;
    this.#log = log;
  }

  /**
   * Replaces any claim with the same token. Resolves once the writers that came before it have ended, or
   * after a bounded time. Its own time runs from then on.
   */
  async add(request: ClaimRequest, proposed: Iterable<Proposed>): Promise<void> {
    const { token, since, holdMs, keys, ranges, rows } = request;
    const holder = { birth: since, random: token, home: 0 };
    const reads = keys.map((key) => ({ key, version: BEFORE_ANY }));
    const footprint = footprintOf({ reads, ranges, rows, writes: NO_ITEMS }, this.#log.machine.versions);
    const until = this.#runtime.now() + CLAIM_MAX_MS;
    const claim: Claim = { holder, locks: new LockTable(), until, waiting: new Set() };
    claim.locks.hold(holder, footprint);
    this.end(token);
    this.#claims = [...this.#current(), claim]
      .sort((a, b) => compareTransactionIds(a.holder, b.holder))
      .slice(0, CLAIMS_MAX);
    const writers = [...proposed].filter((each) => this.#keyWritten(claim, each.request!) !== undefined);
    const ended = Promise.allSettled(writers.map(({ status }) => status));
    await within<unknown>(this.#runtime, EARLIER_WRITERS_MS, ended, () => {});
    const isUnlocked = () => this.#log.machine.locks.obstacleTo(footprint) === undefined;
    await this.#log.until(isUnlocked, this.#runtime, EARLIER_WRITERS_MS);
    claim.until = this.#runtime.now() + Math.min(holdMs, CLAIM_MAX_MS);
  }

  end(token: number): void {
    const claim = this.#find(token);
    if (claim === undefined) return;
    this.#claims = this.#claims.filter((each) => each !== claim);
    for (const wake of claim.waiting) wake();
  }

  has(token: number): boolean {
    return this.#find(token) !== undefined;
  }

  /** Resolves with whether the claim has ended, as soon as it has or after a bounded time. */
  async waitForRelease(token: number): Promise<boolean> {
    const claim = this.#find(token);
    if (claim === undefined) return true;
    const { promise, resolve: wake } = Promise.withResolvers<void>();
    claim.waiting.add(wake);
    // A timer below the resolution of the clock would end before the claim.
    const leftMs = Math.ceil(claim.until - this.#runtime.now());
    await within(this.#runtime, Math.min(WAIT_MAX_MS, leftMs), promise, () => {});
    claim.waiting.delete(wake);
    return !this.has(token);
  }

  /**
   * Only older claims hold a transaction back, so that claimants starve nobody. A client that waits sends the
   * same `proposed` again.
   */
  obstacleTo(id: TransactionId, transaction: ShardTransaction): Obstacle | undefined {
    if (this.#claims.length === 0) return undefined;
    for (const claim of this.#current()) {
      const { birth, random } = claim.holder;
      if (random === id.random || birth >= transaction.proposed) break;
      const key = this.#keyWritten(claim, transaction);
      if (key !== undefined) return { key, holder: holderOfClaim(random, this.#log.machine.shard) };
    }
    return undefined;
  }

  /** A key of the claim that the transaction changes. */
  #keyWritten({ locks }: Claim, { uploads, writes }: ShardTransaction): Obstacle["key"] | undefined {
    const keyIn = (write: Write) => {
      const writing = { reads: NO_ITEMS, ranges: NO_ITEMS, writes: [write] };
      return locks.obstacleTo(footprintOf(writing, this.#log.machine.versions))?.key;
    };
    for (const write of writes) {
      // Naming the rows of a large change would stop the leader, so that counts as a write of its table.
      const ofTable = keyIn({ ...write, operation: { kind: "ensure" } });
      const isExact = ofTable !== undefined && uploads === undefined && !isLargeChange(write);
      const key = isExact ? keyIn(write) : ofTable;
      if (key !== undefined) return key;
    }
    return undefined;
  }

  #find(token: number): Claim | undefined {
    return this.#claims.length === 0
      ? undefined
      : this.#current().find(({ holder }) => holder.random === token);
  }

  #current(): readonly Claim[] {
    const now = this.#runtime.now();
    this.#claims = this.#claims.filter(({ until }) => until > now);
    return this.#claims;
  }
}
