/**
 * Sessions: the client side of the cluster.
 *
 * A session runs transactions, each of which sees everything that the earlier ones read and wrote. A
 * transaction reads from the shards and keeps its writes in memory; `commit.ts` then asks the shards to
 * certify both. `attempts.ts` retries the body after a conflict. `cluster-watch.ts` follows other clients'
 * commits.
 */

export type { Consistency } from "@khonsu/core";
export type { TransferOptions } from "@khonsu/core/tables";
export type { ClusterTransactOptions } from "./attempts.ts";
export { ClusterSession } from "./cluster-session.ts";
export { type ClusterIndex, ClusterTable } from "./cluster-table.ts";
export { ClusterTransaction } from "./cluster-transaction.ts";
export type { SessionPosition } from "./seen-times.ts";
export type { ClusterSessionOptions, ClusterTransactionOptions, ConnectionState } from "./session-host.ts";
export { Upload, type UploadOptions } from "./uploads/upload.ts";
export {
  type ClusterChange,
  type ClusterCommitEvent,
  ClusterWatch,
  type ClusterWatchOptions,
} from "./watch/cluster-watch.ts";
export type { WatchPosition, WatchStart } from "./watch/watch-position.ts";
