/**
 * Keeps a stream of transactions from starving one that uses more of a key than they do (TX-50): row writers
 * beside a reader or writer of the whole table, or readers beside a writer. They do not conflict with each
 * other, so they never request an advisory lock. The leader records a claim for a transaction that is refused
 * or keeps waiting, and holds back its rivals until it commits, or for a bounded time.
 *
 * A retry has a new id. So the claim belongs to its peers: all transactions that use the key as widely. Its
 * rivals may do so too, with other rows or ranges. Attempts that repeatedly meet locks with the same rows, or
 * are refused with the same ranges, therefore get a second claim, whose peers must use those rows or ranges.
 */
import type { TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import { contains, type KeyRange } from "@khonsu/core/isolation";
import type { CommitRequest } from "../ports/messages.ts";
import { NO_ITEMS } from "../protobuf/lists.ts";
import { estimatedUses, footprintOf, type LockFootprint } from "../shard/footprint.ts";
import { LockTable, type Obstacle } from "../shard/lock-table.ts";
import type { Refusal } from "../shard/refusal.ts";
import type { ShardStateMachine, ShardStatus } from "../shard/state-machine.ts";
import { WHOLE_TABLE_QUERY } from "../shard/tables/whole-table.ts";
import type { ShardTransaction } from "../shard/transaction.ts";

type Certification = Extract<CommitRequest, { kind: "prepare" | "commit" }>;

/** The maximum length of a hold, in milliseconds. Refusals that are further apart count as unrelated. */
const HOLD_MAX_MS = 1000;
/** A hold lasts this long beyond twice the claimant's last attempt, in milliseconds. */
const SLACK_MS = 50;
/** This many rows tell transactions apart. */
const SIGNATURE_ROWS_MAX = 64;

/** How much of a key a transaction reads or writes. An append counts as a part, like an index range. */
const [NOTHING, ROWS, PART, WHOLE] = [0, 1, 2, 3];
const WRITTEN = { rows: ROWS, merge: PART, put: WHOLE, delete: WHOLE, ensure: WHOLE };

interface Claim extends Obstacle {
  /** Older claims have lower numbers. */
  readonly number: number;
  readonly read: number;
  readonly written: number;
  /** The result of `#signatureOf` for its peers. Undefined if they only have to be as wide. */
  readonly signature: string | undefined;
  /** The last attempt, and its locks on the key once they were needed. */
  transaction: ShardTransaction;
  locks: LockTable | undefined;
  /** Undefined while the first attempt is waiting. */
  attemptedAt: number | undefined;
  /** Whether only locks are in its way, so that commits which take none may pass. */
  isOnlyLocked: boolean;
  hasRivals: boolean;
  /** The last peer that was prepared during the hold. */
  prepared: TransactionId | undefined;
  readonly waiting: (() => void)[];
  cancelExpiry: () => void;
}

/** The claim that holds a transaction back. */
export interface Hold extends Obstacle {
  readonly released: Promise<void>;
}

/** @internal */
export class Claims {
  readonly #runtime: Runtime;
  readonly #log: { readonly machine: ShardStateMachine };
  /** By `indexKeyOf`, so that a transaction passes only over the claims that can concern it. */
  readonly #claims = new Map<string | undefined, Set<Claim>>();
  /** Those of `#claims` that hold their rivals back, with the time at which that ends at the latest. */
  readonly #held = new Map<Claim, number>();
  /** The signatures of the last refusals, each with a function that cancels its expiry. */
  readonly #refused = new Map<string, () => void>();
  #count = 0;

  constructor(runtime: Runtime, log: { readonly machine: ShardStateMachine }) {
    this.#runtime = runtime;
    this.#log = log;
  }

  /** @returns undefined if the transaction may be proposed immediately */
  admit({ kind, request }: Certification): Hold | undefined {
    for (const claim of this.#concerning(request)) {
      const isHeld = this.#held.has(claim);
      if (this.#isPeer(request, claim)) {
        if (!isHeld) continue;
        this.#expireAfter(claim, HOLD_MAX_MS);
        // No later claim holds it back, so two claimants cannot wait for each other.
        return undefined;
      } else if ((isHeld || !claim.hasRivals) && this.#isRival(request, kind === "prepare", claim)) {
        claim.hasRivals = true;
        const { holder, key, waiting } = claim;
        if (isHeld) return { holder, key, released: new Promise((resolve) => waiting.push(resolve)) };
      }
    }
    return undefined;
  }

  /**
   * Holds back the rivals of a transaction that has waited in vain for the lock of one.
   *
   * @returns how much longer it may wait, in milliseconds
   */
  extendWait({ id, request }: Certification, { holder, key }: Obstacle): number {
    const now = this.#runtime.now();
    const signature = this.#refused.size === 0 ? undefined : this.#signatureOf(request, key);
    const waits = this.#claimsOf(id, request, key, signature).map((claim) => {
      this.#noteHolder(claim, holder);
      if (claim.hasRivals) this.#hold(claim);
      this.#expireAfter(claim, HOLD_MAX_MS);
      return (this.#held.get(claim) ?? now) - now;
    });
    return Math.max(...waits);
  }

  /** Records the result of a certification. */
  note({ id, request }: Certification, status: ShardStatus): void {
    const refusal = status.kind === "aborted" && "reason" in status.reason ? status.reason.reason : undefined;
    const renewed = refusal === undefined ? NO_ITEMS : this.#noteRefusal(id, request, refusal);
    const isAccepted = status.kind === "committed" || status.kind === "prepared";
    if (!isAccepted && this.#held.size === 0) return;
    for (const claim of this.#concerning(request)) {
      const isRetried = this.#held.has(claim) && claim.attemptedAt !== undefined;
      if (!(isAccepted || isRetried) || renewed.includes(claim) || !this.#isPeer(request, claim)) continue;
      if (isRetried && status.kind !== "committed") {
        // Another shard may still refuse a prepared claimant, whose next attempt needs the hold here too.
        if (status.kind === "prepared") claim.prepared = id;
        this.#noteAttempt(claim);
      } else this.#release(claim);
    }
  }

  /**
   * Ends the holds whose claimant another shard has committed, and those from before a migration, after which
   * the claimant may not return to this shard. Called after each entry.
   */
  review(): void {
    if (this.#held.size === 0) return;
    const { machine } = this.#log;
    for (const claim of this.#held.keys()) {
      const isCommitted =
        claim.prepared !== undefined && machine.statusOf(claim.prepared).kind === "committed";
      if (isCommitted || (claim.transaction.epoch ?? 0) < machine.migration.epoch) this.#release(claim);
    }
  }

  /** @returns the claims that the refusal makes or renews */
  #noteRefusal(id: TransactionId, request: ShardTransaction, refusal: Refusal): readonly Claim[] {
    if (refusal.kind !== "busy" && (refusal.kind !== "conflict" || refusal.conflict === "version"))
      return NO_ITEMS;
    const { key } = refusal;
    const isPhantom = refusal.kind === "conflict" && refusal.conflict === "phantom";
    const scanned = isPhantom ? request.ranges.find((range) => contains(range, refusal.key)) : undefined;
    // Writers of one row conflict too, and their retries may use other rows. Advisory locks order those.
    const isRecognizable = refusal.kind === "busy" || readOf(request, key) === PART;
    const signature = isRecognizable ? this.#signatureOf(request, key) : undefined;
    const claims = this.#claimsOf(id, request, scanned ?? key, signature);
    for (const claim of claims) {
      if (refusal.kind === "conflict") claim.isOnlyLocked = false;
      const hadRivals = claim.hasRivals;
      if (refusal.kind === "busy") this.#noteHolder(claim, refusal.holder);
      // A retry that reads nothing comes soon, so its rivals wait from the first refusal on.
      if (claim.isOnlyLocked ? claim.hasRivals : hadRivals) this.#hold(claim);
      this.#noteAttempt(claim);
    }
    if (signature === undefined) return claims;
    this.#refused.get(signature)?.();
    const forget = () => this.#refused.delete(signature);
    this.#refused.set(signature, this.#runtime.schedule(HOLD_MAX_MS, forget));
    return claims;
  }

  /** At least the claims of which the transaction is a peer or a rival, the oldest first. */
  #concerning({
    ranges,
    reads,
    rows = NO_ITEMS,
    guards = NO_ITEMS,
    writes,
  }: ShardTransaction): readonly Claim[] {
    if (this.#claims.size === 0) return NO_ITEMS;
    let found: Set<Claim> | undefined;
    const add = (key: string | undefined) => {
      const claims = this.#claims.get(key);
      if (claims !== undefined) for (const claim of claims) found = (found ?? new Set<Claim>()).add(claim);
    };
    add(undefined);
    if (ranges.length > 0) for (const key of this.#claims.keys()) add(key);
    else for (const used of [reads, rows, guards, writes]) for (const { key } of used) add(key);
    return found === undefined ? NO_ITEMS : [...found].sort((a, b) => a.number - b.number);
  }

  /** Most conflicts do not repeat, and a claim with a signature makes each commit to its table cost more. */
  #claimsOf(
    id: TransactionId,
    transaction: ShardTransaction,
    key: Claim["key"],
    signature: string | undefined,
  ): Claim[] {
    const signatures =
      signature !== undefined && this.#refused.has(signature) ? [undefined, signature] : [undefined];
    return signatures.map((each) => this.#claim(id, transaction, key, each));
  }

  #claim(
    holder: TransactionId,
    transaction: ShardTransaction,
    key: Claim["key"],
    signature: string | undefined,
  ): Claim {
    const [read, written] = [readOf(transaction, key), writtenOf(transaction, key)];
    const indexKey = indexKeyOf({ key, read, written });
    const claims = this.#claims.get(indexKey) ?? new Set();
    for (const claim of claims) {
      const isSame = claim.read === read && claim.written === written && typeof claim.key === typeof key;
      if (isSame && claim.signature === signature && overlaps(claim.key, key))
        return Object.assign(claim, { holder, key, transaction, locks: undefined });
    }
    const claim: Claim = {
      number: this.#count++,
      holder,
      key,
      read,
      written,
      signature,
      transaction,
      locks: undefined,
      attemptedAt: undefined,
      isOnlyLocked: read === NOTHING,
      hasRivals: false,
      prepared: undefined,
      waiting: [],
      cancelExpiry: () => {},
    };
    this.#claims.set(indexKey, claims.add(claim));
    return claim;
  }

  #isPeer(transaction: ShardTransaction, { key, read, written, signature }: Claim): boolean {
    if (writtenOf(transaction, key) < written || readOf(transaction, key) < read) return false;
    return signature === undefined || signature === this.#signatureOf(transaction, key);
  }

  /**
   * The ranges that a transaction reads of a table, or else the rows that it uses. The rows that it finds in
   * a range differ between its attempts. Undefined if it uses the whole table.
   */
  #signatureOf(transaction: ShardTransaction, key: Claim["key"]): string | undefined {
    if (Math.max(readOf(transaction, key), writtenOf(transaction, key)) === WHOLE) return undefined;
    const part = partOn(transaction, key, true);
    const queries = part.rows!.flatMap(({ query }) => query || []);
    if (queries.length > 0) return JSON.stringify([key, queries.sort()]);
    const reads = part.rows!.map((read) => ({ ...read, rows: read.rows.slice(0, SIGNATURE_ROWS_MAX) }));
    const { rowReads, rowWrites } = this.#footprintOf({ ...part, rows: reads });
    const names = [rowReads, rowWrites].map((rows) =>
      rows
        .slice(0, SIGNATURE_ROWS_MAX)
        .map(({ name }) => name)
        .sort(),
    );
    return JSON.stringify([key, ...names]);
  }

  #isRival(transaction: ShardTransaction, takesLocks: boolean, claim: Claim): boolean {
    if (!takesLocks && claim.isOnlyLocked) return false;
    const used = partOn(transaction, claim.key, takesLocks);
    const { reads, ranges, rows, guards = NO_ITEMS, writes } = used;
    if (reads.length + ranges.length + rows!.length + guards.length + writes.length === 0) return false;
    if (claim.locks === undefined) {
      claim.locks = new LockTable();
      claim.locks.hold(claim.holder, this.#footprintOf(partOn(claim.transaction, claim.key, true)));
    }
    return claim.locks.obstacleTo(this.#footprintOf(used)) !== undefined;
  }

  #footprintOf(transaction: ShardTransaction): LockFootprint {
    return footprintOf(estimatedUses(transaction), this.#log.machine.versions);
  }

  #noteHolder(claim: Claim, holder: TransactionId): void {
    const prepared = this.#log.machine.preparedAs(holder);
    claim.hasRivals ||= prepared !== undefined && !this.#isPeer(prepared.transaction, claim);
  }

  #hold(claim: Claim): void {
    if (!this.#held.has(claim)) this.#held.set(claim, this.#runtime.now() + HOLD_MAX_MS);
  }

  #noteAttempt(claim: Claim): void {
    const now = this.#runtime.now();
    const lastMs = now - (claim.attemptedAt ?? now - (claim.isOnlyLocked ? SLACK_MS : HOLD_MAX_MS));
    this.#expireAfter(claim, this.#held.has(claim) ? 2 * lastMs + SLACK_MS : HOLD_MAX_MS);
    claim.attemptedAt = now;
  }

  #expireAfter(claim: Claim, milliseconds: number): void {
    const leftMs = (this.#held.get(claim) ?? Number.POSITIVE_INFINITY) - this.#runtime.now();
    claim.cancelExpiry();
    claim.cancelExpiry = this.#runtime.schedule(Math.max(0, Math.min(milliseconds, leftMs)), () =>
      this.#release(claim),
    );
  }

  #release(claim: Claim): void {
    const claims = this.#claims.get(indexKeyOf(claim));
    if (claims?.delete(claim) && claims.size === 0) this.#claims.delete(indexKeyOf(claim));
    this.#held.delete(claim);
    claim.cancelExpiry();
    for (const resolve of claim.waiting) resolve();
  }
}

/** Undefined for a range, and for a key that the claimant does not use, which makes everyone its peer. */
function indexKeyOf({ key, read, written }: Pick<Claim, "key" | "read" | "written">): string | undefined {
  return typeof key === "string" && read + written !== NOTHING ? key : undefined;
}

function readOf(
  { ranges, reads, rows = [], guards = NO_ITEMS }: ShardTransaction,
  key: Claim["key"],
): number {
  if (ranges.some((range) => overlaps(range, key)) || reads.some((read) => read.key === key)) return WHOLE;
  let widest = NOTHING;
  for (const { key: table, query = "" } of rows)
    if (table === key) widest = Math.max(widest, query === WHOLE_TABLE_QUERY ? WHOLE : query ? PART : ROWS);
  const guard = guards.find((each) => each.key === key);
  if (guard === undefined) return widest;
  if (guard.ranges.includes(WHOLE_TABLE_QUERY)) return WHOLE;
  return Math.max(widest, guard.ranges.length > 0 ? PART : guard.parents.length > 0 ? ROWS : NOTHING);
}

function writtenOf({ writes }: ShardTransaction, key: Claim["key"]): number {
  const write = writes.find((each) => each.key === key);
  return write === undefined ? NOTHING : WRITTEN[write.operation.kind];
}

function partOn(transaction: ShardTransaction, key: Claim["key"], withReads: boolean): ShardTransaction {
  const { ranges, reads, rows = [], writes } = transaction;
  const isRead = (each: { readonly key: string }) => withReads && each.key === key;
  return {
    ...transaction,
    reads: reads.filter(isRead),
    ranges: ranges.filter((range) => withReads && overlaps(range, key)),
    rows: rows.filter(isRead),
    guards: transaction.guards?.filter(isRead),
    writes: writes.filter((write) => overlaps(write.key, key)),
  };
}

function overlaps(a: string | KeyRange, b: string | KeyRange): boolean {
  if (typeof a === "string") return typeof b === "string" ? a === b : contains(b, a);
  return typeof b === "string" ? contains(a, b) : contains(a, b.low) || contains(b, a.low);
}
