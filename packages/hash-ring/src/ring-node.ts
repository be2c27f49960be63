/**
 * The nodes of a ring. A node has a permanent id, a weight for its share of the load, and a zone of nodes
 * that may fail together. It has no address, so that a node can change its address without moving data.
 */

/** An integer from 0 to 2^32 − 1 that identifies a node permanently and is never reused. */
export type NodeId = number;

export interface RingNode {
  readonly id: NodeId;
  /** How much of the load this node takes, relative to the others: more than 0, at most 1000. Default: 1. */
  readonly weight?: number;
  /** The failure domain, such as a rack, a room or a region. Default: each node has its own zone. */
  readonly zone?: string;
}

/** A node with its defaults filled in. */
export interface Member {
  readonly id: NodeId;
  readonly weight: number;
  /** Equal for nodes that may fail together. A prefix distinguishes named zones from the default ones. */
  readonly zone: string;
}

const WEIGHT_MAX = 1000;

/**
 * Checks nodes and sorts them by id, so that results do not depend on the order of the argument.
 *
 * @throws RangeError if an id is not an integer from 0 to 2^32 − 1 or occurs twice, or a weight is out of
 *   range
 */
export function membersOf(nodes: readonly RingNode[]): readonly Member[] {
  const members = nodes.map(({ id, weight = 1, zone }) => {
    if (!Number.isInteger(id) || id < 0 || id >= 2 ** 32) {
      throw new RangeError(`A node id must be an integer from 0 to 2^32 - 1, but is ${id}`);
    }
    if (!(weight > 0 && weight <= WEIGHT_MAX)) {
      throw new RangeError(
        `The weight of node ${id} must be above 0 and at most ${WEIGHT_MAX}, but is ${weight}`,
      );
    }
    return { id, weight, zone: zone === undefined ? `node:${id}` : `zone:${zone}` };
  });
  members.sort((a, b) => a.id - b.id);
  for (const [index, member] of members.entries()) {
    if (members[index + 1]?.id === member.id) throw new RangeError(`Node ${member.id} is given twice`);
  }
  return members;
}
