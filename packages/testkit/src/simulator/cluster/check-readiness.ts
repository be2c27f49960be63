// PL-11: a node that becomes ready votes in every group that had its former replica, and every node does
// become ready. The run has as many nodes as replicas, so each node belongs in each group.

import type { ClusterMember } from "@khonsu/cluster";
import { ensure } from "../failure.ts";
import type { TestCluster } from "./test-cluster.ts";

const POLL_US = 5000;
/** The roles of a replica that does not vote, although nothing has stopped it. */
const ABSTAINING: readonly unknown[] = [undefined, "learner", "outsider"];

export class ReadinessCheck {
  readonly #cluster: TestCluster;
  readonly #ready = new WeakSet<ClusterMember>();
  #isOver = false;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.#poll();
  }

  /** Waits until all nodes are ready. @throws SimulationFailure of liveness */
  async finish(): Promise<void> {
    await this.#cluster.until(() => this.#cluster.members.every((member) => this.#ready.has(member)));
    this.#isOver = true;
  }

  #poll(): void {
    const cluster = this.#cluster;
    if (this.#isOver || cluster.failure !== undefined) return;
    cluster.runtime.scheduler.after(POLL_US, () => this.#poll());
    for (const member of cluster.members) {
      if (this.#ready.has(member) || member.awaitedGroups.length > 0) continue;
      this.#ready.add(member);
      cluster.observe(() => this.#checkVotes(member));
    }
  }

  #checkVotes({ directory, record }: ClusterMember): void {
    const { node } = record.current;
    for (const group of directory.state!.groups.keys()) {
      const role = this.#cluster.logOf(node, group)?.describe().role;
      ensure(!ABSTAINING.includes(role), "PL-11", () => `node ${node} is ready as ${role} of group ${group}`);
    }
  }
}
