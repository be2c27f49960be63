/**
 * The interface through which a node sends a request to a replica on another node, and serves other nodes'
 * requests.
 */
import type { ShardRequest, ShardResponse } from "./messages.ts";

export interface Transport {
  /**
   * Calls a replica of `shard` on `node`. Rejects if the node cannot be reached or does not respond in time.
   * The node may still have executed the request.
   *
   * @param onProgress may be called when a part of a large response has arrived, so that the caller keeps
   * waiting
   */
  ask(node: number, shard: number, request: ShardRequest, onProgress?: () => void): Promise<ShardResponse>;
}

/** Serves other nodes' requests. Never rejects: a failure is also a response. */
export type Serve = (shard: number, request: ShardRequest) => Promise<ShardResponse>;
