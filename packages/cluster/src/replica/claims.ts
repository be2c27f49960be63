/**
 * The leader's table of claims (TX-50, TX-56, ADR 19). A claim protects a transaction that would starve:
 * younger transactions that would get in its way are refused, wait for its end, and send their commits again.
 * It belongs to a token, which is the random part of the ids of all attempts of its transaction.
 *
 * The table exists only in the leader's memory, and certification ignores it.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import { CLAIM_MAX_MS, type ClaimRequest, holderOfClaim } from "../ports/claim-request.ts";
import type { CommitRequest } from "../ports/messages.ts";
import { NO_ITEMS } from "../protobuf/codec.ts";
import { footprintOf, type LockFootprint, readFootprint } from "../shard/footprint.ts";
import { LockTable, type Obstacle } from "../shard/lock-table.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import { isLargeChange } from "../shard/tables/precomputed.ts";
import type { ShardTransaction, Write } from "../shard/transaction.ts";
import { within } from "../time/pause.ts";
import { lossIn, RecentLosses } from "./recent-losses.ts";
import type { ShardLog } from "./shard-log.ts";

type Certification = Extract<CommitRequest, { kind: "prepare" | "commit" }>;

/** Each commit is compared with each claim. The oldest ones stay, so every transaction gets one in time. */
const CLAIMS_MAX = 16;
/** A router gives up a request that waits much longer, in milliseconds. */
const WAIT_MAX_MS = 1000;
/** How long a requested claim waits for proposed writers, and then for prepared ones, in milliseconds. */
const EARLIER_WRITERS_MS = 750;
/** The longest time of a claim that no client has requested, in milliseconds. */
const UNREQUESTED_MAX_MS = 1000;
/** A claim after a loss lasts this long beyond twice the claimant's last attempt, in milliseconds. */
const SLACK_MS = 50;

/** A transaction whose outcome the leader does not know yet. */
interface Proposed {
  readonly request: ShardTransaction | undefined;
  readonly status: Promise<unknown> | undefined;
}

interface Claim {
  readonly token: number;
  /** The age of the transaction. */
  readonly since: CommitTimestamp;
  /** Whether it was requested, waits for locks, or has lost twice. A token has at most one of each. */
  readonly cause: "request" | "wait" | "loss";
  /** What is claimed, as the locks that the claimant would take. */
  locks: LockTable;
  /** Whether only locks are in the claimant's way, so that commits which take none may pass. */
  isOnlyLocked: boolean;
  /** When it ends, and the latest time to which that can be postponed. */
  until: number;
  readonly limit: number;
  /** The shard's epoch at its start. */
  readonly epoch: number;
  /** The claimant's last attempt, if this shard has prepared it. */
  prepared: TransactionId | undefined;
  hasRefused: boolean;
  /** Called when the claim ends or `until` changes. */
  readonly waiting: Set<() => void>;
}

/** @internal */
export class Claims {
  readonly #runtime: Runtime;
  readonly #log: Pick<ShardLog, "machine" | "until">;
  readonly #losses = new RecentLosses();
  /** The oldest first. */
  #claims: readonly Claim[] = NO_ITEMS;

  constructor(runtime: Runtime, log: Pick<ShardLog, "machine" | "until">) {
    this.#runtime = runtime;
    this.#log = log;
  }

  /**
   * Makes the claim that a client requests, in place of all others of its token. Resolves once the writers
   * that came before it have ended, or after a bounded time. Its own time runs from then on.
   */
  async request(request: ClaimRequest, proposed: Iterable<Proposed>): Promise<void> {
    const { token, since, holdMs, keys, ranges, rows } = request;
    const reads = keys.map((key) => ({ key, version: BEFORE_ANY }));
    const footprint = footprintOf({ reads, ranges, rows, writes: NO_ITEMS }, this.#log.machine.versions);
    this.end(token);
    const claim = this.#add(token, since, "request", footprint);
    const writers = [...proposed].filter((each) => this.#keyWritten(claim, each.request!) !== undefined);
    const ended = Promise.allSettled(writers.map(({ status }) => status));
    await within<unknown>(this.#runtime, EARLIER_WRITERS_MS, ended, () => {});
    const isUnlocked = () => this.#log.machine.locks.obstacleTo(footprint) === undefined;
    await this.#log.until(isUnlocked, this.#runtime, EARLIER_WRITERS_MS);
    setEnd(claim, this.#runtime.now() + Math.min(holdMs, CLAIM_MAX_MS));
  }

  /**
   * Claims the locks that a commit waits for, so that no stream of younger transactions keeps taking them.
   * This needs no retry, so it also serves clients whose attempts have no common token.
   */
  noteWait(certification: Certification, { key }: Obstacle): void {
    const { id, request } = certification;
    if (this.#find(id.random, "wait") !== undefined) return;
    this.#add(id.random, this.#ageOf(certification), "wait", this.#contested(request, key)).isOnlyLocked =
      true;
  }

  /** How much longer a commit may wait for locks, in milliseconds. It gains nothing if nobody competes. */
  extraWaitMs({ random }: TransactionId): number {
    const claim = this.#find(random, "wait");
    return claim?.hasRefused === true ? claim.until - this.#runtime.now() : 0;
  }

  endWait({ random }: TransactionId): void {
    if (this.#claims.length > 0) this.#remove(({ token, cause }) => token === random && cause === "wait");
  }

  /** Records the result of a certification. A second loss in a short time makes a claim for the retry. */
  noteResult(certification: Certification, status: ShardStatus): void {
    const { id, request } = certification;
    if (status.kind === "committed") {
      this.end(id.random);
      return;
    }
    const now = this.#runtime.now();
    const since = this.#ageOf(certification);
    this.endWait(id);
    const loss = lossIn(status);
    let claim = this.#find(id.random, "loss");
    if (loss === undefined && claim === undefined) return;
    const attemptMs = this.#losses.note(id, since, now);
    if (loss !== undefined && attemptMs !== undefined) {
      const footprint = this.#contested(request, loss.key);
      if (claim === undefined) claim = this.#add(id.random, since, "loss", footprint);
      else claim.locks = locksOf(footprint);
      claim.isOnlyLocked = loss.kind === "busy" && !hasReads(request);
    }
    if (claim === undefined) return;
    // Another shard may still refuse a prepared claimant, whose next attempt needs the claim here too.
    if (status.kind === "prepared") claim.prepared = id;
    if (attemptMs !== undefined) setEnd(claim, Math.min(claim.limit, now + 2 * attemptMs + SLACK_MS));
  }

  /**
   * Ends the claims whose transaction another shard has committed, and the leader's own ones from before a
   * migration, after which the claimant may not return to this shard. Called after each entry.
   */
  review(): void {
    if (this.#claims.length === 0) return;
    const { machine } = this.#log;
    for (const { token, cause, epoch, prepared } of this.#claims) {
      const isCommitted = prepared !== undefined && machine.statusOf(prepared).kind === "committed";
      if (isCommitted || (cause === "loss" && epoch < machine.migration.epoch)) this.end(token);
    }
  }

  end(token: number): void {
    this.#losses.forget(token);
    if (this.#claims.length > 0) this.#remove((claim) => claim.token === token);
  }

  /** Resolves with whether the claims of a token have ended, as soon as they have or after a bounded time. */
  async waitForRelease(token: number): Promise<boolean> {
    const deadline = this.#runtime.now() + WAIT_MAX_MS;
    for (let claim = this.#find(token); claim !== undefined; claim = this.#find(token)) {
      // A timer below the resolution of the clock would end before the claim.
      const leftMs = Math.ceil(Math.min(deadline, claim.until) - this.#runtime.now());
      if (leftMs <= 0) return false;
      const { promise, resolve: wake } = Promise.withResolvers<void>();
      claim.waiting.add(wake);
      await within(this.#runtime, leftMs, promise, () => {});
      claim.waiting.delete(wake);
    }
    return true;
  }

  /**
   * The claim that refuses a commit. Only older claims do, so that claimants starve nobody. A client that
   * waits sends the same `proposed` again, and so keeps its age.
   */
  obstacleTo(certification: Certification): Obstacle | undefined {
    if (this.#claims.length === 0) return undefined;
    const { id, kind, request } = certification;
    const age = this.#ageOf(certification);
    const hasLost = this.#losses.ageOf(id.random, this.#runtime.now()) !== undefined;
    let reads: LockFootprint | undefined;
    for (const claim of this.#current()) {
      if (claim.token === id.random || claim.since > age || claim.since >= request.proposed) break;
      if (claim.isOnlyLocked && kind !== "prepare") continue;
      // A retry may hold the advisory lock that this claimant awaits, and would then wait for it in vain.
      if (claim.cause === "loss" && hasLost) continue;
      let key = this.#keyWritten(claim, request);
      if (key === undefined && kind === "prepare" && claim.cause !== "request") {
        reads ??= readFootprint(request, this.#log.machine.versions);
        key = claim.locks.obstacleTo(reads)?.key;
      }
      if (key === undefined) continue;
      claim.hasRefused = true;
      return { key, holder: holderOfClaim(claim.token, this.#log.machine.shard) };
    }
    return undefined;
  }

  #add(token: number, since: CommitTimestamp, cause: Claim["cause"], footprint: LockFootprint): Claim {
    const limit = this.#runtime.now() + (cause === "request" ? CLAIM_MAX_MS : UNREQUESTED_MAX_MS);
    const claim: Claim = {
      token,
      since,
      cause,
      locks: locksOf(footprint),
      isOnlyLocked: false,
      until: limit,
      limit,
      epoch: this.#log.machine.migration.epoch,
      prepared: undefined,
      hasRefused: false,
      waiting: new Set(),
    };
    this.#claims = [...this.#current(), claim].sort((a, b) => a.since - b.since || a.token - b.token);
    const youngest = this.#claims[CLAIMS_MAX];
    if (youngest !== undefined) this.#remove((each) => each === youngest);
    return claim;
  }

  #remove(isEnded: (claim: Claim) => boolean): void {
    const ended = this.#claims.filter(isEnded);
    if (ended.length > 0) this.#claims = this.#claims.filter((claim) => !ended.includes(claim));
    for (const { waiting } of ended) for (const wake of waiting) wake();
  }

  /** What its client has stated, or else the time of the first of its attempts that this leader remembers. */
  #ageOf({ id, request }: Certification): CommitTimestamp {
    const claimed = this.#find(id.random)?.since;
    return claimed ?? this.#losses.ageOf(id.random, this.#runtime.now()) ?? request.proposed;
  }

  /** All reads of a transaction, and its write of one key. Conflicts of its other writes may be resolved. */
  #contested(transaction: ShardTransaction, key: Obstacle["key"]): LockFootprint {
    const writes = transaction.writes
      .filter((write) => write.key === key)
      .map((write) => (canNameRows(transaction, write) ? write : ofWholeTable(write)));
    return footprintOf({ ...transaction, writes }, this.#log.machine.versions);
  }

  /** A key of the claim that the transaction changes. */
  #keyWritten({ locks }: Claim, transaction: ShardTransaction): Obstacle["key"] | undefined {
    const keyIn = (write: Write) => {
      const writing = { reads: NO_ITEMS, ranges: NO_ITEMS, writes: [write] };
      return locks.obstacleTo(footprintOf(writing, this.#log.machine.versions))?.key;
    };
    for (const write of transaction.writes) {
      const ofTable = keyIn(ofWholeTable(write));
      const key = ofTable !== undefined && canNameRows(transaction, write) ? keyIn(write) : ofTable;
      if (key !== undefined) return key;
    }
    return undefined;
  }

  #find(token: number, cause?: Claim["cause"]): Claim | undefined {
    if (this.#claims.length === 0) return undefined;
    return this.#current().find((claim) => claim.token === token && claim.cause === (cause ?? claim.cause));
  }

  #current(): readonly Claim[] {
    const now = this.#runtime.now();
    this.#claims = this.#claims.filter(({ until }) => until > now);
    return this.#claims;
  }
}

function setEnd(claim: Claim, until: number): void {
  claim.until = until;
  for (const wake of claim.waiting) wake();
}

function locksOf(footprint: LockFootprint): LockTable {
  const locks = new LockTable();
  locks.hold(holderOfClaim(0, 0), footprint);
  return locks;
}

function hasReads({ ranges, reads, rows = NO_ITEMS }: ShardTransaction): boolean {
  return ranges.length + reads.length + rows.length > 0;
}

/** Naming the rows of a large change would stop the leader, so that counts as a write of its table. */
function canNameRows({ uploads }: ShardTransaction, write: Write): boolean {
  return uploads === undefined && !isLargeChange(write);
}

function ofWholeTable(write: Write): Write {
  return { ...write, operation: { kind: "ensure" } };
}
