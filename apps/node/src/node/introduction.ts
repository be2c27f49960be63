/** The cluster information that a node sends to a joining node. */
import type { DirectoryState } from "@khonsu/cluster/internal";
import type { ClusterIntroduction, TokenFile } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "./config/schema.ts";
import { authenticatesClients } from "./security/exposure.ts";

/** @throws Error while the node does not know its cluster */
export function introductionTo(
  config: NodeConfig,
  state: DirectoryState | undefined,
  tokens?: Pick<TokenFile, "hashedText">,
): ClusterIntroduction {
  if (state === undefined)
    throw new Error("The node does not know its cluster yet: start its other nodes first");
  const members = [...state.members.values()];
  return {
    cluster: config.cluster,
    members: members
      .filter((member) => member.state === "active")
      .map(({ address, node }) => ({ address, node })),
    asksClients: authenticatesClients(config),
    ...(tokens !== undefined && { tokens: tokens.hashedText() }),
    freeNumber: Math.max(...members.map(({ node }) => node)) + 1,
  };
}
