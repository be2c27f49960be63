// Simulates the operator of a cluster. The operator restarts fenced nodes, replaces nodes that lost their
// disk, and carries out the membership changes of a plan, one at a time. It sends each request to the current
// leader, and repeats it until it sees the result.

import { type Configuration, type MembershipChange, type ReplicaId, replicaId } from "@khonsu/paxos";
import type { PaxosCluster } from "./cluster.ts";
import { damagedSlots, isDiskLost } from "./damaged-slots.ts";
import type { SimulatedNode } from "./node.ts";

type Goal =
  | { readonly kind: "add"; readonly node: SimulatedNode }
  | { readonly kind: "remove"; readonly node: SimulatedNode; readonly rejoins: boolean };

const ROUND_US = 150_000;
/** A change without a result after this many rounds is dropped, unless a disk was lost. */
const TIMEOUT_ROUNDS = 20;

export class Operator {
  /** The number of membership changes that have taken effect. */
  changes = 0;
  readonly #cluster: PaxosCluster;
  #goal: Goal | undefined;
  #rounds = 0;
  #stopped = false;

  constructor(cluster: PaxosCluster) {
    this.#cluster = cluster;
    this.#scheduleRound();
  }

  /** Whether no change is in progress. */
  get isIdle(): boolean {
    return this.#goal === undefined;
  }

  /** The configurations that may follow `configuration`, by a change that is in progress or was requested. */
  outcomesFor(configuration: Configuration): Configuration[] {
    const promoted = configuration.learners.map(({ replica }) => replica);
    const joining = this.#goal?.kind === "add" ? [this.#goal.node.self] : [];
    const leaving =
      this.#goal?.kind === "remove" ? this.#memberOf(configuration, this.#goal.node) : undefined;
    const larger = [...new Set([...configuration.voters, ...promoted, ...joining])];
    return [
      configuration,
      { ...configuration, voters: larger },
      { ...configuration, voters: configuration.voters.filter((voter) => voter !== leaving) },
    ];
  }

  /** Makes no further changes. */
  stop(): void {
    this.#stopped = true;
    this.#goal = undefined;
  }

  /**
   * Makes a spare node join as a voter. Returns false if another change is in progress or the node is already
   * a member.
   */
  add(node: SimulatedNode): boolean {
    if (!this.isIdle || this.#memberOf(this.#configuration, node) !== undefined) return false;
    return this.#begin({ kind: "add", node });
  }

  /**
   * Makes a voter leave, either permanently or to rejoin under a new incarnation. Not possible while any
   * record of a voter is damaged.
   */
  remove(node: SimulatedNode, rejoins: boolean): boolean {
    const configuration = this.#configuration;
    const isVoter = configuration.voters.some((voter) => voter === node.self);
    if (!this.isIdle || !isVoter || configuration.voters.length <= 2) return false;
    const voters = this.#cluster.nodes.filter(({ self }) => configuration.voters.includes(self));
    if (voters.some((voter) => isDiskLost(voter) || damagedSlots(voter).size > 0)) return false;
    return this.#begin({ kind: "remove", node, rejoins });
  }

  get #configuration(): Configuration {
    return this.#cluster.chosen.configuration;
  }

  #begin(goal: Goal): boolean {
    this.#goal = goal;
    this.#rounds = 0;
    return true;
  }

  #scheduleRound(): void {
    this.#cluster.scheduler.after(ROUND_US, () => {
      if (this.#stopped) return;
      this.#scheduleRound();
      this.#round();
    });
  }

  #round(): void {
    this.#rounds += 1;
    for (const node of this.#cluster.nodes) {
      if (node.downReason === "fenced") node.restart();
      if (node.downReason === "disk-lost" && this.isIdle)
        this.#begin({ kind: "remove", node, rejoins: true });
    }
    const goal = this.#goal;
    if (goal === undefined) return;
    if (goal.kind === "add") this.#add(goal.node);
    else this.#remove(goal.node, goal.rejoins);
    if (this.#rounds > TIMEOUT_ROUNDS && goal.node.downReason !== "disk-lost") this.#goal = undefined;
  }

  #add(node: SimulatedNode): void {
    const configuration = this.#configuration;
    if (configuration.voters.some((voter) => voter === node.self)) {
      this.#goal = undefined;
      this.changes += 1;
      return;
    }
    if (this.#memberOf(configuration, node) === node.self) return; // a learner: the leader promotes it
    if (node.downReason === "off") node.begin({ kind: "join" });
    this.#tell({ kind: "add", replica: node.self, promote: true });
  }

  #remove(node: SimulatedNode, rejoins: boolean): void {
    const member = this.#memberOf(this.#configuration, node);
    if (member !== undefined) {
      this.#tell({ kind: "remove", replica: member });
      return;
    }
    this.changes += 1;
    this.#retire(node);
    this.#goal = undefined;
    if (rejoins) this.#begin({ kind: "add", node });
  }

  /** Turns off a node that is no longer a member, and deletes its disk. */
  #retire(node: SimulatedNode): void {
    node.stop("off");
    node.disk.wipe();
    this.#cluster.acceptorCheck.forget(node.self);
  }

  #tell(change: MembershipChange): void {
    this.#cluster.leader()?.command({ kind: "membershipRequested", change });
  }

  /** The replica id under which `node` is a voter or a learner. */
  #memberOf({ voters, learners }: Configuration, node: SimulatedNode): ReplicaId | undefined {
    const identities = [...voters, ...learners.map(({ replica }) => replica)];
    for (let incarnation = node.incarnation; incarnation > 0; incarnation -= 1) {
      const identity = replicaId(node.node, incarnation);
      if (identities.includes(identity)) return identity;
    }
    return undefined;
  }
}
