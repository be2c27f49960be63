/**
 * The Paxos groups that a node takes part in, each with a `ReplicatedLog`. All of them write to the node's
 * single acceptor log, so that one synced write per event loop turn serves every group. A group that stopped
 * because of a fault stays in the list as fenced, with the reason, and the node is then not ready.
 */
import type { Consensus, LogApplication, ReplicaStart } from "@khonsu/cluster";
import type { Runtime } from "@khonsu/core";
import {
  type Envelope,
  nodeOf,
  type PaxosError,
  type Recovered,
  type ReplicaOptions,
  ReplicatedLog,
  replicaId,
} from "@khonsu/paxos";
import { bootstrapConfiguration } from "@khonsu/paxos/internal";
import { LevelAcceptorLog } from "@khonsu/storage-level/acceptor-log";
import { decodeEnvelope } from "@khonsu/transport-connect";
import { EnvelopeEncoder } from "@khonsu/transport-connect/internal";
import type { ConsensusContext, GroupReport, NodeConsensus } from "./node-consensus.ts";
import { SharedTimers } from "./shared-timers.ts";

/** Larger messages are sent separately, so that they do not delay others. */
const BULK_BYTES = 2 ** 17;
/** The maximum delay of a commit when the fastest follower pauses. */
const FOLLOWER_DELAY_MS = 20;
/** A disk counts as stalled while one write has taken this long. */
export const STALLED_DISK_MS = 3000;

const OUT_OF_SPACE = "its disk is full, and its replicas have stopped until there is room";

export interface PaxosGroupsOptions {
  readonly runtime: Runtime;
  /** The directory of the acceptor log. */
  readonly directory: string;
  /** The limits of every group. */
  readonly limits: Partial<ReplicaOptions>;
  readonly tickMs: number;
  /** Sends a message to the replica of the group on another node, or drops it. */
  readonly send: ConsensusContext["send"];
  /** Changes the state that a group has read from the disk, for disaster recovery. Default: no change. */
  readonly onRecovered?: (recovered: Recovered) => Recovered;
  /** Reports the milliseconds that a synced write took. */
  readonly onSync: (milliseconds: number) => void;
  /** Reports that the log of a group is damaged at an entry, when the group is opened. */
  readonly onDamaged: (group: number, entry: number) => void;
  /** For disaster recovery: reports a group whose journal was cut. Default: such a group is not opened. */
  readonly onCut?: (group: number) => void;
  /** Reports that a group has stopped permanently. */
  readonly onFenced: (group: number, error: PaxosError) => void;
}

interface HostedGroup {
  readonly log: ReplicatedLog;
  readonly application: LogApplication;
  readonly close: () => Promise<void>;
}

export class PaxosGroups implements NodeConsensus {
  readonly name = "paxos";
  readonly needsMajority = true;
  readonly #options: PaxosGroupsOptions;
  readonly #timers: SharedTimers;
  readonly #envelopes = new EnvelopeEncoder();
  readonly #groups = new Map<number, HostedGroup>();
  readonly #fenced = new Map<number, PaxosError>();
  #disk: LevelAcceptorLog | undefined = undefined;

  constructor(options: PaxosGroupsOptions) {
    this.#options = options;
    this.#timers = new SharedTimers(options.runtime);
  }

  async start(): Promise<void> {
    const { directory, onCut, onSync } = this.#options;
    const readsCutGroups = onCut !== undefined;
    this.#disk = await LevelAcceptorLog.open(directory, { onSync, readsCutGroups });
  }

  readonly open = async (
    group: number,
    application: LogApplication,
    { self, start }: ReplicaStart,
  ): Promise<Consensus> => {
    const { runtime, limits, tickMs } = this.#options;
    // What such a log reads may differ from what its disk has.
    if (this.isOutOfSpace) throw new Error(OUT_OF_SPACE);
    const storage = this.#disk!.group(nameOf(group));
    const { onCut, onRecovered } = this.#options;
    if (this.#disk!.isCut(nameOf(group))) onCut?.(group);
    if (onRecovered !== undefined) {
      const recover = storage.recover.bind(storage);
      storage.recover = (options) => recover(options).then(onRecovered);
    }
    try {
      const log = await ReplicatedLog.open({
        replica: {
          ...limits,
          self: replicaId(self.node, self.incarnation),
          start:
            start.kind === "found"
              ? { kind: "found", configuration: bootstrapConfiguration(start.voters) }
              : start,
          seed: Math.floor(runtime.random() * 2 ** 31),
        },
        storage,
        transport: { send: (envelope) => this.#send(group, envelope) },
        clock: { now: () => runtime.now(), after: (ms, callback) => this.#timers.after(ms, callback) },
        stateMachine: application,
        tickMilliseconds: tickMs,
        followerDelayMilliseconds: Math.min(FOLLOWER_DELAY_MS, tickMs / 2),
        random: () => runtime.random(),
        onFenced: (error) => this.#onFenced(group, error),
      });
      const close = (): Promise<void> => log.close().finally(() => storage.close());
      this.#groups.set(group, { log, application, close });
      const { damagedAt } = log.describe();
      if (damagedAt !== undefined) this.#options.onDamaged(group, damagedAt);
      return log;
    } catch (error) {
      await storage.close();
      throw error;
    }
  };

  /** Passes on an envelope from another node. It is dropped if the group is not here. */
  receive(group: number, message: Uint8Array): void {
    this.#groups.get(group)?.log.receive(decodeEnvelope(message));
  }

  report(group: number): Required<GroupReport> | undefined {
    const log = this.#groups.get(group)?.log;
    if (log === undefined) return undefined;
    const status = log.describe();
    const { applied, checkpoint, decided, fencedBecause, fetching, inFlight, role, trimmed } = status;
    return {
      role,
      applied,
      decided,
      trimmed,
      checkpoint,
      lag: status.groupDecided - applied,
      recovering: status.recovering,
      followers: status.lags.map(({ replica, entries }) => ({ node: nodeOf(replica), lag: entries })),
      queued: status.proposalsQueued + status.proposalsForwarded,
      inFlight,
      fetching: fetching === undefined ? null : { received: fetching.received, size: fetching.size },
      fencedBecause: fencedBecause ?? null,
      damagedAt: status.damagedAt ?? null,
      logStalled: this.problem !== undefined,
      leader: log.status().leader,
    };
  }

  get isOutOfSpace(): boolean {
    return this.#disk?.isOutOfSpace ?? false;
  }

  async reopen(): Promise<void> {
    // A log that has failed may also fail to close.
    await Promise.allSettled([...this.#groups.keys()].map((group) => this.closeGroup(group)));
    await this.#disk?.close().catch(() => {});
    await this.start();
    this.#fenced.clear();
  }

  get problem(): string | undefined {
    if (this.isOutOfSpace) return OUT_OF_SPACE;
    const writingMs = this.#disk?.writingMs ?? 0;
    if (writingMs < STALLED_DISK_MS) return undefined;
    // A replica counts ticks, and so does not take a pause of the process for a stall.
    if (![...this.#groups.values()].some(({ log }) => log.describe().diskStalled)) return undefined;
    return `a write to its disk has not ended after ${Math.floor(writingMs / 1000)} s`;
  }

  get fenced(): ReadonlyMap<number, PaxosError> {
    return this.#fenced;
  }

  async drop(group: number): Promise<void> {
    await this.closeGroup(group);
    this.#fenced.delete(group);
    await this.#disk!.remove(nameOf(group));
  }

  async checkpointBeforeClose(): Promise<void> {
    // One after another, so that most are complete if the time runs out. A failure stops only its group.
    for (const { log } of [...this.#groups.values()]) await log.checkpointBeforeClose().catch(() => {});
  }

  async close(): Promise<void> {
    await Promise.all([...this.#groups.keys()].map((group) => this.closeGroup(group)));
    await this.#disk?.close();
  }

  #send(group: number, envelope: Envelope): void {
    const message = this.#envelopes.encode(envelope);
    // Followers would elect another leader if its heartbeats waited behind a large command.
    const isBulk = envelope.message.kind === "chunk" || message.length > BULK_BYTES;
    const options = isBulk ? { bulk: true, key: retryKeyOf(envelope.message) } : undefined;
    this.#options.send(nodeOf(envelope.to), group, message, options);
  }

  /** Closes the replica of a group. Its log is kept. */
  async closeGroup(group: number): Promise<void> {
    const hosted = this.#groups.get(group);
    this.#groups.delete(group);
    await hosted?.close();
  }

  #onFenced(group: number, error: PaxosError): void {
    // A retired replica was removed from its group as the directory requires. It is deleted soon and is not a
    // fault.
    if (error.code !== "KHONSU_REPLICA_RETIRED") this.#fenced.set(group, error);
    this.#options.onFenced(group, error);
  }
}

/** Equal for a message and its retries, which may differ in their last entries and their decided index. */
function retryKeyOf(message: Envelope["message"]): string | undefined {
  switch (message.kind) {
    case "accept":
      return `accept ${message.ballot.round} ${message.first}`;
    case "promise":
      return `promise ${message.ballot.round} ${message.from}`;
    case "learn":
      return `learn ${message.first}`;
    case "chunk":
      return `chunk ${message.checkpoint.slot} ${message.offset}`;
    case "forward":
      return `forward ${message.proposals[0]!.client} ${message.proposals[0]!.sequence}`;
    default:
      return undefined;
  }
}

/** The name of a group's log on disk. */
function nameOf(group: number): string {
  return `group ${group}`;
}
