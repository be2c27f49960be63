/**
 * A replica of a shard. It proposes commits to the log, and serves reads as soon as its applied state allows
 * it. If a prepared transaction blocks a read, the replica looks up its outcome
 * (docs/internals/spec/transactions.md, "Reading at T", "Deciding and recovering").
 */

import type { TransactionId } from "@khonsu/2pc";
import { formatTransactionId, TransactionMap } from "@khonsu/2pc/internal";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import type { AdvisoryLockRequest } from "../ports/advisory-lock-request.ts";
import type { Consensus } from "../ports/consensus.ts";
import {
  type CommitRequest,
  type LockResponse,
  type MemoryEstimate,
  REPLAYING,
  type ShardRequest,
  type ShardResponse,
} from "../ports/messages.ts";
import type { LocalValue, Prediction } from "../ports/shard-access.ts";
import { changesAfter, hasLargeValue, hasMarkersAt } from "../shard/changes.ts";
import type { Command, MigrationCommand } from "../shard/command.ts";
import {
  mayBeLate,
  newestIdentities,
  preparedKeysAt,
  preparedOn,
  type ReadRequest,
  type ReadResult,
  readAt,
  readNewest,
  valueAt,
} from "../shard/read.ts";
import type { Applied, Prepared, ShardStateMachine, ShardStatus } from "../shard/state-machine.ts";
import type { RowsRead, ShardTransaction } from "../shard/transaction.ts";
import { requiredVersion } from "../shard/transaction.ts";
import { graceMs } from "../shard/uploads/payloads.ts";
import { type Validation, validate, validateUpTo } from "../shard/validate.ts";
import type { HybridClock } from "../time/hybrid-clock.ts";
import { jittered, pause } from "../time/pause.ts";
import { assertAddressed, encodeChecked } from "../wire/command-codec.ts";
import { Acknowledgements } from "./acknowledgements.ts";
import { firstAddition } from "./added-data.ts";
import { type Certification, Certifications } from "./certifications.ts";
import { ChangeWaits, isChange } from "./change-waits.ts";
import { type LogMark, startTime } from "./commit-history.ts";
import { FeatureSwitch } from "./feature-switch.ts";
import { type FullNodes, fullMessage } from "./full-nodes.ts";
import { AdvisoryLocks } from "./locks/advisory-locks.ts";
import { ReplicaLocks } from "./locks/local-locks.ts";
import type { MemoryBudget } from "./memory-budget.ts";
import { TakenDigest } from "./received-digest.ts";
import { RequestedBuilds } from "./requested-builds.ts";
import type { ShardLog } from "./shard-log.ts";
import { SnapshotLeases } from "./snapshot-leases.ts";
import { StaleReads } from "./stale-reads.ts";
import { type UploadLimits, UploadService } from "./uploads/upload-service.ts";
import { WriteThrottle } from "./write-throttle.ts";

export interface ShardReplicaOptions {
  readonly log: ShardLog;
  readonly consensus: Consensus;
  readonly runtime: Runtime;
  readonly clock: HybridClock;
  /** Queries the home shard of a transaction, on whichever node leads it. */
  readonly callHome: (id: TransactionId, request: CommitRequest) => Promise<ShardStatus>;
  /** The highest feature version that all members confirm, and so the highest that the shard may take. */
  readonly commonVersion?: () => Promise<number>;
  /** Rejects if a running node is too old for the version at which shards serve. @internal */
  readonly refuseOldNodes?: () => Promise<unknown>;
  readonly timeouts: SessionTimeouts;
  /** After this many milliseconds a watch without commits gets a newer position. Default `changeMs`. */
  readonly positionMs?: number;
  readonly uploads?: Partial<UploadLimits> | undefined;
  readonly memory?: MemoryBudget | undefined;
  readonly fullNodes?: FullNodes | undefined;
}

/** How long a replica waits, in milliseconds. */
export interface SessionTimeouts {
  /** For prepared transactions that block a read. Default 5,000. */
  readonly readMs: number;
  /** Between two inquiries about an undecided transaction. Default 10. */
  readonly askAgainMs: number;
  /**
   * For the decision of a transaction that blocks a read, before the replica asks its home shard to abort it.
   * Default 1,000.
   */
  readonly inDoubtMs: number;
  /**
   * For the transactions that hold the keys of a new one, before the new one is proposed anyway. Default 100.
   */
  readonly lockMs: number;
  /** For a change that a client waits for, before the client has to resend its request. Default 10,000. */
  readonly changeMs: number;
}

export const DEFAULT_TIMEOUTS: SessionTimeouts = {
  readMs: 5000,
  askAgainMs: 10,
  inDoubtMs: 1000,
  lockMs: 100,
  changeMs: 10_000,
};

/** TX-51: what the home shard of a transaction would have reported before it was prepared here. */
const UNCOMMITTED: ShardStatus = { kind: "unknown" };

/** The responses from the home shards of blocking transactions, for one request. */
class PendingResponses {
  #responses: TransactionMap<ShardStatus> | undefined = undefined;

  note(id: TransactionId, status: ShardStatus): void {
    this.#responses ??= new TransactionMap();
    this.#responses.set(id, status);
  }

  readonly of = (id: TransactionId): ShardStatus | undefined => this.#responses?.get(id);
}

/** @internal */
export class ShardReplica {
  /** The snapshot leases of long transactions. */
  readonly leases = new SnapshotLeases();
  readonly advisoryLocks: AdvisoryLocks;
  readonly locks: ReplicaLocks;
  readonly throttle: WriteThrottle;
  /** @internal */
  readonly uploads: UploadService;
  readonly #options: ShardReplicaOptions;
  readonly #acknowledgements: Acknowledgements;
  readonly #builds: RequestedBuilds;
  readonly #certifications: Certifications;
  readonly #changeWaits: ChangeWaits;
  readonly #features: FeatureSwitch;
  readonly #staleReads: StaleReads;
  readonly #digest: TakenDigest;
  /** Resolves when the last waiting watch may be sent a large value. */
  #largeChanges: Promise<void> = Promise.resolve();
  #advancing: { readonly to: CommitTimestamp; readonly done: Promise<unknown> } | undefined = undefined;

  constructor(options: ShardReplicaOptions) {
    this.#options = options;
    this.#digest = new TakenDigest(options.runtime);
    this.#changeWaits = new ChangeWaits(options.log, options.runtime);
    this.throttle = new WriteThrottle(options.runtime);
    this.uploads = new UploadService({ ...options, throttle: this.throttle });
    this.advisoryLocks = new AdvisoryLocks(options.runtime);
    this.locks = new ReplicaLocks({
      ...options,
      recover: (id) => this.#clear(id, TIMESTAMP_MAX, false, new PendingResponses(), this.#deadline()),
    });
    this.#features = new FeatureSwitch(options);
    this.#builds = new RequestedBuilds(options);
    this.#acknowledgements = new Acknowledgements(options);
    this.#certifications = new Certifications({
      ...options,
      throttle: this.throttle,
      advisoryLocks: this.advisoryLocks,
      lockMs: options.timeouts.lockMs,
    });
    this.#staleReads = new StaleReads({ ...options, advance: (timestamp) => this.advanceTo(timestamp) });
  }

  get log(): ShardLog {
    return this.#options.log;
  }

  get consensus(): Consensus {
    return this.#options.consensus;
  }

  /** Whether the replica has reached `SERVING_VERSION`. Below it, it only replays its log (TX-38). */
  get isServing(): boolean {
    return this.#features.isServing;
  }

  /** See `FeatureSwitch.startServing`. */
  startServing(): Promise<void> {
    return this.#features.startServing();
  }

  /** See `ShardAccess.readLocally`. */
  readLocally(
    snapshot: CommitTimestamp | undefined,
    read: RowsRead,
    epoch: number | undefined,
  ): LocalValue | undefined {
    const { log } = this.#options;
    if (!this.isServing) return undefined;
    const at = snapshot ?? log.machine.clock;
    if (log.keyIndexes?.forReads([read], log.machine.versions, at) !== undefined) return undefined;
    const { machine } = log;
    const found = valueAt(machine, at, read, epoch);
    if (found === undefined) return undefined;
    log.loadSampler.note({ keys: [], ranges: [], rows: [read] });
    const { state } = machine.migration;
    const { value, version, writers } = found;
    const isKept = () =>
      log.machine === machine &&
      at >= machine.versions.gcThreshold &&
      machine.migration.state === state &&
      (writers.length === 0 || writers.every((id) => machine.preparedAs(id) !== undefined));
    const preparedKeys = snapshot === undefined ? preparedKeysAt(machine, at, epoch) : undefined;
    return { at, version, value, isFinal: writers.length === 0, preparedKeys, isKept };
  }

  /** See `ShardAccess.predictLocally`. */
  predictLocally(id: TransactionId): Prediction | undefined {
    return this.#certifications.predict(id, (read, epoch) =>
      this.readLocally(this.log.machine.clock, read, epoch),
    );
  }

  /** TX-63: why the shard accepts no new data, in sentences; undefined if it does. @internal */
  get fullBecause(): string | undefined {
    return this.#options.fullNodes?.refusal(this.consensus);
  }

  /** The message with which a coordinator can refuse the transaction at once, without an entry. @internal */
  lackOfRoomFor({ writes }: ShardTransaction): string | undefined {
    const why = this.fullBecause;
    const isRefused = why !== undefined && firstAddition(writes, this.log.machine) !== undefined;
    return isRefused ? fullMessage(this.log.shard, why) : undefined;
  }

  /** Serves a request. Never rejects. */
  async serve(request: ShardRequest): Promise<ShardResponse> {
    try {
      if (!this.isServing) {
        // A rescue recognizes this error, and waits for the replay instead of giving up (TX-46).
        if (request.kind === "reach" && this.consensus.status().isReplaying) throw new Error(REPLAYING);
        await this.startServing();
      }
      switch (request.kind) {
        case "commit":
          return this.#toResponse(await this.participate(request.request));
        case "read":
          return await this.#read(request);
        case "reach":
          return await this.#staleReads.reach(request);
        case "identities":
          return await this.#identities(request);
        case "validate":
          return await this.#validate(request);
        case "changes":
          return await this.#changes(request);
        case "awaitChange":
          return await this.#awaitChange(request);
        case "turn":
          return await this.#lock(request.request);
        case "claim":
        case "awaitClaim":
          return await this.#claim(request);
        case "migration":
          return await this.#migration(request);
        case "featureVersion":
          return await this.#reportVersion(request);
        case "upload":
          return await this.uploads.serve(request);
        case "build":
          return (await this.#builds.request(request.writes))
            ? { kind: "valid" }
            : { kind: "outdated", clock: this.log.machine.clock };
      }
    } catch (error) {
      return { kind: "unavailable", message: messageOf(error) };
    }
  }

  /**
   * Runs a step of two-phase commit, and resolves with the status of the transaction after it. Resolves with
   * undefined if a timestamp is too far ahead of the clock. Rejects if the outcome is not known, and with
   * ClusterError `KHONSU_ENTRY_MALFORMED` if the request is for another shard.
   */
  async participate(request: CommitRequest): Promise<ShardStatus | undefined> {
    const { log, consensus } = this.#options;
    const { id } = request;
    if (request.kind === "inquire") {
      await consensus.readBarrier();
      return log.machine.statusOf(id);
    }
    if (request.kind === "prepare" || request.kind === "commit") return this.certify(request);
    assertAddressed(request, log.shard);
    if (request.kind === "acknowledge") {
      this.#acknowledgements.note(request);
      return log.machine.statusOf(id);
    }
    const computed = this.#certifications.whenComputed(id);
    if (computed !== undefined) await computed;
    const applied = (await this.#propose(request)) as Applied | undefined;
    // A replica that received the command in another way has its result in the state.
    return applied?.status ?? log.machine.statusOf(id);
  }

  /**
   * Certifies a transaction: it is committed at its home shard, or prepared in another shard. Rejects if the
   * outcome is not known, or if the shard does not accept such transactions yet.
   *
   * @returns undefined if a timestamp is too far ahead of the clock; then nothing was proposed
   * @throws ClusterError `KHONSU_ENTRY_MALFORMED` if the request is for another shard
   */
  certify(request: Certification): Promise<ShardStatus> | undefined {
    const { log } = this.#options;
    assertAddressed(request, log.shard);
    const { proposed, observed, snapshot } = request.request;
    // A transaction's outcome is kept until the expiry threshold passes its start timestamp, so that
    // timestamp may not be far ahead either.
    const latest = Math.max(request.id.birth, proposed, observed, snapshot) as CommitTimestamp;
    if (!this.#admits(latest)) return undefined;
    const switching = this.#features.attemptFor(request.request);
    if (switching === undefined) return this.#submit(request);
    return switching.then(() => {
      // The client has the version from another replica, or from the former shard of its keys.
      const required = requiredVersion(request.request);
      if (required > log.machine.featureVersion)
        throw new Error(`Shard ${log.shard} needs all nodes to confirm feature version ${required}`);
      return this.#submit(request);
    });
  }

  /** TB-30: only the shard knows the defaults of a table that a client writes without reading it. */
  #submit(certification: Certification): Promise<ShardStatus> {
    const { request } = certification;
    const takesDefaults = request.writes.length > 0;
    return this.#certifications.submit(
      takesDefaults ? { ...certification, request: { ...request, takesDefaults } } : certification,
    );
  }

  #toResponse(status: ShardStatus | undefined): ShardResponse {
    const { clock } = this.#options.log.machine;
    return status === undefined ? { kind: "clock-skew", clock } : { kind: "status", status, clock };
  }

  #propose(command: Command): Promise<unknown> {
    return this.#options.consensus.propose(encodeChecked(command));
  }

  async #identities({ keys, epoch }: Extract<ShardRequest, { kind: "identities" }>): Promise<ShardResponse> {
    await this.#options.consensus.readBarrier();
    const deadline = this.#deadline();
    const { log } = this.#options;
    // TX-62: the home shard of a prepared transaction may have acknowledged it already.
    const read = { reads: keys.map((key) => ({ key, version: BEFORE_ANY })), ranges: [] };
    const holders = preparedOn(log.machine, read, () => true);
    await Promise.all(
      holders.map((id) => this.#clear(id, TIMESTAMP_MAX, true, new PendingResponses(), deadline)),
    );
    for (;;) {
      const identities = newestIdentities(log.machine, keys, epoch);
      if (!("kind" in identities)) return { kind: "identities", identities };
      if (identities.kind === "moved") return identities;
      await this.#awaitEpoch(epoch, deadline);
    }
  }

  /** TX-38: responds with the feature version. Unless the request is passive, it first tries to raise it. */
  async #reportVersion({
    atLeast,
    epoch,
    isPassive,
  }: Extract<ShardRequest, { kind: "featureVersion" }>): Promise<ShardResponse> {
    const { log } = this.#options;
    const refusal = epoch === undefined ? undefined : log.machine.migration.refuse(epoch);
    if (refusal?.kind === "moved") return refusal;
    if (atLeast !== undefined) await this.#features.raiseTo(atLeast);
    else if (isPassive !== true) await this.#features.attempt();
    return { kind: "featureVersion", version: log.machine.featureVersion };
  }

  /** Runs a step of a key migration. */
  async migrate(command: MigrationCommand): Promise<void> {
    await this.#propose(command);
  }

  async #migration({
    command,
    digest,
    memory,
  }: Extract<ShardRequest, { kind: "migration" }>): Promise<ShardResponse> {
    const { consensus, log } = this.#options;
    if (command === undefined) await consensus.readBarrier();
    else await this.migrate(command);
    const { epoch, state } = log.machine.migration;
    if (command?.kind === "receive") {
      const { lastPiece } = log;
      // SH-22: the source shard keeps serving the keys until it has this response.
      if (command.upTo !== undefined) await log.whenArrivedIndexed();
      return { kind: "migrationState", epoch, state, digest: lastPiece };
    }
    return {
      kind: "migrationState",
      epoch,
      state,
      digest: digest && (await this.#digest.of(log.machine, digest.migrationNumber)),
      lacksMemory: memory && !this.#hasRoomFor(memory),
    };
  }

  #hasRoomFor(estimate: MemoryEstimate): boolean {
    const { fullNodes, memory } = this.#options;
    return fullNodes?.measure() === undefined && memory?.fits({ ...estimate, isRetained: true }) !== false;
  }

  #deadline(): number {
    const { timeouts, runtime } = this.#options;
    return runtime.now() + timeouts.readMs;
  }

  /** SH-1: waits until this replica has applied the migration that the requester knows of. */
  async #awaitEpoch(epoch = 0, deadline: number): Promise<void> {
    const { consensus, log, runtime } = this.#options;
    const isReached = () => log.machine.migration.epoch >= epoch;
    if (isReached()) return;
    await consensus.readBarrier();
    await log.until(isReached, runtime, Math.max(0, deadline - runtime.now()));
    if (!isReached()) throw new Error("The shard does not have its keys yet");
  }

  async #read({
    time,
    isFresh,
    request,
    epoch,
    elapsedUs,
    namesPrepared,
  }: Extract<ShardRequest, { kind: "read" }>): Promise<ShardResponse> {
    const { log, consensus, runtime, timeouts } = this.#options;
    log.loadSampler.note(request);
    let isAfterBarrier = isFresh || time.kind === "newest";
    const markOfStart = elapsedUs === undefined ? undefined : this.#markFinder(elapsedUs);
    if (isAfterBarrier) await consensus.readBarrier();
    // Even a read without keys reports on the commits that a migration brings.
    if (markOfStart !== undefined || namesPrepared) await this.#awaitEpoch(epoch, this.#deadline());
    const snapshot = time.kind === "exact" ? time.timestamp : TIMESTAMP_MAX;
    const indexed = request.rows && log.keyIndexes?.forReads(request.rows, log.machine.versions, snapshot);
    if (indexed !== undefined) await indexed;
    let at = time.kind === "exact" ? time.timestamp : maximum(log.machine.clock, time.timestamp);
    if (!this.#admits(at)) return { kind: "clock-skew", clock: log.machine.clock };
    // A client that reads at a snapshot after a read index renews its lease (`lease-renewal.ts`).
    if (
      isFresh &&
      markOfStart === undefined &&
      time.kind === "exact" &&
      at >= log.machine.versions.gcThreshold
    )
      this.leases.renew(at, runtime.now());
    const begunAt = log.machine.clock;
    let wantsNewest = time.kind === "newest";
    const deadline = runtime.now() + timeouts.readMs;
    const responses = new PendingResponses();
    for (;;) {
      const { machine } = log;
      const mark = markOfStart?.();
      if (mark !== undefined) at = maximum(at, mark.committedUpTo);
      const isAtClock = wantsNewest && machine.clock >= at;
      const result = isAtClock
        ? readNewest(machine, request, responses.of, epoch)
        : readAt(machine, at, request, responses.of, epoch);
      if (result.kind === "read") {
        const read = { ...result, isNewest: isFresh && isCurrent(machine, result, request.rows, epoch) };
        const keys = namesPrepared ? preparedKeysAt(machine, at, epoch) : undefined;
        const response = keys === undefined ? read : { ...read, prepared: { keys } };
        return mark !== undefined && isAwaited(machine, mark)
          ? { ...response, awaitsEarlier: true }
          : response;
      }
      if (result.kind === "snapshot-too-old" || result.kind === "moved") return result;
      if (runtime.now() > deadline) throw new Error("The read timed out waiting for other transactions");
      if (result.kind === "early") {
        await this.#awaitEpoch(epoch, deadline);
        // SH-9: the GC threshold has risen to that of the source shard, which can be above the previous
        // clock.
        if (time.kind !== "exact") at = maximum(at, log.machine.clock);
      } else if (result.kind === "behind" && !isAfterBarrier && !consensus.status().isLeader) {
        // A follower may merely be lagging. Catching up needs no entry, while an advance does. The leader
        // never lags.
        await consensus.readBarrier();
        isAfterBarrier = true;
      } else if (result.kind === "behind") {
        await this.advanceTo(at);
        if (namesPrepared) at = maximum(at, log.machine.clock);
      } else {
        const holders = result.holders.map((id) => machine.preparedAs(id)!);
        const earlier = holders.filter(({ timestamp }) => time.kind === "newest" && timestamp <= begunAt);
        const clear = (each: Prepared, upTo: CommitTimestamp) =>
          this.#clear(each.id, upTo, isAtClock && wantsNewest && !mayBeLate(each), responses, deadline);
        if (earlier.length > 0) {
          wantsNewest = true;
          await Promise.all(earlier.map((each) => clear(each, TIMESTAMP_MAX)));
        } else if (isAtClock && !holders.some(mayBeLate)) {
          for (const { id } of holders) responses.note(id, UNCOMMITTED);
        } else {
          // TX-51: the read stays at one timestamp, so that later transactions cannot block it.
          if (wantsNewest) at = maximum(at, machine.clock);
          wantsNewest = false;
          // TX-60: a transaction from before the reader's start counts at whichever timestamp it commits.
          const upTo = ({ timestamp }: Prepared) =>
            timestamp <= (mark?.certifiedUpTo ?? 0) ? TIMESTAMP_MAX : at;
          await Promise.all(holders.map((each) => clear(each, upTo(each))));
        }
      }
    }
  }

  /** Call it before requesting a read index, and its result once that is applied. */
  #markFinder(elapsedUs: number): () => LogMark {
    const { log, runtime } = this.#options;
    const now = runtime.now();
    return () => log.history.markAfter(startTime(now, elapsedUs), now);
  }

  /**
   * Looks up the outcome of a prepared transaction that blocks a read at `at`, and applies it here if the
   * read depends on it. If the transaction stays undecided for too long, its home shard is asked to abort it.
   *
   * @param isNewest whether the read may ignore a transaction that is not committed yet
   */
  async #clear(
    id: TransactionId,
    at: CommitTimestamp,
    isNewest: boolean,
    responses: PendingResponses,
    deadline: number,
  ): Promise<void> {
    const { log, runtime, timeouts, callHome } = this.#options;
    const doubtedFrom = runtime.now();
    for (;;) {
      let status = await callHome(id, { kind: "inquire", id });
      const isOpen = status.kind === "prepared" || status.kind === "unknown";
      if (isOpen && isNewest) return responses.note(id, status);
      if (isOpen && runtime.now() - doubtedFrom > timeouts.inDoubtMs + graceMs(log.machine.preparedAs(id))) {
        const outcome = { kind: "aborted", reason: { kind: "recovery" } } as const;
        status = await callHome(id, { kind: "decide", id, outcome });
      }
      if (status.kind === "aborted") this.#tell(id, status);
      if (status.kind === "aborted" || (status.kind === "committed" && status.value.timestamp > at)) {
        return responses.note(id, status);
      }
      if (status.kind === "committed" || status.kind === "expired") {
        await this.#propose({ kind: "decide", id, outcome: status });
        return;
      }
      if (runtime.now() > deadline) throw new Error(`${formatTransactionId(id)} is not decided`);
      const isDecided = () => log.machine.preparedAs(id) === undefined;
      await log.until(isDecided, runtime, jittered(runtime, timeouts.askAgainMs));
      if (isDecided()) return;
    }
  }

  /** Records that a transaction was aborted. The read does not wait for it. */
  #tell(id: TransactionId, outcome: Extract<ShardStatus, { kind: "aborted" }>): void {
    if (id.home !== this.#options.log.shard) this.#propose({ kind: "decide", id, outcome }).catch(() => {});
  }

  async #validate({ validation }: Extract<ShardRequest, { kind: "validate" }>): Promise<ShardResponse> {
    const { log, consensus, runtime, timeouts } = this.#options;
    const unpacked = log.keyIndexes?.forSnapshot(validation, log.machine.versions);
    if (unpacked !== undefined) await unpacked;
    if (validation.upTo !== undefined) return this.#validateUpTo(validation, validation.upTo);
    log.loadSampler.note(validation);
    await consensus.readBarrier();
    const begunAt = maximum(log.machine.clock, validation.snapshot);
    const deadline = runtime.now() + timeouts.readMs;
    const responses = new PendingResponses();
    for (;;) {
      const result = validate(log.machine, validation, responses.of);
      if (result.kind === "early") {
        await this.#awaitEpoch(validation.epoch, deadline);
        continue;
      }
      if (result.kind !== "blocked") return result;
      if (runtime.now() > deadline)
        throw new Error("The validation timed out waiting for other transactions");
      for (const id of result.holders) {
        if ((log.machine.preparedAs(id)?.timestamp ?? 0) > begunAt) {
          responses.note(id, UNCOMMITTED);
          continue;
        }
        // The home shard is queried after the validation began. If it has not committed the transaction by
        // then, the reader can be ordered before it.
        const status = await this.#options.callHome(id, { kind: "inquire", id });
        responses.note(id, status);
        if (status.kind === "committed") {
          return { kind: "outdated", clock: maximum(log.machine.clock, status.value.timestamp) };
        }
        // The home shard has discarded the transaction, so the replica has to apply its outcome before it can
        // validate.
        if (status.kind === "expired") await this.#propose({ kind: "decide", id, outcome: status });
        const preparedAt = log.machine.preparedAs(id)?.timestamp ?? Number.POSITIVE_INFINITY;
        if (preparedAt <= validation.snapshot) {
          await this.#clear(id, validation.snapshot, false, responses, deadline);
        }
      }
    }
  }

  async #validateUpTo(validation: Validation, upTo: CommitTimestamp): Promise<ShardResponse> {
    const { log, runtime } = this.#options;
    if (!this.#admits(upTo)) return { kind: "clock-skew", clock: log.machine.clock };
    const deadline = this.#deadline();
    const responses = new PendingResponses();
    await this.advanceTo(upTo);
    for (;;) {
      const result = validateUpTo(log.machine, validation, upTo, responses.of);
      if (result.kind === "early") await this.#awaitEpoch(validation.epoch, deadline);
      else if (result.kind !== "blocked") return result;
      else if (runtime.now() > deadline)
        throw new Error("The validation timed out waiting for other transactions");
      else await Promise.all(result.holders.map((id) => this.#clear(id, upTo, false, responses, deadline)));
    }
  }

  /**
   * Raises the shard's clock to at least `timestamp`. One command at a time is in progress, and serves every
   * caller at or below it.
   */
  async advanceTo(timestamp: CommitTimestamp): Promise<void> {
    while (this.log.machine.clock < timestamp) {
      this.#advancing ??= {
        to: timestamp,
        done: this.#propose({ kind: "advance", timestamp }).finally(() => {
          this.#advancing = undefined;
        }),
      };
      const { done, to } = this.#advancing;
      if (to >= timestamp) return done.then(() => {});
      await done.catch(() => {});
    }
  }

  /** Raises the shard's GC and id expiry thresholds. They never decrease. */
  async raiseThresholds(gcThreshold: CommitTimestamp, idThreshold: CommitTimestamp): Promise<void> {
    await this.#propose({ kind: "floors", gcFloor: gcThreshold, idFloor: idThreshold });
  }

  async #changes({
    after,
    range,
    epoch,
    toldFrom,
    takesPartitions,
    seeksMarkers,
  }: Extract<ShardRequest, { kind: "changes" }>): Promise<ShardResponse> {
    const { log, consensus, runtime, timeouts } = this.#options;
    const changesFrom = (from: CommitTimestamp) =>
      changesAfter(log.machine, from, range, epoch, toldFrom, takesPartitions);
    const markersAt = (upTo: CommitTimestamp): ShardResponse | undefined =>
      seeksMarkers && hasMarkersAt(log.machine, range, upTo)
        ? { kind: "changes", commits: [], upTo, hasMarkers: true }
        : undefined;
    if (after === undefined) {
      // The watch reports no commit that was acknowledged before now, and every commit that begins later.
      await consensus.readBarrier();
      await this.#awaitEpoch(epoch, this.#deadline());
      const refusal = log.machine.migration.refuse(epoch);
      if (refusal?.kind === "moved") return refusal;
      const upTo = log.machine.watermark;
      return markersAt(upTo) ?? { kind: "changes", commits: [], upTo };
    }
    await this.#awaitEpoch(epoch, this.#deadline());
    let result = changesFrom(after);
    let markers: ShardResponse | undefined;
    let soughtUpTo = -1;
    const seekMarkers = () => {
      // PT-15: a marker from before `after` may still arrive here, and is then among no changes.
      if (!seeksMarkers || soughtUpTo >= Math.min(after, log.machine.watermark)) return;
      soughtUpTo = log.machine.watermark;
      markers ??= markersAt(after);
    };
    let checked = after;
    const isTelling = () => {
      // TX-28: no further commit can be installed at or below `upTo`, so each commit is examined once.
      if (result.kind === "changes" && result.commits.length === 0) {
        checked = result.upTo;
        result = changesFrom(checked);
      }
      if (result.kind !== "changes") return true;
      seekMarkers();
      return markers !== undefined || result.commits.length > 0;
    };
    // A position that does not advance falls below the GC threshold. A watch that has just resumed gets a
    // new one at once, because it may resume again before this request ends.
    const isResumed = toldFrom === after;
    const isDone = () => isTelling() || (isResumed && checked > after);
    const { positionMs = timeouts.changeMs } = this.#options;
    for (let leftMs = timeouts.changeMs; leftMs > 0; leftMs -= positionMs) {
      await log.until(isDone, runtime, Math.min(leftMs, positionMs));
      if (isTelling() || checked > after) break;
    }
    if (markers !== undefined) return markers;
    if (hasLargeValue(result)) {
      // One commit wakes all watches. Encoding their responses in one turn would hold up the heartbeats.
      this.#largeChanges = this.#largeChanges.then(() => pause(runtime, 0));
      await this.#largeChanges;
      // Versions of the earlier result may have been purged meanwhile.
      result = changesFrom(checked);
    }
    if (result.kind === "early") throw new Error("The shard does not have its keys yet");
    if (result.kind !== "moved") return result;
    // SH-17: the next request gets `moved`, and the watch continues at the new owner from `upTo`.
    const upTo = log.previousEpoch?.idleUntil(checked, epoch) ?? checked;
    return upTo > after ? { kind: "changes", commits: [], upTo } : result;
  }

  async #awaitChange(request: Extract<ShardRequest, { kind: "awaitChange" }>): Promise<ShardResponse> {
    const { log, timeouts } = this.#options;
    const unpacked = log.keyIndexes?.forSnapshot(request.validation, log.machine.versions);
    if (unpacked !== undefined) await unpacked;
    const validation = await this.#changeWaits.until(request.validation, timeouts.changeMs);
    const isOutdated = () => isChange(validate(log.machine, validation));
    // LQ-6: a replica that is partitioned from its group must not confirm that nothing has changed.
    if (!isOutdated()) await this.#options.consensus.readBarrier();
    const { clock } = log.machine;
    if (isOutdated()) return { kind: "outdated", clock };
    // A prepared transaction may still commit below the clock.
    return validate(log.machine, validation).kind === "valid" ? { kind: "valid", clock } : { kind: "valid" };
  }

  /** Only the leader grants advisory locks, because other transactions would not wait for a follower's. */
  async #lock(request: AdvisoryLockRequest): Promise<ShardResponse> {
    const { consensus } = this.#options;
    let isGranted = false;
    if (request.written.length + request.read.length === 0) this.advisoryLocks.end(request.token);
    else isGranted = consensus.status().isLeader && (await this.advisoryLocks.take(request));
    const prefetched = isGranted ? this.#prefetch(request) : undefined;
    return { kind: "turn", isGranted, ...(prefetched && { prefetched }) };
  }

  /** TX-57: it never waits, because the holder can renew its lease only once it has the response. */
  #prefetch({ prefetch }: AdvisoryLockRequest): LockResponse["prefetched"] {
    if (prefetch === undefined) return undefined;
    const { keyIndexes, loadSampler, machine } = this.#options.log;
    if (keyIndexes?.forReads(prefetch.rows, machine.versions, machine.clock) !== undefined) return undefined;
    const request = { keys: [], ranges: [], rows: prefetch.rows };
    loadSampler.note(request);
    const result = readAt(machine, machine.clock, request, undefined, prefetch.epoch);
    return result.kind === "read" ? { at: result.at, rows: result.rows! } : undefined;
  }

  async #claim(message: Extract<ShardRequest, { kind: "claim" | "awaitClaim" }>): Promise<ShardResponse> {
    const { consensus, log } = this.#options;
    if (!consensus.status().isLeader) throw new Error("Another replica leads the shard");
    if (message.kind === "claim") await this.#certifications.claim(message.request);
    else if (!(await this.#certifications.waitForClaimRelease(message.token)))
      return { kind: "outdated", clock: log.machine.clock };
    return { kind: "valid", clock: log.machine.clock };
  }

  #admits(timestamp: CommitTimestamp): boolean {
    const { clock, log } = this.#options;
    return clock.admits(timestamp, log.machine.clock);
  }
}

/**
 * Whether the result is still the newest state and no prepared transaction touches it (TX-22). While the read
 * waited, the clock may have passed it, and another transaction may have committed above it.
 */
function isCurrent(
  machine: ShardStateMachine,
  read: Extract<ReadResult, { kind: "read" }>,
  rows: ReadRequest["rows"],
  epoch: number | undefined,
): boolean {
  const { at: snapshot, entries } = read;
  const ranges = read.ranges.map(({ covered }) => covered);
  return validate(machine, { snapshot, reads: entries, ranges, rows, epoch }).kind === "valid";
}

/** Whether a transaction that was prepared before the mark is still undecided here. */
function isAwaited(machine: ShardStateMachine, { certifiedUpTo }: LogMark): boolean {
  for (const { timestamp } of machine.allPrepared()) if (timestamp <= certifiedUpTo) return true;
  return false;
}

function maximum(a: CommitTimestamp, b: CommitTimestamp): CommitTimestamp {
  return a > b ? a : b;
}
