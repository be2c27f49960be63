/**
 * The ranges of tokens that each node owns, and the ranges that change their owner between two rings. Tests
 * measure the balance and stability of the ring with them. A cluster moves shards and not ranges.
 */
import { TOKEN_COUNT, type Token } from "../src/hash.ts";
import type { HashRing } from "../src/hash-ring.ts";
import type { NodeId } from "../src/ring-node.ts";

/** The tokens from `start` to `end`, inclusive. No range wraps around the end of the ring. */
export interface TokenRange {
  readonly start: Token;
  readonly end: Token;
  readonly owner: NodeId;
}

/** A range of tokens that has a different owner in the new ring. */
export interface RangeMovement {
  readonly start: Token;
  readonly end: Token;
  readonly from: NodeId;
  readonly to: NodeId;
}

/** All ranges in token order, without gaps or overlaps. Neighbours may have the same owner. */
export function tokenRanges(ring: HashRing): readonly TokenRange[] {
  const { tokens } = ring.points;
  const ranges: TokenRange[] = [];
  let start = 0;
  for (let point = 0; point < tokens.length; point += 1) {
    const end = tokens[point]!;
    if (end < start) continue; // a second virtual node on the same token owns nothing
    ranges.push({ start, end, owner: ring.memberAt(point).id });
    start = end + 1;
  }
  if (start < TOKEN_COUNT) ranges.push({ start, end: TOKEN_COUNT - 1, owner: ring.memberAt(0).id });
  return ranges;
}

/** How many tokens each node owns, keyed and ordered by id. The sum is 2^32. */
export function ownedTokens(ring: HashRing): ReadonlyMap<NodeId, number> {
  const owned = new Map(ring.members.map(({ id }) => [id, 0]));
  for (const { start, end, owner } of tokenRanges(ring))
    owned.set(owner, owned.get(owner)! + (end - start + 1));
  return owned;
}

/** The ranges that change owner from `before` to `after`, in token order. */
export function rangeMovements(before: HashRing, after: HashRing): readonly RangeMovement[] {
  const old = tokenRanges(before);
  const movements: RangeMovement[] = [];
  let at = 0;
  for (const range of tokenRanges(after)) {
    let start = range.start;
    while (start <= range.end) {
      while (old[at]!.end < start) at += 1;
      const end = Math.min(old[at]!.end, range.end);
      if (old[at]!.owner !== range.owner)
        movements.push({ start, end, from: old[at]!.owner, to: range.owner });
      start = end + 1;
    }
  }
  return movements;
}
