/**
 * The interfaces that the consensus suite needs from the implementation under test and from the test runner.
 */
import type { Consensus, LogApplication } from "@khonsu/cluster";

/** The log of one group: its replicas, and the data that outlives them. It starts empty. */
export interface ConsensusGroup {
  /**
   * The nodes of the replicas, one or more. `open` decides how they run, for example under virtual time or as
   * one process each.
   */
  readonly replicas: readonly number[];
  /**
   * Opens a replica with its existing data and a new application. Called only while the replica is not open.
   */
  open(replica: number, application: LogApplication): Promise<Consensus>;
  /** Simulates killing the process of an open replica. Its handle is not used afterwards. */
  crash(replica: number): Promise<void> | void;
  /** Waits a few milliseconds. Default: real time. */
  pause?(): Promise<void>;
  /** Runs a case. A group under virtual time advances time until the case has settled. Default: awaits it. */
  run?(body: Promise<void>): Promise<void>;
  /** Closes everything that is open and releases all resources. Called once, at the end. */
  dispose?(): Promise<void> | void;
}

/** Cases that an implementation cannot run. There is no other way to skip a case. */
export interface ConsensusSupports {
  /**
   * The implementation calls `save` within a few hundred commands, and `restore` after a crash. Default:
   * true.
   */
  readonly checkpoints?: boolean;
}

export interface ConsensusSuiteOptions {
  /** The test function of any runner: `test` of vitest, of `node:test`, or another. */
  readonly test: (name: string, body: () => Promise<void>) => void;
  /** A new, empty group. */
  readonly factory: () => Promise<ConsensusGroup> | ConsensusGroup;
  readonly supports?: ConsensusSupports;
}
