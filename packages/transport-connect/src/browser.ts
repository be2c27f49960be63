/**
 * `@khonsu/transport-connect/browser`: the client for browsers. This file and its imports must not need Node.
 */
export { ClusterClient } from "./clients/cluster-client.ts";
export { type BrowserOptions, connectCluster } from "./clients/connect-browser.ts";
export type { TransactionOutcome } from "./clients/outcome.ts";
export type { ClientTimeouts } from "./clients/remote-cluster.ts";
export { TransportError, type TransportErrorCode } from "./errors.ts";
