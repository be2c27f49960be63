/**
 * Replicas: one shard on one node, between the requests of clients and the replicated log.
 *
 * `shard-replica.ts` serves requests and `shard-log.ts` applies the log to the state machine of `shard/`. Two
 * queues collect the log's input: `certifications.ts` and `acknowledgements.ts`. The leader also keeps old
 * versions for readers (`snapshot-leases.ts`) and removes those that no reader needs (`threshold-keeper.ts`).
 */

export { DEFAULT_TIMEOUTS, type SessionTimeouts } from "./shard-replica.ts";
export { DEFAULT_RETENTION, type Retention } from "./threshold-keeper.ts";
