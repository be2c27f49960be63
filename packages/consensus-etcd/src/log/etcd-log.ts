/**
 * The replicated log of one group in etcd, as seen by one replica. docs/internals/spec/etcd-log.md numbers
 * the invariants.
 *
 * `Appender` sends proposals. `LogReplay` applies the log in order through `Applier`. `Checkpointing` keeps
 * the log short. `EtcdLeadership` and `EtcdMembership` are records stored next to the log.
 */

import type { Consensus, ConsensusStatus, GroupAdmin, LogApplication, ReplicaStart } from "@khonsu/cluster";
import type { Runtime } from "@khonsu/core";
import { type Change, type Etcd, rangeOf, readBy } from "../client/etcd.ts";
import { EtcdError } from "../errors.ts";
import type { KeyValue } from "../gen/etcdserverpb/rpc_pb.ts";
import { Appender } from "./appender.ts";
import { Applier } from "./applier.ts";
import { Checkpointing, type CheckpointLimits } from "./checkpointing.ts";
import { EtcdCheckpoints } from "./checkpoints.ts";
import { asError, Fence } from "./fence.ts";
import { type GroupRecord, type Keys, type Named, RECORDS } from "./keys.ts";
import { EtcdLeadership } from "./leadership.ts";
import { EtcdMembership, findMembers, found } from "./membership.ts";
import type { NodeLease } from "./node-lease.ts";
import { LogReplay } from "./replay.ts";
import { pauseAfter, retrying } from "./retrying.ts";
import type { SharedRequests } from "./shared-requests.ts";

/** When a group writes a checkpoint, and how long its commands are retried. */
export interface LogLimits extends CheckpointLimits {
  /** How long a command is retried, in milliseconds. Default 5,000. */
  readonly proposeMs: number;
}

export const DEFAULT_LIMITS: LogLimits = {
  checkpointCommands: 65_536,
  checkpointBytes: 64 * 1024 * 1024,
  retainEntries: 8192,
  proposeMs: 5000,
};

export interface EtcdLogOptions {
  readonly group: number;
  readonly application: LogApplication;
  readonly how: ReplicaStart;
  readonly etcd: Etcd;
  readonly keys: Keys;
  readonly requests: SharedRequests;
  readonly lease: NodeLease;
  readonly runtime: Runtime;
  readonly limits: LogLimits;
  /** Called once when the replica has stopped permanently. */
  readonly onStopped: (error: EtcdError) => void;
}

/** A replica's view of its log, for operators and metrics. */
export interface EtcdLogReport {
  readonly role: "leader" | "follower" | "learner" | "outsider" | "fenced";
  /** The index of the last command that was applied. */
  readonly applied: number;
  /** The last entry that was applied, the last one in a checkpoint, and the first one that is retained. */
  readonly entry: number;
  readonly checkpoint: number;
  readonly trimmed: number;
  /** The numbers of queued commands and of commands being appended. */
  readonly queued: number;
  readonly inFlight: number;
  readonly fetching: { readonly received: number; readonly size: number } | undefined;
  readonly stoppedBecause: string | undefined;
}

export class EtcdLog implements Consensus {
  readonly admin: GroupAdmin;
  readonly #options: EtcdLogOptions;
  readonly #fence: Fence;
  readonly #applier: Applier;
  readonly #appender: Appender;
  readonly #replay: LogReplay;
  readonly #checkpoints: EtcdCheckpoints;
  readonly #checkpointing: Checkpointing;
  readonly #leadership: EtcdLeadership;
  readonly #membership: EtcdMembership;
  #isOpen = false;
  /** The calls of `refresh` that have not ended. */
  #refreshes = 0;
  #lastFailure: unknown = undefined;
  #cancelExpiry: (() => void) | undefined = undefined;

  /**
   * Opens a replica, and applies everything that was decided before.
   *
   * @throws EtcdError `KHONSU_ETCD_LOG_MISSING`, `KHONSU_LOG_DIVERGED`, and those of `Etcd`
   * @internal
   */
  static async open(options: EtcdLogOptions): Promise<EtcdLog> {
    const { etcd, group, how, keys, limits, runtime } = options;
    const { start } = how;
    const members = await retrying(runtime, limits.proposeMs, () =>
      start.kind === "found" ? found(etcd, keys, group, start.voters) : findMembers(etcd, keys, group),
    );
    const log = new EtcdLog(options, members);
    try {
      await log.refresh(limits.proposeMs);
    } catch (error) {
      log.#fence.stop(asError(error));
    }
    log.#fence.check();
    log.#isOpen = true;
    log.#leadership.consider();
    return log;
  }

  private constructor(options: EtcdLogOptions, members: KeyValue) {
    const { application, etcd, group, how, keys, limits, requests, runtime } = options;
    this.#options = options;
    const fence = new Fence((reason) => this.#onStopped(reason));
    this.#fence = fence;
    // Entry 0 was created together with the membership record.
    const start = { number: 0, revision: members.createRevision };
    const applier = new Applier(application, start, (entry, outcomes) =>
      this.#appender.onEntry(entry, outcomes),
    );
    this.#applier = applier;
    const checkpoints = new EtcdCheckpoints({ group, etcd, keys, runtime });
    this.#checkpoints = checkpoints;
    this.#replay = new LogReplay({
      group,
      keys,
      requests,
      application,
      applier,
      checkpoints,
      fence,
      appender: () => this.#appender,
      checkpointing: () => this.#checkpointing,
    });
    const writer = drawName(runtime);
    this.#appender = new Appender({
      group,
      keys,
      requests,
      writer,
      applier,
      now: () => runtime.now(),
      learn: (entries) => this.#replay.learn(entries),
      catchUp: () => this.#replay.catchUp(),
      readMax: () => this.#replay.readMax,
      pause: (failures, error) => this.#pause(failures, error),
    });
    this.#checkpointing = new Checkpointing({
      limits,
      application,
      applier,
      checkpoints,
      writer,
      isLeader: () => this.#leadership.isLeader,
      onFailure: (error) => {
        this.#lastFailure = error;
      },
    });
    this.#membership = new EtcdMembership({ etcd, keys, group, self: how.self, record: members });
    this.#leadership = new EtcdLeadership({
      ...options,
      self: how.self,
      // Groups start with different voters, so that their leaders are spread across nodes. ET-12: a replica
      // that may have missed entries is no candidate.
      candidates: () =>
        this.#isOpen && this.#refreshes === 0 ? rotated(this.#membership.current.voters, group) : [],
    });
    this.admin = {
      membership: () => this.#membership.current,
      changeMembers: async (kind, replica) => {
        if (this.#leadership.isLeader) return this.#membership.change(kind, replica);
        throw new EtcdError("KHONSU_NOT_LEADER", "Cannot change the members: this replica is not the leader");
      },
      handOver: (to) => this.#leadership.handOver(to),
    };
  }

  propose(command: Uint8Array): Promise<unknown> {
    this.#cancelExpiry ??= this.#scheduleExpiry();
    return this.#appender.propose(command);
  }

  async readBarrier(): Promise<void> {
    this.#fence.check();
    await this.#replay.catchUp();
    this.#fence.check();
  }

  status(): ConsensusStatus {
    const { isLeader, leader } = this.#leadership;
    const isReplaying = this.#refreshes > 0 && this.#replay.isLagging;
    const canLead = this.#options.lease.id !== undefined && !isReplaying;
    return { isLeader, leader, applied: this.#applier.applied, isReplaying, canLead };
  }

  report(): EtcdLogReport {
    const { entry, fetching, first } = this.#checkpoints;
    return {
      role: this.#role,
      applied: this.#applier.applied,
      entry: this.#applier.position.number,
      checkpoint: entry,
      trimmed: first,
      queued: this.#appender.waiting,
      inFlight: this.#appender.inFlight,
      fetching,
      stoppedBecause: this.#fence.reason?.message,
    };
  }

  /** Handles a change that the watch reports. */
  onChange(named: Named, { isDeleted, kv }: Change): void {
    if (this.#fence.reason !== undefined) return;
    if (named.kind !== "entry") this.#onRecord(named.kind, isDeleted ? undefined : kv, kv.modRevision);
    else if (!this.#replay.learn([kv])) this.#replay.catchUp().catch(() => {});
  }

  /**
   * Reads everything that an interrupted watch may have missed.
   *
   * @param limitMs how long failed reads are repeated while no entry is applied. Default: without a limit
   */
  async refresh(limitMs = Number.POSITIVE_INFINITY): Promise<void> {
    this.#refreshes++;
    try {
      const position = () => this.#applier.position;
      await retrying(this.#options.runtime, limitMs, () => this.#readMissed(), position);
    } finally {
      this.#refreshes--;
    }
    this.#leadership.consider();
  }

  async #readMissed(): Promise<void> {
    if (this.#fence.reason !== undefined) return;
    const { etcd, group, keys } = this.#options;
    // Taken before the read, since the first checkpoint may be learned while the response is on its way.
    const checkpoint = this.#checkpoints.entry;
    const response = await etcd.txn({
      success: RECORDS.map((record) => rangeOf({ key: keys.record(group, record) })),
    });
    for (const [index, record] of RECORDS.entries()) {
      const [found] = readBy(response, index);
      this.#onRecord(record, found, response.header?.revision ?? 0n, checkpoint);
    }
    await this.#replay.catchUp();
  }

  /** Checks whether the group has a leader, and whether this replica should become a voter. */
  consider(): void {
    if (this.#fence.reason !== undefined) return;
    this.#leadership.consider();
    this.#membership.promoteAfter(() => this.#replay.catchUp());
  }

  /** Stops the replica, as a crash would. Its log stays in etcd. */
  async close(): Promise<void> {
    this.#isOpen = false;
    this.#fence.stop(new EtcdError("KHONSU_REPLICA_STOPPED", "The log is closed"));
    await this.#checkpointing.ended();
  }

  get #role(): EtcdLogReport["role"] {
    if (this.#fence.reason !== undefined) return "fenced";
    return this.#leadership.isLeader ? "leader" : this.#membership.role;
  }

  /** @param checkpoint the last entry of a checkpoint that existed before `revision`, or 0 */
  #onRecord(
    kind: GroupRecord,
    record: KeyValue | undefined,
    revision: bigint,
    checkpoint = this.#checkpoints.entry,
  ): void {
    this.#fence.guard(() => {
      if (kind === "leader") this.#leadership.learn(record, revision);
      else if (record !== undefined) this.#learnRecord(kind, record);
      // A new group has no checkpoint, but every group has a membership record.
      else if (kind === "members" || checkpoint > 0) {
        const message = `The ${kind} record of the group is gone from etcd, at revision ${revision}`;
        throw new EtcdError("KHONSU_LOG_DIVERGED", message);
      }
    }, undefined);
  }

  #learnRecord(kind: "members" | "checkpoint", record: KeyValue): void {
    if (kind === "checkpoint") {
      const { entry } = this.#checkpoints;
      this.#checkpoints.learn(record);
      if (this.#checkpoints.entry > entry) this.#checkpointing.onWritten();
    } else {
      this.#membership.learn(record);
      this.consider();
    }
  }

  #scheduleExpiry(): () => void {
    const { limits, runtime } = this.#options;
    return runtime.schedule(limits.proposeMs / 5, () => {
      this.#appender.expire(limits.proposeMs, this.#lastFailure);
      const isIdle = this.#appender.waiting + this.#appender.inFlight === 0;
      this.#cancelExpiry = isIdle || this.#fence.reason !== undefined ? undefined : this.#scheduleExpiry();
    });
  }

  async #pause(failures: number, error: unknown): Promise<void> {
    this.#lastFailure = error;
    await pauseAfter(this.#options.runtime, failures);
  }

  #onStopped(reason: EtcdError): void {
    this.#cancelExpiry?.();
    this.#leadership.close();
    this.#appender.stop(reason);
    if (this.#isOpen) this.#options.onStopped(reason);
  }
}

/** 16 random letters and digits. */
function drawName({ random }: Runtime): string {
  const part = (): string =>
    Math.floor(random() * 36 ** 8)
      .toString(36)
      .padStart(8, "0");
  return part() + part();
}

function rotated<T>(items: readonly T[], by: number): readonly T[] {
  const first = items.length === 0 ? 0 : by % items.length;
  return [...items.slice(first), ...items.slice(0, first)];
}
