/**
 * Ports: the interfaces through which the cluster uses parts that are implemented elsewhere.
 *
 * - `consensus.ts`: the replicated log of a shard. `apps/node` implements it with `@khonsu/paxos`.
 * - `transport.ts`: requests from node to node.
 * - `shard-access.ts`: the operations that a session needs from the cluster, on a node or at a remote client.
 * - `messages.ts`: the requests to a shard and its responses, with `advisory-lock-request.ts` and
 *   `claim-request.ts`.
 */

export type {
  Consensus,
  ConsensusStatus,
  GroupAdmin,
  GroupMembership,
  LogApplication,
  OpenConsensus,
  ReplicaIdentity,
  ReplicaStart,
  StartMode,
} from "./consensus.ts";
export {
  type CommitRequest,
  type DigestRequest,
  isSentOnce,
  type KnownOutcome,
  type PreparedSummary,
  type ReadTime,
  type RescueFacts,
  type RescueRequest,
  type ServedResponse,
  type ShardEpoch,
  type ShardRequest,
  type ShardResponse,
  type SharedWith,
  WATCH_TIMEOUT_MS,
} from "./messages.ts";
export type { CommitCoordinator, CommitResult, ShardAccess } from "./shard-access.ts";
export type { Serve, Transport } from "./transport.ts";
