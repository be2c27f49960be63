/**
 * Queries the nodes with replicas of a group for the group's state, and asks its leader to change its
 * members. Nodes that do not respond are ignored.
 */
import type { CallNode } from "../directory.ts";
import type { GroupChange, GroupView } from "../request.ts";
import { type GroupRecord, replicasIn } from "../state.ts";

/** A group as its leader describes it. */
export interface Led {
  readonly leader: number;
  readonly view: GroupView;
}

export class GroupAccess {
  readonly #call: CallNode;

  constructor(call: CallNode) {
    this.#call = call;
  }

  /**
   * Finds the leader of a group. Resolves with undefined if no node claims to lead. If two do, one is stale.
   */
  async inspect(record: GroupRecord): Promise<Led | undefined> {
    const nodes = replicasIn(record).map(({ node }) => node);
    const views = await Promise.all(
      nodes.map(async (node) => ({ leader: node, view: await this.view(node, record.group) })),
    );
    for (const { leader, view } of views) if (view?.isLeader) return { leader, view };
    return undefined;
  }

  /**
   * Queries a node about its replica of a group. Resolves with undefined if it has none or cannot be reached.
   */
  async view(node: number, group: number): Promise<GroupView | undefined> {
    try {
      const response = await this.#call(node, { kind: "inspect", group });
      return response.kind === "group" ? response : undefined;
    } catch {
      return undefined;
    }
  }

  /**
   * Resolves with whether the leader has made the change. If not, the change may still happen, so the caller
   * has to check again.
   */
  async change(group: number, leader: number, change: GroupChange): Promise<boolean> {
    try {
      return (await this.#call(leader, { kind: "changeGroup", group, change })).kind === "groupChanged";
    } catch {
      return false;
    }
  }
}
