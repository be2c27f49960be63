/**
 * Virtual nodes: each node has many tokens on the ring, so its share of the ring is close to its weight, and
 * many other nodes take over its ranges when it leaves (Karger et al. 1997; Dynamo, SOSP 2007, §4.2).
 *
 * The tokens of a node depend only on its id. With a larger weight it keeps its tokens and gets more. So if a
 * node joins, leaves or changes its weight, only the ranges that it gains or loses change their owner (HR-2).
 */
import { HashSeed, hashIntegers } from "./hash.ts";
import type { Member } from "./ring-node.ts";

/**
 * The number of virtual nodes for a node with weight 1. The share of a node varies around the mean by about
 * one part in the square root of this; 1024 keeps the heaviest of 64 equal nodes within 1.15 times the mean,
 * and 10 nodes take 80 KiB.
 */
export const DEFAULT_VIRTUAL_NODES = 1024;

/** All virtual nodes in token order, as two parallel arrays. */
export interface VirtualNodes {
  readonly tokens: Uint32Array;
  /** Index into the members of the ring. */
  readonly owners: Uint32Array;
}

/** How many virtual nodes a member gets: its weight times `perWeight`, at least one. */
export function virtualNodeCount(member: Member, perWeight: number): number {
  return Math.max(1, Math.round(member.weight * perWeight));
}

/**
 * Places the virtual nodes of all members. If two have the same token, it belongs to the node with the lower
 * id: members are sorted by id, and the sort below puts the lower index first.
 *
 * The id and the number of a virtual node are each hashed before they are hashed together, because XXH32 is
 * nearly linear for short inputs. Without that, one pair of ids in two million would share up to nine tenths
 * of its tokens, and the higher id would own only the rest.
 */
export function placeVirtualNodes(members: readonly Member[], perWeight: number): VirtualNodes {
  const counts = members.map((member) => virtualNodeCount(member, perWeight));
  const total = counts.reduce((sum, count) => sum + count, 0);
  const largest = counts.reduce((max, count) => Math.max(max, count), 0);
  const numbers = Array.from({ length: largest }, (_, number) =>
    hashIntegers([number], HashSeed.virtualNode),
  );
  // Token and owner packed into one number below 2^53, which a typed array sorts without a comparison
  // function.
  const packed = new Float64Array(total);
  let next = 0;
  for (const [index, member] of members.entries()) {
    const id = hashIntegers([member.id], HashSeed.virtualNode);
    for (let number = 0; number < counts[index]!; number += 1) {
      const token = hashIntegers([id, numbers[number]!], HashSeed.virtualNode);
      packed[next] = token * MEMBER_COUNT_MAX + index;
      next += 1;
    }
  }
  packed.sort();
  const tokens = new Uint32Array(total);
  const owners = new Uint32Array(total);
  for (let point = 0; point < total; point += 1) {
    const token = Math.floor(packed[point]! / MEMBER_COUNT_MAX);
    tokens[point] = token;
    owners[point] = packed[point]! - token * MEMBER_COUNT_MAX;
  }
  return { tokens, owners };
}

/** A safe integer has room for a 32-bit token and a number below this. */
export const MEMBER_COUNT_MAX = 2 ** 20;
