/**
 * `@khonsu/storage-level/acceptor-log`: the consensus logs of a node, on LevelDB.
 *
 * Start at `acceptor-log.ts`, which opens the database. A group here is a Paxos group, such as the replicas
 * of one shard. `group-log.ts` is the log of one replica, and `group-commit.ts` combines the writes of all
 * groups into synced batches.
 */
export type { LevelDatabase } from "../database.ts";
export type { BatchOperation } from "../write-batch.ts";
export { type AcceptorLogOptions, LevelAcceptorLog } from "./acceptor-log.ts";
