/**
 * `@khonsu/transport-connect/internal`: the parts from which `@khonsu/node` builds a node. They may change in
 * any release.
 *
 * - `clients/server/`: what a node offers to clients. Start at `client-routes.ts`.
 * - `peers/`: the links between nodes. Start at `peer-network.ts`.
 * - `paxos/`: the encoding of the messages between replicas.
 * - `server/`: the port of a node, which serves all protocols. Start at `start-server.ts`.
 * - `flow/`: the pending requests, queues and budgets of links.
 * - `wire/`: the reader of protobuf bytes from other nodes.
 */
export { toConnectError } from "./clients/server/client-error.ts";
export {
  type ClientRoutes,
  type ClientRoutesOptions,
  clientRoutes,
  DEFAULT_CLIENT_LIMITS,
} from "./clients/server/client-routes.ts";
export type { Description } from "./clients/server/client-service.ts";
export { IdleTimer } from "./clients/server/idle-timer.ts";
export type { Authenticator } from "./clients/server/principal.ts";
export { socketAuthorizationOf } from "./clients/server/session-service.ts";
export { TokenFile } from "./clients/server/token-file.ts";
export { SendQueue } from "./flow/send-queue.ts";
export { ACCOUNT_BYTES_MAX, type Backlog } from "./flow/unsent-replies.ts";
export { NodeFlushScheduler } from "./grpc/flush-scheduler.ts";
export { prefixed } from "./grpc/message-reader.ts";
export { EnvelopeEncoder } from "./paxos/envelope-encoder.ts";
export type { ClusterSecret } from "./peers/cluster-secret.ts";
export { fetchIntroduction } from "./peers/fetch-introduction.ts";
export type {
  ClusterIntroduction,
  PeerIdentity,
  PeerLimits,
  PeerNetworkOptions,
  ProtocolRange,
} from "./peers/options.ts";
export { PeerNetwork } from "./peers/peer-network.ts";
export { NO_HANDLERS } from "./peers/peer-stream.ts";
export { SHARD_CHANNEL, serveShardRequest, shardTransport } from "./peers/shard-transport.ts";
export type { PeerEvent } from "./peers/status.ts";
export { expiriesOf } from "./server/certificate.ts";
export { backlogOf, type NodeResponse } from "./server/connect-handler.ts";
export { addressOf, connectionOf, type NodeRequest } from "./server/connection-info.ts";
export type { Rank } from "./server/connection-slots.ts";
export { keepOpenWhile } from "./server/http2-sessions.ts";
export { type RunningServer, startServer } from "./server/start-server.ts";
export type { MessageStream, StreamRoutes } from "./server/stream-routes.ts";
export { readTlsFiles, type TlsIdentity } from "./server/tls.ts";
export { HeldResponses } from "./wire/held-responses.ts";
