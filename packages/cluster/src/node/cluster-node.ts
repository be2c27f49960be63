/**
 * A node of a cluster. It has replicas of shards, a router to the other nodes, and the coordinators of its
 * clients. For each shard that it leads, it finishes transactions that were left in doubt.
 */

import type { Runtime } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { CoordinatorDriver } from "../coordination/coordinator-driver.ts";
import { ClusterError } from "../errors.ts";
import type { KeyLayout } from "../placement/key-layout.ts";
import type { Placement } from "../placement/placement.ts";
import type { OpenConsensus, ReplicaStart } from "../ports/consensus.ts";
import type { MemoryEstimate, ShardRequest, ShardResponse } from "../ports/messages.ts";
import type { Transport } from "../ports/transport.ts";
import { ClockHistory } from "../replica/clock-history.ts";
import { FullNodes, type MeasureShortage } from "../replica/full-nodes.ts";
import { AdvisoryLockTable } from "../replica/locks/advisory-lock-table.ts";
import { MemoryBudget } from "../replica/memory-budget.ts";
import { ShardLog } from "../replica/shard-log.ts";
import { DEFAULT_TIMEOUTS, type SessionTimeouts, ShardReplica } from "../replica/shard-replica.ts";
import {
  advanceThresholds,
  DEFAULT_RETENTION,
  keepClock,
  purgeSome,
  type Retention,
  ThresholdKeeper,
} from "../replica/threshold-keeper.ts";
import type { UploadLimits } from "../replica/uploads/upload-service.ts";
import { ClusterSession } from "../session/cluster-session.ts";
import { LATEST_VERSION, SERVING_VERSION } from "../shard/feature-versions.ts";
import { changesDefinition } from "../shard/transaction.ts";
import { HybridClock, NODE_MAX_AHEAD_MS } from "../time/hybrid-clock.ts";
import { jittered, untilBeat, within } from "../time/pause.ts";
import { responseOfRemovedShard } from "./removed-shard.ts";
import { Router } from "./router.ts";
import { ShardRecovery } from "./shard-recovery.ts";

export interface ClusterNodeOptions {
  readonly self: number;
  readonly placement: Placement;
  readonly transport: Transport;
  readonly openConsensus: OpenConsensus;
  readonly runtime: Runtime;
  /** Milliseconds since 1970 by this node's clock. */
  readonly wallClock: () => number;
  readonly timeouts?: Partial<SessionTimeouts>;
  readonly retention?: Partial<Retention>;
  /** The default of `timeoutMs` is `retention.snapshotMs`. */
  readonly uploads?: Partial<UploadLimits>;
  /** Whether the node can apply a large entry. If not, the transaction is refused. Default: it always can. */
  readonly hasMemoryFor?: (estimate: MemoryEstimate) => boolean;
  /**
   * A shard refuses new data unless a majority of its replicas has room. Default: this node always has.
   *
   * @internal
   */
  readonly measureShortage?: MeasureShortage | undefined;
  /**
   * The highest feature version that the node knows. Default: the highest of this code. Upgrade tests set a
   * lower one.
   */
  readonly featureVersion?: number;
  /** Receives the error if a replica does not serve because another node is too old. The node retries. */
  readonly onProblem?: ((shard: number, error: unknown) => void) | undefined;
  /** The length of a tick, in milliseconds. Recovery checks for work every ten ticks. Default 10. */
  readonly tickMs?: number;
}

/** How long a node may take to confirm a feature version, in milliseconds. */
const CONSENT_MS = 500;

interface Hosted {
  readonly replica: ShardReplica;
  readonly history: ClockHistory;
  thresholds: ThresholdKeeper;
  recovery: ShardRecovery | undefined;
  hasReportedOldNode: boolean;
}

/**
 * The number of ticks between two searches for unfinished transactions, and for versions to purge. Each
 * search scans all transactions in progress, which an idle node should not do hundreds of times per second.
 * If there are none, the next search is delayed further.
 */
const LOOK_TICKS = 10;
const IDLE_LOOK_TICKS = 25;

/** Limits the requests of an idle watch if old versions are retained very briefly, in milliseconds. */
const POSITION_MIN_MS = 250;

export class ClusterNode {
  /** @internal */
  readonly router: Router;
  /** @internal */
  readonly coordinators: CoordinatorDriver;
  /** @internal */
  readonly clock: HybridClock;
  /** @internal */
  readonly advisoryLocks = new AdvisoryLockTable();
  /** @internal */
  readonly fullNodes: FullNodes;
  readonly #options: ClusterNodeOptions;
  readonly #featureVersion: number;
  readonly #retention: Retention;
  readonly #memory: MemoryBudget | undefined;
  readonly #hosted = new Map<number, Hosted>();
  /** The nodes whose last response named a feature version below `SERVING_VERSION`. */
  readonly #oldNodes = new Set<number>();
  #cancelRecovery: () => void = () => {};
  #cancelPurge: () => void = () => {};
  #cancelThresholds: () => void = () => {};
  #isClosed = false;

  private constructor(options: ClusterNodeOptions) {
    const { placement, transport, runtime, self, wallClock, tickMs } = options;
    this.#options = options;
    this.#featureVersion = options.featureVersion ?? LATEST_VERSION;
    this.#memory = options.hasMemoryFor && new MemoryBudget(options.hasMemoryFor);
    this.fullNodes = new FullNodes(self, runtime, options.measureShortage);
    this.#retention = { ...DEFAULT_RETENTION, ...options.retention };
    this.clock = new HybridClock(wallClock, NODE_MAX_AHEAD_MS, () => runtime.now());
    const local: Transport = {
      ask: (node, shard, request, onProgress) => {
        if (node === self) return this.serve(shard, request);
        if (request.kind === "featureVersion") return this.#forwardVersionRequest(node, shard, request);
        return transport.ask(node, shard, request, onProgress);
      },
    };
    const leaderOf = (shard: number) => this.#hosted.get(shard)?.replica.consensus.status().leader;
    this.router = new Router({
      placement,
      transport: local,
      runtime,
      self,
      leaderOf,
      clockOf: (shard) => this.#hosted.get(shard)?.replica.log.machine.clock,
      readLocally: (shard, at, read, epoch) => {
        const replica = at === undefined ? this.#ledHere(shard) : this.#hosted.get(shard)?.replica;
        return this.#isClosed ? undefined : replica?.readLocally(at, read, epoch);
      },
      locksOf: (shard) => this.#hosted.get(shard)?.replica.locks,
      predictLocally: (id) =>
        this.#isClosed ? undefined : this.#hosted.get(id.home)?.replica.predictLocally(id),
      onClockSkew: () => this.clock.doubt(),
    });
    this.coordinators = new CoordinatorDriver({
      router: this.router,
      runtime,
      transport: local,
      leaderOf,
      ledHere: (shard) => this.#ledHere(shard),
      isPreparing: (shard, request) => {
        const { builds, isPreparing = false } = this.#hosted.get(shard)?.replica.log ?? {};
        return (
          isPreparing || (builds?.isBuilding === true && request?.writes.some(changesDefinition) === true)
        );
      },
      ...(tickMs === undefined ? {} : { tickMs }),
    });
  }

  /**
   * Starts a node of a cluster with a fixed placement, and opens its replicas as bootstrap members of their
   * groups.
   */
  static async open(options: ClusterNodeOptions): Promise<ClusterNode> {
    const node = ClusterNode.start(options);
    const { placement, self } = options;
    for (let shard = 0; shard < placement.shardCount; shard++) {
      const nodes = [...placement.replicasOf(shard)].sort((a, b) => a - b);
      if (!nodes.includes(self)) continue;
      const voters = nodes.map((each) => ({ node: each, incarnation: 1 }));
      await node.openReplica(shard, {
        self: { node: self, incarnation: 1 },
        start: { kind: "found", voters },
      });
    }
    return node;
  }

  /** Starts a node without replicas. The directory determines which to open and close. */
  static start(options: ClusterNodeOptions): ClusterNode {
    const node = new ClusterNode(options);
    node.#scheduleRecovery();
    node.#schedulePurge();
    node.#scheduleThresholds();
    return node;
  }

  /** Serves a request from another node, or from a client through that node, to a shard on this node. */
  serve(shard: number, request: ShardRequest): Promise<ShardResponse> {
    const { placement } = this.#options;
    if (request.kind === "featureVersion" && request.isOfNode)
      return Promise.resolve({ kind: "featureVersion", version: this.#featureVersion });
    const hosted = this.#isClosed ? undefined : this.#hosted.get(shard);
    if (hosted !== undefined) return hosted.replica.serve(request);
    const removed = placement.removed?.(shard);
    if (removed !== undefined)
      return Promise.resolve(responseOfRemovedShard(removed, placement.keys!, request));
    const message = `node ${this.#options.self} does not serve shard ${shard}`;
    return Promise.resolve({ kind: "unavailable", message });
  }

  /** A session for a client. Each of its transactions sees everything that the earlier ones saw. */
  session(): ClusterSession {
    const { runtime } = this.#options;
    return new ClusterSession({
      shards: this.router,
      coordinator: this.coordinators,
      clock: this.clock,
      runtime,
      advisoryLocks: this.advisoryLocks,
    });
  }

  /** @internal */
  replicaOf(shard: number): ShardReplica | undefined {
    return this.#hosted.get(shard)?.replica;
  }

  /** The replicas of shards on this node. @internal */
  get replicas(): readonly ShardReplica[] {
    return Array.from(this.#hosted.values(), ({ replica }) => replica);
  }

  /** Stops serving and recovering. The caller closes the logs that it opened. */
  close(): void {
    this.#isClosed = true;
    this.#cancelRecovery();
    this.#cancelPurge();
    this.#cancelThresholds();
  }

  /**
   * Opens a replica of a shard and serves it. A node has at most one of each shard. Rejects if the log cannot
   * be opened.
   */
  async openReplica(shard: number, how: ReplicaStart): Promise<void> {
    const { openConsensus, runtime, timeouts } = this.#options;
    if (this.#hosted.has(shard)) throw new Error(`Invariant: shard ${shard} has one replica on a node`);
    const log = new ShardLog(
      shard,
      (timestamp) => this.clock.merge(timestamp),
      (layout) => this.#onLayout(shard, layout),
      runtime,
      () => this.#hosted.get(shard)?.replica.consensus.status().isLeader === true,
    );
    const consensus = await openConsensus(shard, log, how);
    const replica = new ShardReplica({
      log,
      consensus,
      runtime,
      clock: this.clock,
      callHome: (id, request) => this.router.callHome(id, request),
      commonVersion: () => this.#commonVersion(shard),
      refuseOldNodes: () => this.#lowestVersion(shard),
      timeouts: { ...DEFAULT_TIMEOUTS, ...timeouts },
      positionMs: Math.max(POSITION_MIN_MS, this.#retention.snapshotMs / 4),
      uploads: { timeoutMs: this.#retention.snapshotMs, ...this.#options.uploads },
      memory: this.#memory,
      fullNodes: this.fullNodes,
    });
    const { snapshotMs, snapshotMaxMs, outcomeMs } = this.#retention;
    const history = new ClockHistory(Math.max(snapshotMs, snapshotMaxMs, outcomeMs));
    const hosted: Hosted = {
      replica,
      history,
      thresholds: new ThresholdKeeper(this.#retention),
      recovery: undefined,
      hasReportedOldNode: false,
    };
    this.#hosted.set(shard, hosted);
    this.#startServing(hosted);
  }

  /**
   * Has a replica propose the switch to `SERVING_VERSION`, below which it serves nothing (TX-38). If the
   * switch fails, the node's next search for unfinished transactions calls this again.
   */
  #startServing(hosted: Hosted): void {
    const { replica } = hosted;
    if (replica.isServing) return;
    replica.startServing().catch((error: unknown) => {
      if (codeOf(error) !== "KHONSU_PROTOCOL_VERSION" || hosted.hasReportedOldNode) return;
      hosted.hasReportedOldNode = true;
      this.#options.onProblem?.(replica.log.shard, error);
    });
  }

  /**
   * The highest feature version that all members confirm (TX-38). This node first learns who they are, since
   * a member of the previous release that it overlooked would stop at the switch.
   */
  async #commonVersion(shard: number): Promise<number> {
    await this.#options.placement.catchUp?.();
    return this.#lowestVersion(shard);
  }

  /**
   * The lowest feature version of the members that this node knows. One that does not respond counts with
   * `SERVING_VERSION`, since it can only return with a release that knows it. That does not hold for one
   * that has confirmed a lower version and is merely late, since it is still running.
   *
   * @throws ClusterError `KHONSU_PROTOCOL_VERSION` if a member confirms a lower version
   */
  async #lowestVersion(shard: number): Promise<number> {
    const { placement, runtime, self, transport } = this.#options;
    if (placement.replicasOf(shard).length === 0) throw new Error("This node does not know the others yet");
    const nodes = new Set(placement.members?.());
    for (let each = 0; each < placement.shardCount; each++)
      for (const node of placement.replicasOf(each)) nodes.add(node);
    nodes.delete(self);
    const versions = Array.from(nodes, async (node) => {
      const asking = transport.ask(node, shard, { kind: "featureVersion", isOfNode: true });
      const down = (): undefined => void this.#oldNodes.delete(node);
      const response = await within(runtime, CONSENT_MS, asking.catch(down), () => undefined);
      const version = response?.kind === "featureVersion" ? response.version : SERVING_VERSION;
      if (version < SERVING_VERSION) this.#oldNodes.add(node);
      else if (response !== undefined) this.#oldNodes.delete(node);
      if (this.#oldNodes.has(node)) throw tooOld(node);
      return version;
    });
    return Math.min(this.#featureVersion, ...(await Promise.all(versions)));
  }

  /**
   * A shard whose replicas all run 0.5.0 stays below `SERVING_VERSION` while any node is down, as one is
   * during an upgrade. The sessions of this node need that version, so the shard is told to switch.
   */
  async #forwardVersionRequest(node: number, shard: number, request: ShardRequest): Promise<ShardResponse> {
    const { transport } = this.#options;
    const response = await transport.ask(node, shard, request);
    if (response.kind !== "featureVersion" || response.version >= SERVING_VERSION) return response;
    await this.#lowestVersion(shard);
    return transport.ask(node, shard, { kind: "featureVersion", isOfNode: false, atLeast: SERVING_VERSION });
  }

  /** Keys of a shard have moved. */
  #onLayout(shard: number, layout: KeyLayout): void {
    this.#options.placement.learn?.(layout);
    // SH-13: clients may hold snapshot leases that only the source shard knows, as after an election.
    const hosted = this.#hosted.get(shard);
    if (hosted !== undefined) hosted.thresholds = new ThresholdKeeper(this.#retention);
  }

  /** Stops serving a shard. The caller closes the log. */
  closeReplica(shard: number): void {
    this.#hosted.delete(shard);
  }

  #ledHere(shard: number): ShardReplica | undefined {
    const replica = this.#isClosed ? undefined : this.#hosted.get(shard)?.replica;
    return replica?.consensus.status().isLeader === true ? replica : undefined;
  }

  #scheduleRecovery(): void {
    const { runtime, tickMs = 10 } = this.#options;
    const isIdle = [...this.#hosted.values()].every(
      ({ recovery, replica }) => replica.isServing && (recovery?.isIdle ?? true),
    );
    const ticks = isIdle ? IDLE_LOOK_TICKS : LOOK_TICKS;
    this.#cancelRecovery = runtime.schedule(untilBeat(runtime, ticks * tickMs), () => {
      for (const hosted of this.#hosted.values()) {
        this.#startServing(hosted);
        this.#recover(hosted);
      }
      this.#scheduleRecovery();
    });
  }

  #schedulePurge(): void {
    const { runtime, tickMs = 10 } = this.#options;
    const isIdle = this.replicas.every(({ log }) => log.machine.versions.isPurged);
    const pauseMs = untilBeat(runtime, isIdle ? IDLE_LOOK_TICKS * tickMs : tickMs);
    this.#cancelPurge = runtime.schedule(pauseMs, () => {
      for (const { replica } of this.#hosted.values()) purgeSome(replica);
      this.#schedulePurge();
    });
  }

  #scheduleThresholds(): void {
    const { runtime } = this.#options;
    const retention = this.#retention;
    this.#cancelThresholds = runtime.schedule(jittered(runtime, retention.everyMs), () => {
      const now = runtime.now();
      const clocks = this.replicas.map(({ log }) => log.machine.clock);
      const latest = Math.max(0, ...clocks) as CommitTimestamp;
      for (const { history, replica, thresholds } of this.#hosted.values()) {
        history.note(replica.log.machine.clock, now);
        const ledMs = thresholds.ledMs(now);
        advanceThresholds(replica, history, retention, ledMs, now);
        keepClock(replica, latest, ledMs);
        replica.uploads.dropAbandoned();
        replica.log.builds?.dropAbandoned();
      }
      this.#scheduleThresholds();
    });
  }

  /** Finishes transactions that have been unfinished for a while, in a shard that this node leads. */
  #recover(hosted: Hosted): void {
    const { replica } = hosted;
    const { isLeader } = replica.consensus.status();
    hosted.thresholds.note(isLeader, this.#options.runtime.now());
    if (!isLeader) {
      hosted.recovery = undefined;
      return;
    }
    const { machine } = replica.log;
    if (hosted.recovery?.machine !== machine) {
      const seed = Math.floor(this.#options.runtime.random() * 2 ** 32);
      hosted.recovery = new ShardRecovery(machine, seed, LOOK_TICKS);
    }
    for (const { id, participants } of hosted.recovery.due(
      (shard) => this.replicaOf(shard)?.log,
      this.#options.runtime.now(),
    ))
      void this.coordinators.recover(id, participants);
  }
}

function tooOld(node: number): ClusterError {
  const remedy = "Upgrade all nodes to 0.5.0 first, or stop all of them before you start this release";
  return new ClusterError("KHONSU_PROTOCOL_VERSION", `Node ${node} runs a release before 0.5.0. ${remedy}`);
}
