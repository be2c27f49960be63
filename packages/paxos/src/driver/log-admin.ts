/**
 * Administers the members of a log, for an application that moves its replicas between nodes. It offers the
 * driver's membership changes and leadership transfers, with replicas identified by node and incarnation.
 */
import type { Configuration } from "../membership/configuration.ts";
import { incarnationOf, nodeOf, type ReplicaId, replicaId } from "../replica-id.ts";
import type { Driver } from "./driver.ts";

/** A replica: a node and its incarnation. */
export interface LogReplica {
  readonly node: number;
  readonly incarnation: number;
}

export interface LogMembership {
  readonly voters: readonly LogReplica[];
  readonly learners: readonly LogReplica[];
}

export class LogAdmin {
  readonly #driver: Pick<Driver, "configuration" | "changeMembership" | "transferLeadership">;

  constructor(driver: Pick<Driver, "configuration" | "changeMembership" | "transferLeadership">) {
    this.#driver = driver;
  }

  /** The last decided configuration that this replica knows. */
  membership(): LogMembership | undefined {
    const { configuration } = this.#driver;
    if (configuration === undefined) return undefined;
    const learners = configuration.learners.map(({ replica }) => named(replica));
    return { voters: configuration.voters.map(named), learners };
  }

  /** Like `Driver.changeMembership`. An added learner is not promoted automatically. */
  async changeMembers(kind: "add" | "promote" | "remove", { node, incarnation }: LogReplica): Promise<void> {
    const replica = replicaId(node, incarnation);
    await this.#driver.changeMembership(
      kind === "add" ? { kind, replica, promote: false } : { kind, replica },
    );
  }

  /** Like `Driver.transferLeadership`. */
  handOver({ node, incarnation }: LogReplica): Promise<void> {
    return this.#driver.transferLeadership(replicaId(node, incarnation));
  }
}

function named(replica: ReplicaId): LogReplica {
  return { node: nodeOf(replica), incarnation: incarnationOf(replica) };
}

/** The initial configuration of a log with these voters. */
export function bootstrapConfiguration(voters: readonly LogReplica[]): Configuration {
  const replicas = voters.map(({ node, incarnation }) => replicaId(node, incarnation));
  return { voters: replicas.sort((a, b) => a - b), learners: [], retired: [], quorums: "majority" };
}
