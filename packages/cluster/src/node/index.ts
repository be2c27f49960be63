/**
 * A node of the cluster: `cluster-node.ts` hosts its replicas and recovers unfinished commits, and
 * `router.ts` finds the replica that can serve a request.
 */
export { ClusterNode, type ClusterNodeOptions } from "./cluster-node.ts";
