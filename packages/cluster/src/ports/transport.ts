/**
 * The interface through which a node sends a request to a replica on another node, and answers those of
 * others.
 */
import type { ShardRequest, ShardResponse } from "./messages.ts";

export interface Transport {
  /**
   * Asks a replica of `shard` on `node`. Rejects if the node cannot be reached or does not answer in time.
   * The node may have carried out the request all the same.
   *
   * @param onProgress may be called when a part of a large answer has arrived, so that the caller waits on
   */
  ask(node: number, shard: number, request: ShardRequest, onProgress?: () => void): Promise<ShardResponse>;
}

/** Answers the requests of other nodes. Never rejects: a failure is an answer too. */
export type Serve = (shard: number, request: ShardRequest) => Promise<ShardResponse>;
