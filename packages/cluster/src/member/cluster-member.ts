/**
 * A node of a cluster whose members may change. It combines the node's record, the directory, its replicas
 * and the mover, which runs while this node leads the directory. Clock, network and disk are injected through
 * interfaces, so that a test can control them.
 */

import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from "../directory/codec.ts";
import type { Admission } from "../directory/command.ts";
import { type CallNode, Directory, type MemberContext } from "../directory/directory.ts";
import { DirectoryPlacement } from "../directory/directory-placement.ts";
import { handOver } from "../directory/membership/hand-over.ts";
import { fetchInitialState } from "../directory/membership/initial-state.ts";
import { LeaderSurvey } from "../directory/membership/leader-survey.ts";
import { NodeRecordKeeper } from "../directory/membership/node-record.ts";
import { registerNode } from "../directory/membership/registration.ts";
import { Mover } from "../directory/rebalance/mover.ts";
import { ReplicaKeeper } from "../directory/replica-keeper.ts";
import type { DirectoryRequest, DirectoryResponse } from "../directory/request.ts";
import { type ServeContext, serveRequest } from "../directory/serve.ts";
import { DIRECTORY_GROUP, type DirectoryState } from "../directory/state.ts";
import { ClusterError } from "../errors.ts";
import { Growth, type GrowthReport } from "../migration/growth/growth.ts";
import { ShardRemoval } from "../migration/growth/shard-removal.ts";
import type { StalledMigration } from "../migration/migration-progress.ts";
import { MigrationRunner } from "../migration/migration-runner.ts";
import { planMigration, type ShardChange } from "../migration/plan-migration.ts";
import { ClusterNode } from "../node/cluster-node.ts";
import type { Consensus } from "../ports/consensus.ts";
import { DEFAULT_RETENTION } from "../replica/threshold-keeper.ts";
import { within } from "../time/pause.ts";
import type { ClusterMemberOptions } from "./cluster-member-options.ts";
import { Readiness } from "./readiness.ts";
import { RoomMonitor } from "./room-monitor.ts";

export class ClusterMember {
  readonly node: ClusterNode;
  /** @internal */
  readonly directory: Directory;
  /** @internal */
  readonly record: NodeRecordKeeper;
  /** Which nodes lead the shards that are not on this node. @internal */
  readonly leaders: LeaderSurvey;
  readonly #options: ClusterMemberOptions;
  readonly #context: MemberContext & Pick<ServeContext, "consensusOf" | "record">;
  readonly #keeper: ReplicaKeeper;
  readonly #growth: Growth;
  readonly #readiness: Readiness;
  readonly #room: RoomMonitor | undefined;
  #self: Admission;
  #mover: Mover | undefined = undefined;
  #migrationRunner: MigrationRunner | undefined = undefined;
  #removal: ShardRemoval | undefined = undefined;
  #isStopping = false;
  #isClosed = false;

  /**
   * Reads the identity of this node from its record. The node becomes active with `join`, but may serve other
   * nodes' requests before that.
   *
   * @throws ClusterError `KHONSU_IDENTITY_CORRUPT`, `KHONSU_IDENTITY_MISMATCH`
   */
  static async open(options: ClusterMemberOptions): Promise<ClusterMember> {
    const record = await NodeRecordKeeper.open(options.store, options.self.node, () => drawText(options));
    return new ClusterMember(options, record);
  }

  private constructor(options: ClusterMemberOptions, record: NodeRecordKeeper) {
    const { self, runtime, openConsensus, dropConsensus, pollMs, onProblem = () => {} } = options;
    this.#options = options;
    this.record = record;
    this.#self = { ...self, zone: self.zone, weight: self.weight ?? 1, nonce: record.current.nonce };
    this.directory = new Directory({ self: self.node, runtime, call: this.#call, pollMs });
    this.node = ClusterNode.start({
      ...options,
      self: self.node,
      placement: new DirectoryPlacement(this.directory),
    });
    const { directory, node } = this;
    const isClosed = () => this.#isClosed;
    const consensusOf = (group: number) => this.consensusOf(group);
    const context = { self: self.node, directory, runtime, record, call: this.#call, isClosed, consensusOf };
    this.#context = context;
    this.leaders = new LeaderSurvey(context);
    const { logRecovery, measureShortage } = options;
    this.#keeper = new ReplicaKeeper({
      ...context,
      openConsensus,
      dropConsensus,
      logRecovery,
      node,
      onProblem,
    });
    this.#readiness = new Readiness({
      ...context,
      isServing: (group) => node.replicaOf(group)?.isServing ?? true,
    });
    const logs = () => record.current.replicas.flatMap(({ group }) => consensusOf(group) ?? []);
    this.#room = measureShortage && new RoomMonitor({ ...context, fullNodes: node.fullNodes, logs });
    this.#growth = new Growth({
      ...context,
      node,
      bytesMax: options.shardBytesMax,
      cooldownMs: options.cooldownMs,
      cpuTimeMs: options.cpuTimeMs,
      changeShards: (change) => this.changeShards(change),
      onProblem: this.#onMigrationProblem,
    });
  }

  /**
   * Makes this node a member, or resumes its membership, and opens the replicas in its record.
   *
   * @param address host and port at which the other nodes reach this one, for a caller that knows them only
   *   once it listens. Default: as in the options
   * @throws ClusterError as `registerNode`; `KHONSU_MEMBER_RETIRED` if the node has left the cluster
   */
  async join(address = this.#self.address): Promise<void> {
    this.#self = { ...this.#self, address };
    const { movesMax, onCluster, retention, roundMs, seeds } = this.#options;
    this.directory.listen((state) => this.#onState(state));
    const isNew = this.record.current.cluster === undefined;
    // A restarting bootstrap member does not use the bootstrap state, because it may have left the cluster
    // since.
    const registered = isNew ? await this.#register() : undefined;
    const { clusterId, incarnation } = this.record.current.cluster!;
    onCluster?.(clusterId, incarnation);
    if (registered !== undefined) this.directory.learn(registered);
    await this.#keeper.start();
    const nodes = [...seeds, ...Object.keys(this.record.current.addresses).map(Number)];
    await fetchInitialState({ ...this.#context, nodes, clusterId });
    if (this.isRetired) {
      const reason = "it has left the cluster: empty its disk to use its number again";
      throw new ClusterError("KHONSU_MEMBER_RETIRED", `Cannot start node ${this.#self.node}: ${reason}`);
    }
    if (this.#isClosed) return;
    this.#mover = new Mover({ ...this.#context, movesMax, roundMs });
    const shared = { ...this.#context, node: this.node, onProblem: this.#onMigrationProblem };
    this.#migrationRunner = new MigrationRunner({
      ...shared,
      roundMs: roundMs ?? 100,
      pieceBytes: this.#options.pieceBytes,
      onStalled: this.#options.onMigrationStalled,
    });
    this.#removal = new ShardRemoval({
      ...shared,
      outcomeMs: retention?.outcomeMs ?? DEFAULT_RETENTION.outcomeMs,
      change: (command) => this.directory.change(command),
    });
    if (!isNew) void this.#announceAddress();
  }

  /**
   * Starts or cancels a shard split or merge, or configures when they happen automatically. A key migration
   * takes time; the directory's state shows its progress.
   *
   * @throws ClusterError `KHONSU_SHIFT_REFUSED`; `KHONSU_UNAVAILABLE` if the directory cannot be reached
   * @internal
   */
  async changeShards(change: ShardChange): Promise<void> {
    const { state } = this.directory;
    if (state === undefined) throw new ClusterError("KHONSU_NOT_FOUNDED", "The cluster is not known yet");
    const command = planMigration(state, change);
    if (command !== undefined) await this.directory.change(command);
  }

  /**
   * The size and load of the replicas on this node, and the splits or merges that are due for the shards that
   * it leads.
   * @internal
   */
  get growth(): GrowthReport {
    return this.#growth.report();
  }

  /**
   * The key migration from a shard that this node leads, if it has made no progress for 20 seconds.
   * @internal
   */
  get stalledMigration(): StalledMigration | undefined {
    return this.#migrationRunner?.stalled;
  }

  /**
   * The groups in which this node has yet to get its data and vote before it is ready. Once there are none,
   * it stays so.
   */
  get awaitedGroups(): readonly number[] {
    return this.#readiness.awaitedGroups();
  }

  /** Whether this node has left the cluster. It no longer has replicas and may be stopped permanently. */
  get isRetired(): boolean {
    const member = this.directory.state?.members.get(this.#self.node);
    return member?.state === "gone" && member.nonce === this.#self.nonce;
  }

  /**
   * Serves a request that another node has sent with `askNode`.
   *
   * @throws ClusterError `KHONSU_DIRECTORY_MALFORMED`
   */
  async serveMember(from: number, request: Uint8Array): Promise<Uint8Array> {
    return encodeResponse(await this.#serve(from, decodeRequest(request)));
  }

  /** The log of a group that has a replica on this node. */
  consensusOf(group: number): Consensus | undefined {
    return group === DIRECTORY_GROUP ? this.directory.consensus : this.node.replicaOf(group)?.consensus;
  }

  /**
   * Transfers the leadership of every group to another replica before a planned stop, and stops accepting
   * leadership.
   */
  handOver(): Promise<void> {
    this.#isStopping = true;
    const groups = () => this.record.current.replicas.map(({ group }) => group);
    return handOver({ ...this.#context, groups });
  }

  /** Stops the node, as a crash would. The caller closes the logs that it opened. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.directory.close();
    this.leaders.close();
    this.#mover?.close();
    this.#migrationRunner?.close();
    this.#growth.close();
    this.#room?.close();
    this.#removal?.close();
    this.node.close();
    await this.#keeper.close();
  }

  readonly #onMigrationProblem = (shard: number, error: unknown): void => {
    // Another node or an operator has changed the shards first. The next round uses the new state.
    if (error instanceof ClusterError && error.code === "KHONSU_SHIFT_REFUSED") return;
    this.#options.onMigrationProblem?.(shard, error);
  };

  readonly #call: CallNode = (node, request) => {
    if (node === this.#self.node) return this.#serve(node, request);
    const { runtime, askNode, callTimeoutMs = 2000 } = this.#options;
    const late = () => {
      throw new Error(`node ${node} did not answer in time`);
    };
    return within(runtime, callTimeoutMs, askNode(node, encodeRequest(request)).then(decodeResponse), late);
  };

  async #serve(from: number, request: DirectoryRequest): Promise<DirectoryResponse> {
    if (this.#isClosed) throw new Error("The node is closed");
    const usage = () => this.growth.usage;
    const { fullNodes } = this.node;
    const isStopping = this.#isStopping || fullNodes.shortageOf(this.#self.node) !== undefined;
    const onRoomReport = (node: number, shortage: string | undefined) => fullNodes.note(node, shortage);
    const context = { ...this.#context, self: this.#self, usage, isStopping, onRoomReport };
    return serveRequest(context, request, from);
  }

  #register(): Promise<DirectoryState> {
    const { bootstrap, seeds, layout = {} } = this.#options;
    const drawId = () => drawText(this.#options);
    return registerNode({ ...this.#context, self: this.#self, founders: bootstrap, seeds, layout, drawId });
  }

  #onState(state: DirectoryState): void {
    const members = [...state.members.values()].filter(({ state: is }) => is !== "gone");
    const addresses = Object.fromEntries(members.map(({ node, address }) => [`${node}`, address]));
    this.#options.onAddresses?.(new Map(members.map(({ node, address }) => [node, address])));
    const known = this.record.current.addresses;
    const isSame =
      Object.keys(known).length === members.length &&
      members.every(({ node, address }) => known[node] === address);
    if (isSame) return;
    this.record
      .change((current) => ({ ...current, addresses }))
      .catch((error) => this.#options.onProblem?.(DIRECTORY_GROUP, error));
  }

  /** Records the current address and configuration of this node in the directory. */
  async #announceAddress(): Promise<void> {
    while (!this.#isClosed && !this.isRetired) {
      try {
        return await this.directory.change({ kind: "admit", admission: this.#self });
      } catch (error) {
        if (error instanceof ClusterError && !error.retryable)
          return this.#options.onProblem?.(DIRECTORY_GROUP, error);
      }
    }
  }
}

/** 104 random bits. */
function drawText({ runtime }: ClusterMemberOptions): string {
  return Array.from({ length: 2 }, () =>
    Math.floor(runtime.random() * 2 ** 52)
      .toString(16)
      .padStart(13, "0"),
  ).join("");
}
