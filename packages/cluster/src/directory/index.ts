/**
 * The directory: which nodes belong to the cluster, and which of them have replicas of which shard.
 *
 * A group is a replicated log with its replicas. Each shard is one, and so is the directory itself.
 * `apply.ts` changes the directory's state, `mover.ts` moves replicas when nodes join or leave, and
 * `replica-keeper.ts` opens and closes the replicas of one node.
 */

export type { Admission, DirectoryCommand } from "./command.ts";
export { Directory } from "./directory.ts";
export { DirectoryPlacement } from "./directory-placement.ts";
export type { RecordStore } from "./membership/node-record.ts";
export { relationOf, type SeenStart, type Starts } from "./membership/starts.ts";
export { migrationsOf, shardsOf, spareShards } from "./migration-changes.ts";
export {
  DIRECTORY_GROUP,
  type DirectoryState,
  type GroupMove,
  type GroupRecord,
  type GrowthPolicy,
  type Member,
  type MemberState,
  type MigrationRecord,
} from "./state.ts";
