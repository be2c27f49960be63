/**
 * Assembles everything that a node offers to clients, as routes for its listener. Start here to read the
 * server side of the client protocol.
 */
import type { ConnectRouter } from "@connectrpc/connect";
import type { CommitCoordinator } from "@khonsu/cluster";
import type { HybridClock, ShardAccess } from "@khonsu/cluster/internal";
import { type Runtime, systemRuntime } from "@khonsu/core";
import { Budget } from "../../flow/budget.ts";
import { Health } from "../../gen/grpc/health/v1/health_pb.ts";
import { ClientService } from "../../gen/khonsu/client/v1/client_pb.ts";
import { KhonsuService } from "../../gen/khonsu/client/v1/khonsu_pb.ts";
import { resolveLimits } from "../../server/limits.ts";
import type { StreamRoutes } from "../../server/stream-routes.ts";
import { HeldResponses } from "../../wire/held-responses.ts";
import { RequestMemory } from "./call-memory.ts";
import {
  DEFAULT_STREAM_LIMITS,
  type Description,
  registerClientService,
  type StreamLimits,
} from "./client-service.ts";
import { type GuardOptions, guarded } from "./guard.ts";
import { registerHealth } from "./health.ts";
import { registerKhonsuService } from "./khonsu-service.ts";
import { LeaderHintFeed } from "./leader-hint-feed.ts";
import { type Authenticator, allowAnybody } from "./principal.ts";
import { registerReflection } from "./reflection.ts";
import { DEFAULT_DISPATCHER_LIMITS, type DispatcherLimits, RequestDispatcher } from "./request-dispatcher.ts";
import { DEFAULT_REQUEST_LIMITS, type RequestLimits, RequestValidator } from "./request-validator.ts";
import { serveSessions } from "./session-service.ts";

export interface ClientLimits extends RequestLimits, DispatcherLimits, StreamLimits {
  /** The maximum number of operations in one Transact. Default 10,000. */
  readonly operationsMax: number;
  /**
   * The maximum number of open scans and watches of `KhonsuService`, and of watches of the health service.
   * Default 1,024 each.
   */
  readonly openStreamsMax: number;
  /**
   * The maximum number of concurrent requests from all clients, including sessions and streams. Default
   * 4,096.
   */
  readonly requestsMax: number;
  /**
   * The maximum bytes of all requests and responses in memory at a time, excluding sessions. A single call
   * may exceed it when no other is running. Default 256 MiB.
   */
  readonly requestBytesTotalMax?: number;
  /** The maximum bytes of large responses that wait to be fetched in pieces. Default 256 MiB. */
  readonly heldBytesMax?: number;
}

export const DEFAULT_CLIENT_LIMITS: Required<ClientLimits> = Object.freeze({
  ...DEFAULT_REQUEST_LIMITS,
  ...DEFAULT_DISPATCHER_LIMITS,
  ...DEFAULT_STREAM_LIMITS,
  operationsMax: 10_000,
  openStreamsMax: 1024,
  requestsMax: 4096,
  requestBytesTotalMax: 256 * 1024 * 1024,
  heldBytesMax: 256 * 1024 * 1024,
});

export interface ClientRoutesOptions {
  /** Sends requests to shards: the node's router. */
  readonly shards: ShardAccess;
  /** Coordinates commits: the node's coordinator. */
  readonly coordinator: CommitCoordinator;
  readonly clock: HybridClock;
  /** Default: the system runtime. */
  readonly runtime?: Runtime;
  /** Describes the cluster to clients. Called once per client. */
  readonly describe: () => Description;
  /**
   * The node that leads a shard, as far as this node knows. Clients contact it directly. Default: never
   * known.
   */
  readonly leaderOf?: (shard: number) => number | undefined;
  /** Decides which clients may connect. Default: all. */
  readonly authenticate?: Authenticator | undefined;
  /** Whether clients also need a certificate signed by the server's `clientCa`. Default: no. */
  readonly needsCertificate?: boolean;
  /** Origins of web pages that may call, or "*". Default: none. */
  readonly origins?: readonly string[];
  readonly limits?: Partial<ClientLimits>;
  /** Whether the node is serving, for its health service. Default: always. */
  readonly isServing?: () => boolean;
  /** Receives errors without a code, for logging. Default: none. */
  readonly onFailure?: (what: string, error: unknown) => void;
}

/** Registers services with Connect's router, and sessions with the streams that are served without it. */
export type ClientRoutes = (router: ConnectRouter, streams: StreamRoutes) => void;

/** @throws TransportError `KHONSU_INVALID_OPTION` for a limit out of range */
export function clientRoutes(options: ClientRoutesOptions): ClientRoutes {
  const { shards, coordinator, clock, describe, runtime = systemRuntime, origins = [] } = options;
  const {
    authenticate: authenticator = allowAnybody,
    needsCertificate = false,
    isServing = () => true,
    leaderOf = () => undefined,
    onFailure = () => {},
  } = options;
  const limits = resolveLimits<Required<ClientLimits>>(DEFAULT_CLIENT_LIMITS, options.limits);
  const { placement } = shards;
  const validator = new RequestValidator(placement, limits);
  const held = new HeldResponses({ runtime, bytesMax: limits.heldBytesMax });
  const smallBytes = Math.min(2 ** 20, limits.replyBytesMax / 4);
  const dispatcher = new RequestDispatcher({
    shards,
    coordinator,
    validator,
    limits,
    held,
    smallBytes,
    onFailure,
  });
  const requests = new Budget(
    limits.requestsMax,
    (used) => `Cannot serve the request: ${used} client requests are in progress`,
  );
  const memory = new RequestMemory(limits.requestBytesTotalMax);
  const guard: GuardOptions = { authenticator, needsCertificate, origins, requests, memory };
  const leaders = new LeaderHintFeed({ placement, leaderOf, describe, runtime });
  const common = { clock, runtime, authenticator, onFailure };
  return (router, streams) => {
    serveSessions(streams, { ...common, dispatcher, guard, leaders, limits });
    guarded(router, guard, () => {
      registerClientService(router, { ...common, dispatcher, placement, describe, limits });
      const { operationsMax, openStreamsMax: streamsMax } = limits;
      registerKhonsuService(router, { ...common, shards, coordinator, operationsMax, streamsMax });
      registerReflection(router, [KhonsuService, ClientService, Health]);
    });
    const services = [KhonsuService.typeName, ClientService.typeName];
    const health = { services, isServing, runtime, streamsMax: limits.openStreamsMax };
    guarded(router, guard, () => registerHealth(router, health), true);
  };
}
