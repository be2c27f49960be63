/** A group for the consensus suite: each replica is a separate node with its own client for the same etcd. */
import type { Consensus, LogApplication } from "@khonsu/cluster";
import { systemRuntime } from "@khonsu/core";
import type { ConsensusGroup } from "@khonsu/testkit/consensus-suite";
import { type Etcd, EtcdLogs, type LogLimits } from "../../src/index.ts";

interface Running {
  readonly etcd: Etcd;
  readonly logs: EtcdLogs;
}

let groups = 0;

export class EtcdGroup implements ConsensusGroup {
  readonly replicas: readonly number[];
  readonly #connect: () => Etcd;
  readonly #limits: Partial<LogLimits>;
  readonly #cluster = `cluster-${process.pid}-${++groups}`;
  readonly #running = new Map<number, Running>();

  constructor(size: number, connect: () => Etcd, limits: Partial<LogLimits> = {}) {
    this.replicas = Array.from({ length: size }, (_, index) => index + 1);
    this.#connect = connect;
    this.#limits = { checkpointCommands: 50, retainEntries: 5, ...limits };
  }

  async open(replica: number, application: LogApplication): Promise<Consensus> {
    const etcd = this.#connect();
    const logs = new EtcdLogs({
      etcd,
      runtime: systemRuntime,
      leaseSeconds: 1,
      limits: this.#limits,
    });
    this.#running.set(replica, { etcd, logs });
    const voters = this.replicas.map((node) => ({ node, incarnation: 1 }));
    return logs.open(0, application, {
      self: { node: replica, incarnation: 1 },
      start: { kind: "found", voters },
      cluster: this.#cluster,
    });
  }

  crash(replica: number): void {
    const running = this.#running.get(replica);
    this.#running.delete(replica);
    running?.logs.abandon();
    running?.etcd.close();
  }

  async dispose(): Promise<void> {
    for (const replica of this.replicas) this.crash(replica);
  }
}
