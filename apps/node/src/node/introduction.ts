/** The cluster information that a node sends to a joining node. */
import type { DirectoryState } from "@khonsu/cluster/internal";
import type { ClusterIntroduction } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "./config/schema.ts";

/** @throws Error while the node does not know its cluster */
export function introductionTo(
  { cluster, tls, tokens }: NodeConfig,
  state: DirectoryState | undefined,
): ClusterIntroduction {
  if (state === undefined)
    throw new Error("The node does not know its cluster yet: start its other nodes first");
  const members = [...state.members.values()];
  return {
    cluster,
    members: members
      .filter((member) => member.state === "active")
      .map(({ address, node }) => ({ address, node })),
    asksClients: tokens !== undefined || tls?.clientCa !== undefined,
    freeNumber: Math.max(...members.map(({ node }) => node)) + 1,
  };
}
