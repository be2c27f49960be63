/** The fixed settings of one simulated Paxos run: sizes, limits, timing and the quality of the network. */
import type { NetworkQuality } from "../network.ts";
import type { Expectation } from "./expectation.ts";

/** The settings of a run. Its faults and operations are in the plan (`plan.ts`). */
export interface PaxosSetup {
  /** The number of bootstrap voters. Nodes are numbered from 1. */
  readonly voters: number;
  /** Nodes that may join later. */
  readonly spares: number;
  readonly quorums: "majority" | { readonly prepare: number; readonly accept: number };
  readonly priorities: readonly number[];
  readonly tickUs: number;
  readonly electionTimeoutTicks: number;
  readonly checkpointEntries: number;
  readonly retainEntries: number;
  readonly cachedBytesMax?: number | undefined;
  readonly chunkBytes: number;
  readonly batchEntriesMax: number;
  readonly inFlightEntriesMax: number;
  readonly queueEntriesMax: number;
  readonly sessionWindow: number;
  readonly sessionsMax: number;
  readonly forward: boolean;
  readonly leaseTicks: number;
  readonly network: NetworkQuality;
  /** The probability that an old message is delivered together with a message that makes it harmful. */
  readonly lateCopies: number;
  readonly syncMeanUs: number;
  readonly processes: number;
  /** How many processes share one session. */
  readonly processesPerSession: number;
  readonly retryMeanUs: number;
  /** Faults begin before this time. Then the liveness phase begins. */
  readonly faultsUntilUs: number;
  /** Whether messages and records are made immutable when a replica hands them out. */
  readonly freezes: boolean;
  /** Whether one node may lose its disk. */
  readonly wipes: boolean;
  readonly expectations: readonly Expectation[];
}
