/**
 * Proposes transactions to a shard's log, where they are certified. If a request is repeated before its
 * outcome is known, it is still proposed only once.
 *
 * A transaction may need a key that a prepared transaction has locked. It then waits for a short time,
 * because the decision is usually imminent and a refusal would cost a retry. A transaction on several shards
 * waits only for older ones, so that two never wait for each other. After that time it is proposed anyway,
 * and certified as usual (TX-7), unless it gets a claim (`claims.ts`). It waits in the same way for a
 * migration of its keys to complete.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds, TransactionMap } from "@khonsu/2pc/internal";
import type { Runtime } from "@khonsu/core";
import type { ClaimRequest } from "../ports/claim-request.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { CommitRequest } from "../ports/messages.ts";
import type { Prediction } from "../ports/shard-access.ts";
import { unmergeable } from "../shard/certify.ts";
import type { Refusal } from "../shard/refusal.ts";
import { RowError } from "../shard/row-error.ts";
import type { Applied, ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { uploadedBytes } from "../shard/uploads/payloads.ts";
import { pause } from "../time/pause.ts";
import { firstAddition, writtenBytes } from "./added-data.ts";
import { Claims, type Hold } from "./claims.ts";
import type { FullNodes } from "./full-nodes.ts";
import { writesToBuild } from "./index-builds.ts";
import type { AdvisoryLocks } from "./locks/advisory-locks.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import { estimateMemory } from "./memory-estimate.ts";
import type { ReadBefore } from "./predicted-commit.ts";
import { announceBuilds } from "./requested-builds.ts";
import { RequestedClaims } from "./requested-claims.ts";
import type { AppliedEntry, ShardLog } from "./shard-log.ts";
import type { WriteThrottle } from "./write-throttle.ts";

/** A request that the shard certifies when its entry is applied. @internal */
export type Certification = Extract<CommitRequest, { kind: "prepare" | "commit" }>;

export interface CertificationsOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  /** How long a transaction waits for the holders of its keys, in milliseconds. */
  readonly lockMs: number;
  readonly throttle?: WriteThrottle;
  readonly advisoryLocks?: AdvisoryLocks;
  readonly memory?: MemoryBudget | undefined;
  readonly fullNodes?: FullNodes | undefined;
}

/**
 * After this time, in milliseconds, a repeated request is proposed again, because the outcome of the first
 * proposal may never be known. It equals the time for which consensus retries a proposal
 * (`proposalTimeoutTicks` of Paxos). A shorter time would fill the queues of all replicas with copies of
 * large commits while no replica leads.
 */
const JOINED_MS = 5000;

interface PendingCertification {
  /** Undefined once it has ended. */
  request: ShardTransaction | undefined;
  /** Infinity while it waits for memory or its result, so that no repeated request overtakes it. */
  since: number;
  /** Undefined before the request is proposed, and once it has ended. */
  status: Promise<ShardStatus> | undefined;
  /** Whether its result is computed before it is proposed. */
  isComputedEarly?: boolean;
}

interface LastProposal {
  readonly id: TransactionId;
  /** Undefined once its prediction is made or declined. */
  command: Uint8Array | undefined;
  prediction: Prediction | undefined;
}

export class Certifications {
  readonly #options: CertificationsOptions;
  readonly #claims: Claims;
  readonly #requested: RequestedClaims;
  #inProgress = new TransactionMap<PendingCertification>();
  #last: LastProposal | undefined = undefined;

  constructor(options: CertificationsOptions) {
    this.#options = options;
    this.#claims = new Claims(options.runtime, options.log);
    options.log.listen(() => this.#claims.review());
    this.#requested = new RequestedClaims(options.runtime, options.log);
  }

  /** See `RequestedClaims.add`. */
  async claim(request: ClaimRequest): Promise<void> {
    if (request.holdMs === 0) this.#requested.end(request.token);
    else await this.#requested.add(request, this.#inProgress.values());
  }

  /** See `RequestedClaims.waitForRelease`. */
  waitForClaimRelease(token: number): Promise<boolean> {
    return this.#requested.waitForRelease(token);
  }

  /**
   * Resolves once a commit whose result this leader computes has ended. Other nodes take the silence for a
   * failure, and their abort would overtake it (TB-17). Undefined if there is nothing to wait for.
   */
  whenComputed(id: TransactionId): Promise<unknown> | undefined {
    const entry = this.#inProgress.get(id);
    return entry?.isComputedEarly === true ? entry.status?.catch(() => {}) : undefined;
  }

  /** See `ShardAccess.predictLocally`. */
  predict(id: TransactionId, readBefore: ReadBefore): Prediction | undefined {
    const { consensus, log } = this.#options;
    const last = this.#last;
    if (last === undefined || compareTransactionIds(last.id, id) !== 0) return undefined;
    if (last.command !== undefined && consensus.status().isLeader && consensus.unappliedCount?.() === 1) {
      last.prediction = log.predict(last.command, readBefore);
      last.command = undefined;
    }
    return last.prediction;
  }

  /** Resolves with the status of the transaction once it is applied. Rejects if the outcome is not known. */
  submit(request: Certification): Promise<ShardStatus> {
    const { id } = request;
    const now = this.#options.runtime.now();
    const known = this.#inProgress.get(id);
    if (known?.status !== undefined && now - known.since < JOINED_MS) return known.status;
    const entry: PendingCertification = { request: request.request, since: now, status: undefined };
    // The first proposal has reserved the memory.
    const proposed =
      known === undefined
        ? (this.#refuseIfFull(request) ?? this.#reserve(request, entry))
        : this.#build(request);
    this.#inProgress.set(id, entry);
    const end = () => {
      // V8 keeps the old tables of a long-lived map, with their entries, until its next full collection.
      entry.request = entry.status = undefined;
      if (this.#last?.id === id) this.#last = undefined;
      if (this.#inProgress.get(id) === entry) this.#inProgress.delete(id);
      if (this.#inProgress.size === 0) this.#inProgress = new TransactionMap();
    };
    entry.status = proposed.then(
      (applied) => {
        end();
        // A replica that received the command in another way has its result in the state.
        const { mark, status = this.#options.log.machine.statusOf(id) } = (applied ??
          {}) as Partial<AppliedEntry>;
        if (mark !== undefined && now > mark.reachedAfter) mark.reachedAfter = now;
        this.#claims.note(request, status);
        if (status.kind !== "committed") return status;
        // TX-33: the next transaction would otherwise wait for a round trip to this one's client.
        this.#options.advisoryLocks?.end(id.random);
        this.#requested.end(id.random);
        return status;
      },
      (error) => {
        end();
        // No entry may follow for a long time.
        this.#options.log.endPrediction();
        throw error;
      },
    );
    return entry.status;
  }

  /** TX-63: refuses a transaction that adds data, unless a majority of the replicas has room. */
  #refuseIfFull({ id, request: { writes } }: Certification): Promise<Applied> | undefined {
    const { consensus, fullNodes, log } = this.#options;
    if (fullNodes?.refusal(consensus, writtenBytes(writes)) === undefined) return undefined;
    const key = firstAddition(writes, log.machine)?.key;
    if (key === undefined || log.machine.statusOf(id).kind !== "unknown") return undefined;
    return Promise.resolve(refused({ kind: "unmergeable", key, code: "KHONSU_STORAGE_FULL" }));
  }

  /** TX-54: refuses a transaction that does not fit into the memory. */
  #reserve(request: Certification, entry: PendingCertification): Promise<unknown> {
    const { consensus, log, memory, runtime } = this.#options;
    const estimate = memory && estimateMemory(request.request, request.kind === "prepare", log);
    const isNew = () => log.machine.statusOf(request.id).kind === "unknown";
    if (estimate === undefined || !isNew()) return this.#compute(request, entry);
    // A follower does not know the leader's reservations, and gets the requests that wait there for long.
    if (!consensus.status().isLeader) return Promise.reject(new Error("Another replica leads the shard"));
    const refusal = { kind: "unmergeable", key: estimate.key, code: "KHONSU_STORAGE_FULL" } as const;
    const propose = () => {
      entry.since = runtime.now();
      return this.#compute(request, entry);
    };
    entry.since = Number.POSITIVE_INFINITY;
    return memory!.spend(estimate, propose, () => (isNew() ? refused(refusal) : undefined));
  }

  /** TB-17: a large change of rows is admitted once this replica has computed its result. */
  #compute(request: Certification, entry: PendingCertification): Promise<unknown> {
    const { consensus, log, runtime } = this.#options;
    const { earlyResults, machine } = log;
    if (request.kind !== "commit" || earlyResults?.suits(request.request) !== true)
      return this.#build(request);
    if (!consensus.status().isLeader || machine.statusOf(request.id).kind !== "unknown")
      return this.#build(request);
    entry.since = Number.POSITIVE_INFINITY;
    entry.isComputedEarly = true;
    return earlyResults.before(request, () => {
      entry.since = runtime.now();
      return this.#admit(request);
    });
  }

  /** TB-15: the transaction is admitted once this replica has built its indexes. */
  #build(request: Certification): Promise<unknown> {
    const { log } = this.#options;
    const writes = writesToBuild(request.request, log.machine);
    if (writes.length === 0 || log.machine.statusOf(request.id).kind !== "unknown")
      return this.#admit(request);
    return announceBuilds(this.#options, writes).then(
      (entries) => this.#refuseViolation(request, entries) ?? this.#admit(request),
    );
  }

  /** Its entry would build the index again to find the duplicate, while all later entries wait. */
  #refuseViolation({ id, request }: Certification, entries: readonly unknown[]): Applied | undefined {
    const { builds, machine } = this.#options.log;
    const started = entries.map((entry) => (entry as AppliedEntry | undefined)?.build);
    const write = request.writes.find((each) => builds?.violationOf(each, started) !== undefined);
    if (write === undefined || machine.statusOf(id).kind !== "unknown" || !machine.isUpToDate(request))
      return undefined;
    return refused(unmergeable(write.key, new RowError(builds!.violationOf(write, started)!), true));
  }

  #admit(request: Certification): Promise<unknown> {
    const { id } = request;
    const { consensus, log } = this.#options;
    const claimed = this.#requested.obstacleTo(id, request.request);
    // A former leader learns of no release.
    if (claimed !== undefined && consensus.status().isLeader && log.machine.statusOf(id).kind === "unknown")
      return Promise.resolve(refused({ kind: "busy", ...claimed }));
    if (this.#requested.has(id.random)) return this.#propose(request);
    const hold = this.#claims.admit(request);
    return hold === undefined ? this.#propose(request) : this.#proposeAfter(hold, request);
  }

  /** TX-50: a transaction that may have locks in another shard gives way, as the claimant may need those. */
  async #proposeAfter({ released, ...obstacle }: Hold, request: Certification): Promise<unknown> {
    const { lockMs, log, runtime } = this.#options;
    const isNew = () => log.machine.statusOf(request.id).kind === "unknown";
    // The home shard takes no locks.
    const hasNoLocks = request.participants.length === (request.kind === "prepare" ? 2 : 1);
    const waits = hasNoLocks ? [released] : [released, pause(runtime, lockMs).then(() => "late")];
    const isRefused = isNew() && (await Promise.race(waits)) === "late" && isNew();
    return isRefused ? refused({ kind: "busy", ...obstacle }) : this.#propose(request);
  }

  #propose(request: Certification): Promise<unknown> {
    return this.#isToWait(request) ? this.#sendWhenFree(request) : this.#send(request);
  }

  async #sendWhenFree(request: Certification): Promise<unknown> {
    const { log, runtime, lockMs } = this.#options;
    const isFree = () => !this.#isToWait(request);
    await log.until(isFree, runtime, lockMs);
    const obstacle = isFree() ? undefined : log.machine.obstacleTo(request.request);
    const moreMs = obstacle === undefined ? 0 : this.#claims.extendWait(request, obstacle);
    if (moreMs > 0) await log.until(isFree, runtime, moreMs);
    return this.#send(request);
  }

  #send(request: Certification): Promise<unknown> {
    const { throttle, consensus, log } = this.#options;
    const command = log.encode(request);
    const admitted = throttle?.admit(request.request.writes, command.length, uploadedBytes(request.request));
    if (admitted !== undefined) return admitted.then(() => consensus.propose(command));
    this.#last = { id: request.id, command, prediction: undefined };
    return consensus.propose(command);
  }

  /**
   * Whether the transaction should wait. One with a single participant holds no locks while it waits, so no
   * other transaction can wait for it.
   */
  #isToWait({ id, participants, request }: Certification): boolean {
    const { machine } = this.#options.log;
    if (machine.migration.isUnsettledFor(request)) return machine.statusOf(id).kind === "unknown";
    if (machine.preparedCount === 0) return false;
    const obstacle = machine.obstacleTo(request);
    if (obstacle === undefined || machine.statusOf(id).kind !== "unknown") return false;
    return participants.length === 1 || compareTransactionIds(obstacle.holder, id) < 0;
  }
}

/** Nothing is recorded, so the coordinator makes the home shard abort the transaction. */
function refused(reason: Refusal): Applied {
  return { status: { kind: "refused", reason }, installed: undefined };
}
