// The nodes of a cluster in one thread, under virtual time. Disks, clocks and network have the same faults as
// in the Paxos simulation. Nodes can crash, pause, join, leave and lose their disks.

import {
  type ClusterLayout,
  ClusterMember,
  type ClusterMemberOptions,
  type ClusterNode,
  type ClusterNodeOptions,
  ClusterSession,
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
  type LogApplication,
  type MemoryEstimate,
  type Placement,
  type ReplicaStart,
  type Retention,
} from "@khonsu/cluster";
import { DIRECTORY_GROUP, type Directory, IndexBuilds, type ShardLog } from "@khonsu/cluster/internal";
import { type Envelope, nodeOf, ReplicatedLog, replicaId } from "@khonsu/paxos";
import { bootstrapConfiguration } from "@khonsu/paxos/internal";
import type { DiskBatch } from "../disk.ts";
import { ensure, SimulationFailure } from "../failure.ts";
import { Network, type NetworkQuality, type NodeName } from "../network.ts";
import { linksOf } from "../partition.ts";
import { describeEffect } from "../paxos/describe.ts";
import type { StoredFrame } from "../paxos/stored-frame.ts";
import { Prng } from "../prng.ts";
import { Trace } from "../trace.ts";
import { GroupChecks } from "./group-checks.ts";
import { MigrationChecks } from "./migration-checks.ts";
import { NodeDisk } from "./node-disk.ts";
import { NodeMachine, type NodeProcess } from "./node-machine.ts";
import { type RequestPacket, SimulatedRequests } from "./simulated-requests.ts";
import { withinLimit } from "./values/message-limit.ts";
import { VirtualRuntime } from "./virtual-runtime.ts";

export interface TestClusterOptions {
  readonly seed: string | number;
  /** The number of bootstrap nodes. Their ids start at 1. */
  readonly nodes: number;
  readonly shards: number;
  /** The number of replicas of a shard. Default 3. */
  readonly replicas?: number;
  /** The share of messages that are lost. Default 0. */
  readonly loss?: number;
  /** The other properties of the network. By default a message takes about 1 ms. */
  readonly network?: NetworkQuality;
  /** The mean time of a sync, in microseconds. Default 100. */
  readonly syncMeanUs?: number;
  readonly retention?: Partial<Retention>;
  /** After this many milliseconds a read aborts the prepared transaction that blocks it. Default 1,000. */
  readonly inDoubtMs?: number;
  /** The length of a tick of coordinators and recovery, in milliseconds. Default 10. */
  readonly tickMs?: number;
  /** The true time when the run begins, in milliseconds since 1970. Default: in November 2023. */
  readonly epochMs?: number;
  /** Whether the wall clocks of all nodes are correct at the start. Default: each is off by a few seconds. */
  readonly isOnTime?: boolean;
  /**
   * The probability that a replica restarts from its own checkpoint after an entry, until `settleDown`.
   * Default 0.
   */
  readonly restores?: number;
  readonly delimiter?: string;
  /** The highest feature version that a node supports, requested when it starts. Default: all. */
  readonly featureVersionOf?: (node: number) => number;
  /** A shard with more bytes than this is split. Default: no limit. */
  readonly shardBytesMax?: number;
  /** The number of entries between two checkpoints of a group. Default 50. */
  readonly checkpointEntries?: number;
  /** The largest entry of a log, in bytes. The run fails if a node proposes a larger one. Default 1 MiB. */
  readonly messageBytes?: number;
  readonly uploads?: ClusterNodeOptions["uploads"];
  readonly hasMemoryFor?: (estimate: MemoryEstimate, node: number) => boolean;
  /** Whether nodes look at `shortages`, and restart the logs that have found their disk full. */
  readonly measuresRoom?: boolean | undefined;
  /** The probability that a replica pauses before an entry, until `settleDown`. Default 0. */
  readonly slowApplies?: number | undefined;
  /** How many of the last lines of the trace are kept. Default 0. */
  readonly traceLinesMax?: number;
}

/** The longest pause before an entry. It exceeds the timeout of a prepare. */
const SLOW_APPLY_MS = 1200;

type Packet =
  { readonly kind: "envelope"; readonly group: number; readonly envelope: Envelope } | RequestPacket;

interface Running {
  readonly process: NodeProcess;
  readonly member: ClusterMember;
  readonly groups: Map<number, ReplicatedLog>;
  /** Resolves when the process has ended. */
  readonly ended: Promise<undefined>;
}

export class TestCluster {
  readonly runtime: VirtualRuntime;
  readonly network: Network<Packet>;
  readonly trace: Trace;
  readonly #options: TestClusterOptions;
  readonly #prng: Prng;
  readonly #requests: SimulatedRequests;
  readonly #machines = new Map<number, NodeMachine>();
  readonly #disks = new Map<number, NodeDisk>();
  readonly #checks = new Map<number, GroupChecks>();
  readonly #migrationChecks = new MigrationChecks();
  /** The current or last replica of each group on each node. */
  readonly #replicas = new Map<string, number>();
  readonly #running = new Map<number, Running>();
  /** Called when the process of a node has ended. */
  readonly #ends = new Map<number, () => void>();
  readonly #isolated = new Map<number, () => void>();
  /** The processes in which a write has failed for lack of space. */
  readonly #outOfSpace = new WeakSet<NodeProcess>();
  readonly #restoring: Prng;
  #isSettled = false;
  #lives = 0;
  /** The nodes with damaged records. */
  readonly damaged = new Set<number>();
  /** What the full nodes are short of. */
  readonly shortages = new Map<number, string>();
  /** Every node that was ever started. */
  readonly ids: number[] = [];
  /** Errors of replicas by node: a replica could not be opened, or was fenced. */
  readonly problems: {
    readonly node: number;
    readonly group: number;
    readonly error: unknown;
    readonly isOfMigration?: boolean;
  }[] = [];
  /**
   * The first failed check. The code under test may catch what a check throws, so the failure is kept here.
   */
  failure: SimulationFailure | undefined;
  /** How much longer a replica takes for each expensive entry, in milliseconds. */
  prepareMs = 0;
  /** How long each step of an index build takes in the background, in milliseconds. */
  buildStepMs = 0;
  /** Called when a replica is fenced and needs an operator, after the problem is recorded. */
  onFenced: (node: number, code: string) => void = () => {};

  private constructor(options: TestClusterOptions) {
    this.#options = options;
    this.#prng = new Prng(`cluster/${options.seed}`);
    this.#restoring = this.#prng.split("restores");
    this.runtime = new VirtualRuntime(this.#prng);
    this.trace = new Trace({ linesMax: options.traceLinesMax ?? 0 });
    const { network = { ...ORDINARY_NETWORK, loss: options.loss ?? 0 } } = options;
    const prng = this.#prng.split("network");
    this.network = new Network(this.runtime.scheduler, prng, this.#deliver.bind(this), network);
    this.#requests = new SimulatedRequests((from, to, packet) => this.network.send(from, to, packet));
  }

  /** A cluster in which no node has been started. */
  static withoutNodes(options: TestClusterOptions): TestCluster {
    return new TestCluster(options);
  }

  static async open(options: TestClusterOptions): Promise<TestCluster> {
    const cluster = new TestCluster(options);
    const opening = Promise.all(cluster.#bootstrapNodes.map((id) => cluster.start(id)));
    await cluster.runtime.settle(opening);
    return cluster;
  }

  node(id: number): ClusterNode {
    return this.#running.get(id)!.member.node;
  }

  member(id: number): ClusterMember {
    return this.#running.get(id)!.member;
  }

  isRunning(id: number): boolean {
    return this.#running.has(id);
  }

  /** Whether a node runs and knows its cluster, so that clients can use it. */
  isServing(id: number): boolean {
    return this.#running.get(id)?.member.directory.state !== undefined;
  }

  /**
   * Tries the nodes in turn, beginning with `first`, and calls `use` with one that serves. A caller that
   * awaited the id instead could find that the node has crashed since.
   */
  async whenServing<T>(first: number, use: (id: number) => Promise<T>): Promise<T> {
    let id = first;
    while (!this.isServing(id)) {
      await this.runtime.sleep(20);
      id = (id % this.ids.length) + 1;
    }
    return use(id);
  }

  /** Whether a node runs and has not left the cluster. The operator stops one that has, and its clients. */
  isStaying(id: number): boolean {
    return this.isRunning(id) && !this.member(id).isRetired;
  }

  get running(): ClusterNode[] {
    return [...this.#running.values()].map(({ member }) => member.node);
  }

  get members(): ClusterMember[] {
    return [...this.#running.values()].map(({ member }) => member);
  }

  /** The groups that have data on the disk of a node, ascending. */
  groupsOnDisk(id: number): number[] {
    return [...this.disk(id).groups.keys()].sort((a, b) => a - b);
  }

  /** The directory of a running node, preferably one that knows its state. */
  get directory(): Directory {
    const directories = [...this.#running.values()].map(({ member }) => member.directory);
    return directories.find(({ state }) => state !== undefined) ?? directories[0]!;
  }

  get placement(): Placement {
    const [running] = this.#running.values();
    return running!.member.node.router.placement;
  }

  /** The session of an app. Like that of a real node, it refuses a commit that exceeds a log entry. */
  appSession(id: number, runtime: NodeProcess): ClusterSession {
    const { router: shards, coordinators, clock, advisoryLocks } = this.node(id);
    const coordinator = withinLimit(coordinators, this.#messageBytes);
    return new ClusterSession({ shards, coordinator, clock, runtime, advisoryLocks });
  }

  get #messageBytes(): number {
    return this.#options.messageBytes ?? 2 ** 20;
  }

  /** TX-42: the product would mistake the rejection of a large entry for an unavailable shard. */
  #checkProposals(log: ReplicatedLog, group: number): void {
    const propose = log.propose.bind(log);
    log.propose = (command, ...rest) => {
      const describe = () => `an entry of group ${group} has ${command.length} bytes`;
      this.observe(() => ensure(command.length <= this.#messageBytes, "TX-42", describe));
      return propose(command, ...rest);
    };
  }

  get #bootstrapNodes(): number[] {
    return Array.from({ length: this.#options.nodes }, (_, index) => index + 1);
  }

  /** Runs `body` on a node. Resolves with its result, or with undefined if the node's process ends first. */
  onNode<T>(id: number, body: (node: ClusterNode) => Promise<T>): Promise<T | undefined> {
    const { ended, member } = this.#running.get(id)!;
    return Promise.race([body(member.node), ended]);
  }

  /** The open log of a group on a running node. */
  logOf(id: number, group: number): ReplicatedLog | undefined {
    return this.#running.get(id)?.groups.get(group);
  }

  checksOf(group: number): GroupChecks | undefined {
    return this.#checks.get(group);
  }

  /** The current or last replica of a group on a node. */
  replicaOf(id: number, group: number): number | undefined {
    return this.#replicas.get(`${id}/${group}`);
  }

  machine(id: number): NodeMachine {
    let machine = this.#machines.get(id);
    if (machine === undefined) {
      const { choices, scheduler } = this.runtime;
      const skewMs = choices.integer(-1000, 1000) * (choices.chance(0.2) ? 5 : 1);
      machine = new NodeMachine(id, scheduler, this.#options.isOnTime ? 0 : skewMs * 1000);
      this.#machines.set(id, machine);
    }
    return machine;
  }

  disk(id: number): NodeDisk {
    let disk = this.#disks.get(id);
    if (disk === undefined) {
      disk = new NodeDisk({
        scheduler: this.runtime.scheduler,
        prng: this.#prng.split(`disk ${id}`),
        syncMeanUs: this.#options.syncMeanUs ?? 100,
        onDurable: (group, batch) => this.#durable(id, group, batch),
      });
      this.#disks.set(id, disk);
    }
    return disk;
  }

  /**
   * Starts a node with its existing disk. A node that is not a bootstrap node joins the cluster. Resolves
   * once the node is a member or has crashed.
   */
  async start(id: number): Promise<void> {
    if (!this.ids.includes(id)) this.ids.push(id);
    this.crash(id);
    const ended = new Promise<undefined>((resolve) => this.#ends.set(id, () => resolve(undefined)));
    await Promise.race([this.#run(id, ended), ended]);
  }

  async #run(id: number, ended: Promise<undefined>): Promise<void> {
    const { runtime } = this;
    const machine = this.machine(id);
    const disk = this.disk(id);
    this.#lives += 1;
    const process = machine.startProcess(this.#prng.split(`life ${this.#lives}`));
    const groups = new Map<number, ReplicatedLog>();
    const { shards, replicas, delimiter, retention, featureVersionOf, tickMs, inDoubtMs } = this.#options;
    const { epochMs = EPOCH_MS, shardBytesMax } = this.#options;
    const layout: ClusterLayout = { shardCount: shards, replicas, delimiter };
    const member = await ClusterMember.open({
      self: { node: id, address: `node-${id}` },
      bootstrap: this.#bootstrapNodes.includes(id) ? this.#bootstrapNodes : undefined,
      seeds: this.#bootstrapNodes,
      layout,
      store: disk.record(process),
      transport: {
        ask: (to, shard, request) =>
          this.#requests
            .call(id, process, to, { channel: "shard", shard }, encodeShardRequest(request))
            .then(decodeShardResponse),
      },
      askNode: (to, request) => this.#requests.call(id, process, to, { channel: "directory" }, request),
      runtime: process,
      pieceBytes: this.#messageBytes / 4,
      uploads: { pieceBytesMax: this.#messageBytes - 1024, ...this.#options.uploads },
      hasMemoryFor: (estimate) => this.#options.hasMemoryFor?.(estimate, id) ?? true,
      ...(this.#options.measuresRoom === true && this.#shortageOptions(id, process, groups)),
      ...(retention === undefined ? {} : { retention }),
      ...(featureVersionOf === undefined ? {} : { featureVersion: featureVersionOf(id) }),
      ...(tickMs === undefined ? {} : { tickMs }),
      ...(shardBytesMax === undefined ? {} : { shardBytesMax, cooldownMs: 2000 }),
      ...(inDoubtMs === undefined ? {} : { timeouts: { inDoubtMs } }),
      wallClock: () => epochMs + machine.wall.nowUs / 1000,
      openConsensus: async (group, application, how) => {
        if (group !== DIRECTORY_GROUP) Object.assign(application, { builds: this.#slowBuilds(process) });
        const log = await this.#openLog(process, id, group, application, how);
        this.#checkProposals(log, group);
        groups.set(group, log);
        return log;
      },
      dropConsensus: async (group) => {
        await groups.get(group)?.close();
        groups.delete(group);
        if (!process.isOver) disk.delete(group);
      },
      onProblem: (group, error) => this.problems.push({ node: id, group, error }),
      onMigrationProblem: (group, error) =>
        this.problems.push({ node: id, group, error, isOfMigration: true }),
    });
    if (process.isOver) return;
    this.trace.add(runtime.scheduler.nowUs, id, "starts");
    this.#running.set(id, { process, member, groups, ended });
    try {
      await member.join();
    } catch (error) {
      // The cluster rejects the node, so its process ends.
      if (!process.isOver) {
        this.#ends.delete(id);
        this.crash(id);
      }
      throw error;
    }
  }

  #shortageOptions(
    id: number,
    process: NodeProcess,
    groups: Map<number, ReplicatedLog>,
  ): Pick<ClusterMemberOptions, "logRecovery" | "measureShortage"> {
    const disk = this.disk(id);
    return {
      measureShortage: () => (disk.isExhausted ? "its disk has no space left" : this.shortages.get(id)),
      logRecovery: {
        isDue: () => this.#outOfSpace.has(process) && !disk.isExhausted,
        run: async () => {
          const logs = [...groups.values()];
          groups.clear();
          await Promise.allSettled(logs.map((log) => log.close()));
          if (!process.isOver) disk.crash();
          this.#outOfSpace.delete(process);
        },
      },
    };
  }

  /** Work takes no virtual time, so this clock ends a slice after each step. */
  #slowBuilds(process: NodeProcess): IndexBuilds {
    let steps = 0;
    return new IndexBuilds({
      now: () => process.now() + 10 * ++steps,
      random: () => process.random(),
      schedule: (_, run) => process.schedule(this.buildStepMs, run),
    });
  }

  async #openLog(
    process: NodeProcess,
    id: number,
    group: number,
    application: LogApplication,
    { self, start }: ReplicaStart,
  ): Promise<ReplicatedLog> {
    const replica = replicaId(self.node, self.incarnation);
    const bootstrap = start.kind === "found" ? bootstrapConfiguration(start.voters) : undefined;
    if (bootstrap !== undefined && !this.#checks.has(group))
      this.#checks.set(group, new GroupChecks(bootstrap));
    const checks = this.#checks.get(group);
    if (checks === undefined)
      throw new SimulationFailure("safety", "group-unfounded", `${group} has no bootstrap nodes`);
    this.#replicas.set(`${id}/${group}`, replica);
    const storage = this.disk(id).open(group, process);
    const watch = checks.watch(replica, application, () => this.#isRestoring());
    let log: ReplicatedLog | undefined;
    log = await ReplicatedLog.open({
      replica: {
        self: replica,
        start: start.kind === "found" ? { kind: "found", configuration: bootstrap! } : start,
        seed: Math.floor(process.random() * 2 ** 31),
        checkpointEntries: this.#options.checkpointEntries ?? 50,
        retainEntries: 10,
        cachedBytesMax: 8192,
        batchBytesMax: this.#messageBytes,
      },
      followerDelayMilliseconds: 10,
      storage: {
        ...storage,
        recover: async (options) => {
          const recovered = await storage.recover(options);
          watch.recovered(recovered);
          return recovered;
        },
      },
      transport: {
        send: (envelope) => {
          if (process.isOver) return;
          this.observe(() => watch.sent(envelope));
          this.network.send(id, nodeOf(envelope.to), { kind: "envelope", group, envelope });
        },
      },
      clock: {
        now: () => process.now(),
        after: (milliseconds, callback) => process.schedule(milliseconds, callback),
      },
      stateMachine: {
        apply: (slot, command) =>
          this.observe(() => {
            const applied = watch.apply(slot, command);
            if (group !== DIRECTORY_GROUP) this.#migrationChecks.applied((application as ShardLog).machine);
            return applied;
          }),
        prepare: (command) => {
          const preparing = application.prepare?.(command);
          const { slowApplies = 0 } = this.#options;
          const isSlow = slowApplies > 0 && !this.#isSettled && process.random() < slowApplies;
          const ms = (preparing ? this.prepareMs : 0) + (isSlow ? SLOW_APPLY_MS * process.random() ** 3 : 0);
          if (ms === 0) return preparing;
          return Promise.resolve(preparing).then(
            () => new Promise((resolve) => process.schedule(ms, resolve)),
          );
        },
        save: () => watch.save(),
        restore: (checkpointData) => this.observe(() => watch.restore(checkpointData)),
        restoreFrom: async (pieces) => {
          await watch.restoreFrom(pieces);
          this.observe(() => watch.restored());
        },
      },
      tickMilliseconds: 10,
      random: () => process.random(),
      onEffect: (effect) => {
        process.countEffect();
        if (process.isOver) return;
        this.trace.add(this.runtime.scheduler.nowUs, id, () => `${group} ${describeEffect(effect)}`);
        this.observe(() => {
          watch.effect(effect);
          if (effect.kind === "decided" && log !== undefined) checks.stepped(log.describe());
        });
      },
      onFenced: (error) => {
        if (process.isOver) return;
        this.problems.push({ node: id, group, error });
        if (this.#options.measuresRoom && error.message.includes("disk-full")) this.#outOfSpace.add(process);
        else this.onFenced(id, error.code);
      },
    });
    return log;
  }

  /** Ends the process of a node and drops the writes that are not synced. */
  crash(id: number): void {
    const running = this.#running.get(id);
    this.#ends.get(id)?.();
    this.#ends.delete(id);
    this.machine(id).process?.end();
    this.disk(id).crash();
    if (running === undefined) return;
    this.#running.delete(id);
    this.trace.add(this.runtime.scheduler.nowUs, id, "crashes");
    void running.member.close();
    for (const group of running.groups.values()) void group.close();
  }

  /** Ends the process of a node and deletes its disk. */
  wipe(id: number): void {
    this.crash(id);
    this.wiped(id);
    this.disk(id).wipe();
  }

  /** Records that the disk of a node is lost, with all that its replicas promised and accepted. */
  wiped(id: number): void {
    for (const [group, { acceptors }] of this.#checks) {
      const replica = this.replicaOf(id, group);
      if (replica !== undefined) acceptors.forget(replica);
    }
  }

  /** Cuts all links between the node and others. */
  isolate(id: number): void {
    if (!this.#isolated.has(id)) this.#isolated.set(id, this.network.block(linksOf(id, this.ids)));
  }

  heal(): void {
    for (const undo of this.#isolated.values()) undo();
    this.#isolated.clear();
  }

  /** The node that claims to lead a shard. */
  leaderOf(shard: number): number | undefined {
    for (const [id, { groups }] of this.#running) if (groups.get(shard)?.status().isLeader) return id;
    return undefined;
  }

  /** The node that claims to lead the directory. */
  get directoryLeader(): number | undefined {
    return this.leaderOf(DIRECTORY_GROUP);
  }

  /** Advances time until `holds` returns true. @throws SimulationFailure of liveness after `limitMs`. */
  async until(holds: () => boolean, limitMs = 60_000): Promise<void> {
    const deadline = this.runtime.now() + limitMs;
    while (!holds()) {
      if (this.runtime.now() > deadline) {
        throw new SimulationFailure(
          "liveness",
          "until",
          `The condition did not hold within ${limitMs} virtual milliseconds: ${holds}`,
        );
      }
      await this.runtime.elapse(20);
    }
  }

  close(): void {
    for (const id of this.ids) this.crash(id);
  }

  /** Stops the random restarts of replicas from their own checkpoint. */
  settleDown(): void {
    this.#isSettled = true;
  }

  #isRestoring(): boolean {
    const { restores = 0 } = this.#options;
    return restores > 0 && !this.#isSettled && this.#restoring.chance(restores);
  }

  /**
   * Runs a check inside the product. The product would treat an error as its own, so the failure is kept
   * here.
   */
  observe<T>(watch: () => T): T {
    try {
      return watch();
    } catch (error) {
      if (error instanceof SimulationFailure) this.failure ??= error;
      throw error;
    }
  }

  #durable(id: number, group: number, batch: DiskBatch<StoredFrame>): void {
    const replica = this.replicaOf(id, group);
    const checks = this.#checks.get(group);
    if (replica === undefined || checks === undefined) return;
    for (const operation of batch) {
      if (operation.kind !== "put" || operation.value.kind !== "record") continue;
      const { entry, header } = operation.value;
      this.observe(() => checks.durable(replica, header, entry));
    }
  }

  #deliver(from: NodeName, to: NodeName, packet: Packet): void {
    const running = this.#running.get(Number(to));
    if (running === undefined) return;
    const { groups, member, process } = running;
    switch (packet.kind) {
      case "envelope":
        process.run(() => groups.get(packet.group)?.receive(packet.envelope));
        break;
      case "request":
        this.#requests.serve(Number(to), process, from, packet.id, () =>
          respond(member, Number(from), packet),
        );
        break;
      default:
        this.#requests.receive(packet);
    }
  }
}

async function respond(
  member: ClusterMember,
  from: number,
  { to, bytes }: Extract<RequestPacket, { kind: "request" }>,
): Promise<Uint8Array> {
  if (to.channel === "directory") return member.serveMember(from, bytes);
  return encodeShardResponse(await member.node.serve(to.shard, decodeShardRequest(bytes)));
}

const EPOCH_MS = 1_700_000_000_000;

const ORDINARY_NETWORK: NetworkQuality = {
  loss: 0,
  duplication: 0,
  delayMinUs: 200,
  delayMeanUs: 800,
  straggling: 0,
  ordered: false,
};
