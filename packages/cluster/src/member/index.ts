/**
 * A member: a node of a cluster whose nodes may change. `cluster-member.ts` combines the node with the
 * directory, the mover of replicas and the key migrations.
 */
export { ClusterMember } from "./cluster-member.ts";
export type { ClusterMemberOptions } from "./cluster-member-options.ts";
