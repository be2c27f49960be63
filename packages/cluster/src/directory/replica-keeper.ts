/**
 * Opens and closes the replicas of a node, following the directory and the node's record.
 *
 * PL-9: a replica is recorded before it is opened. It is opened with an empty disk only once. Later its data
 * must exist, or the replica is abandoned.
 *
 * PL-10: the data of a replica is deleted only if a state of the directory that knows its incarnation no
 * longer lists it. Its group has removed it by then, or has been dissolved.
 */

import type { ClusterNode } from "../node/cluster-node.ts";
import type {
  Consensus,
  OpenConsensus,
  ReplicaIdentity,
  ReplicaStart,
  StartMode,
} from "../ports/consensus.ts";
import { BackgroundTimer } from "../time/background-timer.ts";
import { jittered, pause } from "../time/pause.ts";
import type { MemberContext } from "./directory.ts";
import { DirectoryLog } from "./directory-log.ts";
import { FIRST_INCARNATION } from "./membership/bootstrap.ts";
import type { NodeRecordKeeper, OpenedReplica } from "./membership/node-record.ts";
import { removeLostReplica } from "./rebalance/lost-replica.ts";
import { DIRECTORY_GROUP, type DirectoryState, hasReplica, replicasIn } from "./state.ts";

export interface ReplicaKeeperOptions extends MemberContext {
  readonly node: ClusterNode;
  readonly record: NodeRecordKeeper;
  /** Opens the replica of the directory's log. */
  readonly openConsensus: OpenConsensus;
  readonly consensusOf: (group: number) => Consensus | undefined;
  /** Closes the replica of a group and durably deletes its data. `isEnded`: the group has been dissolved. */
  readonly dropConsensus: (group: number, isEnded?: boolean) => Promise<void>;
  readonly logRecovery?: LogRecovery | undefined;
  /** Receives the error if a replica cannot be opened or deleted. The node retries. */
  readonly onProblem: (group: number, error: unknown) => void;
}

/** PL-12: restarts the logs of a node after a write has failed for lack of disk space. */
export interface LogRecovery {
  /** Whether that has happened, and there is room again. */
  isDue(): boolean;
  /** Closes the logs of all groups, and prepares the disk so that they can be opened as after a crash. */
  run(): Promise<void>;
}

/** The codes of a log whose data is lost or damaged. Its replica has to be replaced. */
const LOST = new Set(["KHONSU_IDENTITY_MISMATCH", "KHONSU_STORAGE_CORRUPT"]);
const AGAIN_MS = 1000;

export class ReplicaKeeper {
  readonly #options: ReplicaKeeperOptions;
  readonly #timer: BackgroundTimer;
  /** The groups with an open replica. */
  readonly #open = new Set<number>();
  /** The groups whose lost replica this node is asking the directory to remove. */
  readonly #givingUp = new Set<number>();
  #log: DirectoryLog | undefined = undefined;
  #working: Promise<void> | undefined = undefined;
  #isStale = false;

  constructor(options: ReplicaKeeperOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
  }

  /**
   * Opens the replicas in the record, and follows the directory from then on. Resolves once the recorded
   * replicas are open.
   */
  async start(): Promise<void> {
    this.#options.directory.listen(() => void this.#reconcile());
    await this.#reconcile();
    this.#scheduleAgain();
  }

  /** Stops opening and closing replicas. */
  async close(): Promise<void> {
    this.#timer.close();
    await this.#working;
  }

  /** Runs one pass at a time. Changes that arrive during a pass trigger another. */
  #reconcile(): Promise<void> {
    this.#isStale = true;
    this.#working ??= this.#run().finally(() => {
      this.#working = undefined;
    });
    return this.#working;
  }

  async #run(): Promise<void> {
    while (this.#isStale && !this.#timer.isClosed) {
      this.#isStale = false;
      try {
        if (this.#options.logRecovery?.isDue()) await this.#closeAll(this.#options.logRecovery);
        await this.#follow(this.#options.directory.state);
        await this.#openAll();
      } catch (error) {
        // The record could not be saved, or data could not be deleted. The node retries later.
        this.#options.onProblem(DIRECTORY_GROUP, error);
      }
    }
  }

  /** Schedules another pass, for work that failed or has to wait for the directory. */
  #scheduleAgain(): void {
    const { runtime } = this.#options;
    this.#timer.set(jittered(runtime, AGAIN_MS), () => {
      void this.#reconcile();
      this.#scheduleAgain();
    });
  }

  /** Updates the record: removes replicas that are gone, and adds newly assigned ones. */
  async #follow(state: DirectoryState | undefined): Promise<void> {
    const { record, self } = this.#options;
    if (state === undefined || state.version <= record.current.version) return;
    const listed = this.#listed(state);
    const isListed = ({ group, incarnation }: OpenedReplica) => listed.get(group) === incarnation;
    const isGone = (replica: OpenedReplica) =>
      !isListed(replica) && replica.incarnation <= state.lastIncarnation;
    for (const { group } of record.current.replicas.filter(isGone))
      await this.#drop(group, !state.groups.has(group));
    const kept = record.current.replicas.filter((replica) => !isGone(replica));
    // A bootstrap member's record has its first replicas from the start. If it lacks them, its disk was
    // wiped, and they are not reopened.
    const added = [...listed]
      .filter(([group]) => !kept.some((replica) => replica.group === group))
      .filter(([, incarnation]) => incarnation > FIRST_INCARNATION)
      .map(([group, incarnation]): OpenedReplica => {
        const isFounder = hasReplica(state.groups.get(group)?.founders ?? [], { node: self, incarnation });
        return { group, incarnation, isFounder, isOpened: false };
      });
    if (added.length === 0 && kept.length === record.current.replicas.length) return;
    await record.change((current) => ({ ...current, replicas: [...kept, ...added], version: state.version }));
  }

  /** The incarnations of this node's replicas by group, excluding those of an earlier disk. */
  #listed(state: DirectoryState): Map<number, number> {
    const { self, record } = this.#options;
    const first = record.current.cluster?.incarnation ?? Number.POSITIVE_INFINITY;
    const listed = new Map<number, number>();
    for (const group of state.groups.values()) {
      for (const { node, incarnation } of replicasIn(group)) {
        if (node === self && incarnation >= first)
          listed.set(group.group, Math.max(incarnation, listed.get(group.group) ?? 0));
      }
    }
    return listed;
  }

  async #drop(group: number, isEnded: boolean): Promise<void> {
    this.#stopServing(group);
    await this.#options.dropConsensus(group, isEnded);
  }

  #closeAll(recovery: LogRecovery): Promise<void> {
    for (const group of this.#open) this.#stopServing(group);
    return recovery.run();
  }

  #stopServing(group: number): void {
    const { node, directory } = this.#options;
    if (group === DIRECTORY_GROUP) directory.host(undefined);
    else node.closeReplica(group);
    this.#open.delete(group);
  }

  async #openAll(): Promise<void> {
    const { record } = this.#options;
    const closed = record.current.replicas.filter(({ group }) => !this.#open.has(group));
    const flushed = new Set<number>();
    await Promise.all(closed.map((replica) => this.#openOne(replica, flushed)));
  }

  async #openOne(replica: OpenedReplica, flushed: Set<number>): Promise<void> {
    const { self, node, consensusOf, onProblem, record } = this.#options;
    const { group, incarnation } = replica;
    const identity = { node: self, incarnation };
    const start = this.#startOf(replica);
    if (start === undefined) return;
    try {
      const cluster = record.current.cluster?.clusterId;
      const how: ReplicaStart = { self: identity, start, cluster };
      if (group === DIRECTORY_GROUP) await this.#openDirectory(how);
      else await node.openReplica(group, how);
      this.#open.add(group);
      if (replica.isOpened) return;
      // After a crash, a replica that is recorded as opened and has an empty disk counts as lost.
      await consensusOf(group)?.flush?.();
      await this.#markOpened(flushed.add(group));
    } catch (error) {
      onProblem(group, error);
      if (LOST.has((error as { code?: string } | null)?.code ?? "")) this.#giveUp(group, identity);
    }
  }

  /** The groups that are added during one save share the next one. */
  async #markOpened(groups: ReadonlySet<number>): Promise<void> {
    const { record } = this.#options;
    await record.settled();
    const isNew = ({ group, isOpened }: OpenedReplica) => !isOpened && groups.has(group);
    if (this.#timer.isClosed || !record.current.replicas.some(isNew)) return;
    const mark = (replica: OpenedReplica) => (isNew(replica) ? { ...replica, isOpened: true } : replica);
    await record.change((current) => ({ ...current, replicas: current.replicas.map(mark) }));
  }

  /** Undefined while a restarted node does not know the other bootstrap members. */
  #startOf({ group, isFounder, isOpened }: OpenedReplica): StartMode | undefined {
    if (isOpened) return { kind: "restart" };
    if (!isFounder) return { kind: "join" };
    const { directory, record } = this.#options;
    const voters =
      record.current.founding?.groups.get(group)?.replicas ?? directory.state?.groups.get(group)?.founders;
    return voters === undefined ? undefined : { kind: "found", voters };
  }

  async #openDirectory(how: ReplicaStart): Promise<void> {
    const { directory, openConsensus } = this.#options;
    const log = new DirectoryLog((state) => directory.learn(state));
    const consensus = await openConsensus(DIRECTORY_GROUP, log, how);
    this.#log = log;
    directory.host(consensus);
    const { founding } = this.#options.record.current;
    if (founding !== undefined) void this.#found(founding, log);
  }

  /**
   * Proposes the first entry of the directory's log. Every bootstrap member does so, and the first such entry
   * takes effect.
   */
  async #found(state: DirectoryState, log: DirectoryLog): Promise<void> {
    const { directory, runtime } = this.#options;
    while (log === this.#log && log.state === undefined && !this.#timer.isClosed) {
      await directory.propose({ kind: "found", state }).catch(() => {});
      if (log.state === undefined) await pause(runtime, jittered(runtime, AGAIN_MS));
    }
  }

  /** The next pass repeats a request that has failed. */
  #giveUp(group: number, self: ReplicaIdentity): void {
    if (this.#givingUp.has(group)) return;
    this.#givingUp.add(group);
    removeLostReplica(this.#options, group, self)
      .catch(() => {})
      .then(() => this.#givingUp.delete(group));
  }
}
