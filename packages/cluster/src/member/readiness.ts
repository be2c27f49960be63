/**
 * PL-11: the groups for which a node that has started is not ready yet. An operator stops the next node once
 * this one is ready, so it must first have every replica that the cluster expects of it. Replicas that move
 * to it later do not take it out of service.
 */
import type { Directory } from "../directory/directory.ts";
import type { NodeRecordKeeper } from "../directory/membership/node-record.ts";
import { targetNodes } from "../directory/rebalance/target.ts";
import {
  afterMove,
  DIRECTORY_GROUP,
  type DirectoryState,
  type GroupRecord,
  hasReplica,
  isIntact,
} from "../directory/state.ts";
import type { Consensus, ReplicaIdentity } from "../ports/consensus.ts";

export interface ReadinessOptions {
  readonly self: number;
  readonly directory: Pick<Directory, "state">;
  readonly record: Pick<NodeRecordKeeper, "current">;
  readonly consensusOf: (group: number) => Consensus | undefined;
  /** False while the replica of a shard only replays its log (TX-38). */
  readonly isServing: (group: number) => boolean;
}

type Target = ReadonlyMap<number, readonly number[]>;

export class Readiness {
  readonly #options: ReadinessOptions;
  #target: { readonly state: DirectoryState; readonly nodes: Target } | undefined = undefined;
  #isComplete = false;

  constructor(options: ReadinessOptions) {
    this.#options = options;
  }

  awaitedGroups(): readonly number[] {
    if (this.#isComplete) return [];
    const { directory, record, self } = this.#options;
    const { state } = directory;
    // The state may be from before this node was admitted.
    if (state?.members.get(self)?.nonce !== record.current.nonce) return [DIRECTORY_GROUP];
    const awaited = [...state.groups.values()].filter((group) => this.#isAwaited(state, group));
    this.#isComplete = awaited.length === 0;
    return awaited.map(({ group }) => group);
  }

  #isAwaited(state: DirectoryState, record: GroupRecord): boolean {
    const { isServing, self } = this.#options;
    const replicas = afterMove(record);
    const own = replicas.find(({ node }) => node === self);
    if (own !== undefined) return !this.#votes(record.group, own) || !isServing(record.group);
    if (this.#target?.state !== state) this.#target = { state, nodes: targetNodes(state) };
    const wanted = this.#target.nodes.get(record.group) ?? [];
    const isShort = replicas.filter((replica) => isIntact(state, replica)).length < wanted.length;
    // The move of another replica may wait for a node that is down.
    return wanted.includes(self) && (isShort || record.move?.add === undefined);
  }

  #votes(group: number, replica: ReplicaIdentity): boolean {
    const { consensusOf, record } = this.#options;
    const consensus = consensusOf(group);
    const opened = record.current.replicas.find((each) => each.group === group);
    if (consensus === undefined || opened?.incarnation !== replica.incarnation) return false;
    // A replica learns that it is a voter from an entry, so it has applied all earlier ones.
    const voters = consensus.admin === undefined ? [replica] : (consensus.admin.membership()?.voters ?? []);
    return hasReplica(voters, replica) && consensus.status().isReplaying !== true;
  }
}
