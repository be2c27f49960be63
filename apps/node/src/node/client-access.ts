/**
 * Gives clients access to a node: it authenticates them, limits their requests, and connects them to the
 * cluster.
 */
import { ClusterError, type ClusterMember } from "@khonsu/cluster";
import type { DirectoryState } from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import {
  type ClientRoutes,
  clientRoutes,
  DEFAULT_CLIENT_LIMITS,
  type Description,
  TokenFile,
} from "@khonsu/transport-connect/internal";
import type { Closers } from "./closers.ts";
import type { NodeConfig } from "./config/schema.ts";
import { usableHeapBytes } from "./heap.ts";
import { memoryLimit } from "./memory-limit.ts";
import type { Telemetry } from "./metrics/telemetry.ts";
import { type ResourceGuard, withResourceGuard } from "./resource-guard.ts";

/** @throws TransportError `KHONSU_INVALID_OPTION` */
export function clientAccess(
  config: NodeConfig,
  { node, directory }: ClusterMember,
  { log, meter }: Telemetry,
  isServing: () => boolean,
  authenticate: TokenFile | undefined,
  resources: ResourceGuard,
): ClientRoutes {
  const { browserOrigins, limits, tls } = config;
  const bytesMax = requestBytesMax(config);
  const { heldBytesMax, callBytesTotalMax, replyBytesMax } = DEFAULT_CLIENT_LIMITS;
  return clientRoutes({
    shards: meter.shards(node.router),
    coordinator: meter.coordinator(withResourceGuard(node, resources)),
    clock: node.clock,
    runtime: systemRuntime,
    describe: () => describe(config, directory.state),
    leaderOf: (shard) => node.replicaOf(shard)?.consensus.status().leader,
    authenticate,
    needsCertificate: tls?.clientCa !== undefined,
    origins: browserOrigins,
    limits: {
      callsMax: limits.requestsInFlight,
      // This is less than the listener's limit, which also counts the frame around a request.
      callBytesMax: limits.messageBytes - 64 * 1024,
      requestBytesTotalMax: bytesMax,
      callBytesTotalMax: Math.min(callBytesTotalMax, bytesMax),
      replyBytesMax: Math.min(replyBytesMax, bytesMax),
      heldBytesMax: Math.min(heldBytesMax, bytesMax),
    },
    isServing,
    onFailure: (what, err) => log.error({ what, err }, "a client request failed unexpectedly"),
  });
}

/**
 * The maximum number of bytes of client requests and responses in memory, per protocol. Decoding and encoding
 * take several times as much, so it is a small share of the node's memory.
 */
export function requestBytesMax({ limits }: NodeConfig): number {
  return Math.max(2 * limits.messageBytes, Math.min(2 ** 30, Math.floor(memoryLimit() / 32)));
}

/**
 * The maximum size of the replies that wait for their callers. Those of an app are strings, so the heap
 * limits them too.
 */
export function unsentBytesMax({ limits }: NodeConfig): number {
  const share = Math.floor(Math.min(2 ** 30, memoryLimit() / 8, usableHeapBytes() / 4));
  return Math.max(2 * limits.messageBytes, share);
}

/** @throws ClusterError `KHONSU_UNAVAILABLE` while this node does not know its cluster */
function describe({ node }: NodeConfig, state: DirectoryState | undefined): Description {
  if (state === undefined) {
    throw new ClusterError("KHONSU_UNAVAILABLE", `Node ${node} does not know its cluster yet`, {
      retryable: true,
    });
  }
  const { clusterId, delimiter, members } = state;
  const there = [...members.values()].filter((member) => member.state !== "gone");
  return { clusterId, node, delimiter, members: there.map(({ node, address }) => ({ node, address })) };
}

/**
 * The authenticator for client tokens; undefined if no token is required.
 * @throws TransportError `KHONSU_TOKENS_INVALID`
 */
export function authenticatorOf(
  { tokens }: NodeConfig,
  log: Telemetry["log"],
  closers: Closers,
): TokenFile | undefined {
  if (tokens === undefined) return undefined;
  const file = new TokenFile({
    path: tokens,
    onFailure: (err) =>
      log.error({ err }, "the changed token file cannot be used; tokens that were not removed remain valid"),
  });
  closers.defer(() => file.close());
  return file;
}
