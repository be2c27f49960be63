/**
 * Tests that the token ranges cover the ring, and which of them change their owner when a node joins or
 * leaves (HR-2).
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { HashRing } from "../src/hash-ring.ts";
import type { RingNode } from "../src/ring-node.ts";
import { nodes, token } from "./arbitraries.ts";
import { ownedTokens, rangeMovements, tokenRanges } from "./token-range.ts";

const ringOf = (some: readonly RingNode[]) => new HashRing(some, { virtualNodes: 8 });

test("ranges cover the ring without gaps or overlaps, each with its owner", async () => {
  await fc.assert(
    fc.property(nodes, (some) => {
      const ring = ringOf(some);
      let next = 0;
      for (const { start, end, owner } of tokenRanges(ring)) {
        expect(start).toBe(next);
        expect([ring.ownerOf(start), ring.ownerOf(end)]).toEqual([owner, owner]);
        next = end + 1;
      }
      expect(next).toBe(2 ** 32);
      expect([...ownedTokens(ring).values()].reduce((a, b) => a + b, 0)).toBe(2 ** 32);
    }),
  );
});

test("a token is in a movement if and only if its owner changes, and the movement names both owners", async () => {
  await fc.assert(
    fc.property(nodes, nodes, fc.array(token), (before, after, tokens) => {
      const [old, next] = [ringOf(before), ringOf(after)];
      const movements = rangeMovements(old, next);
      for (const at of [...tokens, ...old.points.tokens, ...next.points.tokens]) {
        const found = movements.filter(({ start, end }) => start <= at && at <= end);
        const [from, to] = [old.ownerOf(at), next.ownerOf(at)];
        expect(found.map((m) => [m.from, m.to])).toEqual(from === to ? [] : [[from, to]]);
      }
    }),
  );
});

test("HR-2: when a node joins or leaves, ranges move only to or from that node", async () => {
  await fc.assert(
    fc.property(nodes, (some) => {
      fc.pre(some.length > 1);
      const joining = some.at(-1)!.id;
      const [without, all] = [ringOf(some.slice(0, -1)), ringOf(some)];
      for (const { to } of rangeMovements(without, all)) expect(to).toBe(joining);
      for (const { from } of rangeMovements(all, without)) expect(from).toBe(joining);
    }),
  );
});
