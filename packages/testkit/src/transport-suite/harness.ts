/**
 * The interfaces that the transport suite needs from the implementation under test and from the test runner.
 */
import type { ShardRequest, ShardResponse, Transport } from "@khonsu/cluster";

/** Handles a request to a shard. It never rejects, but may take any time. */
export type Serve = (shard: number, request: ShardRequest) => Promise<ShardResponse>;

/** Nodes that can reach each other. The network starts empty, and nodes are numbered from 1. */
export interface TransportNetwork {
  /** Starts a node. If it ran before, the others must find it again. */
  start(node: number, serve: Serve): Promise<Transport>;
  /** Simulates killing the process of a node. Its transport is not used afterwards. */
  stop(node: number): Promise<void> | void;
  /**
   * Runs a case. A network under virtual time advances time until the case has settled. Default: awaits it.
   */
  run?(body: Promise<void>): Promise<void>;
  /** Closes everything that is open. Called once, at the end. */
  dispose?(): Promise<void> | void;
}

export interface TransportSuiteOptions {
  /** The test function of any runner: `test` of vitest, of `node:test`, or another. */
  readonly test: (name: string, body: () => Promise<void>) => void;
  readonly factory: () => Promise<TransportNetwork> | TransportNetwork;
  /**
   * The size of the largest value that is sent, in bytes. Default: 2 MiB. A response to a scan of a shard has
   * at most one page, which is 1 MiB.
   */
  readonly largestBytes?: number;
}

/** The body of one test case, given `largestBytes` of the options. */
export type Case = (network: TransportNetwork, largestBytes: number) => Promise<void>;

/** Test cases by name. */
export type Cases = Readonly<Record<string, Case>>;
