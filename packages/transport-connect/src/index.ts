/**
 * `@khonsu/transport-connect`: the client of a cluster. Start at `clients/cluster-client.ts`. What a node
 * needs is in `internal.ts`.
 */
export { type ClientOptions, ClusterClient } from "./clients/cluster-client.ts";
export { type ClientTls, type ConnectOptions, connectCluster } from "./clients/connect-cluster.ts";
export type { TransactionOutcome } from "./clients/outcome.ts";
export type { ClientTimeouts } from "./clients/remote-cluster.ts";
export { TransportError, type TransportErrorCode } from "./errors.ts";
export { decodeEnvelope, encodeEnvelope } from "./paxos/envelope-codec.ts";
export type { NodeResponse } from "./server/connect-handler.ts";
export type { NodeRequest } from "./server/connection-info.ts";
