/** Tests which tokens a node gets for its weight (HR-2). */
import { expect, test } from "vitest";
import { membersOf } from "./ring-node.ts";
import { DEFAULT_VIRTUAL_NODES, placeVirtualNodes } from "./virtual-node.ts";

const tokensOf = (weight: number) => [...placeVirtualNodes(membersOf([{ id: 7, weight }]), 100).tokens];

test("HR-2: raising a node's weight keeps its tokens and adds more", () => {
  const light = tokensOf(0.5);
  const heavy = new Set(tokensOf(2));
  expect(light).toHaveLength(50);
  expect(heavy.size).toBe(200);
  expect(light.every((token) => heavy.has(token))).toBe(true);
});

test("a node with the smallest weight still has a virtual node", () => {
  expect(tokensOf(0.0001)).toHaveLength(1);
});

test("tokens are in ascending order, and the lower id comes first when two nodes share a token", () => {
  // Among 180,000 virtual nodes about four tokens collide, and the collisions are deterministic.
  const { tokens, owners } = placeVirtualNodes(membersOf([{ id: 1 }, { id: 2 }, { id: 3 }]), 60_000);
  expect(tokens.findIndex((token, point) => point > 0 && token < tokens[point - 1]!)).toBe(-1);
  let shared = 0;
  for (let point = 1; point < tokens.length; point += 1) {
    if (tokens[point] !== tokens[point - 1]) continue;
    shared += 1;
    expect(owners[point]! >= owners[point - 1]!).toBe(true);
  }
  expect(shared).toBeGreaterThan(0);
});

// Pairs of ids found by search that shared 941, 617 and 425 tokens when id and number were hashed directly.
test.each([
  [2_376_946_111, 2_489_123_230],
  [29_804_836, 1_224_866_848],
  [3_408_679_195, 2_360_550_051],
])("nodes %i and %i share no more tokens than expected by chance", (one, other) => {
  const { tokens } = placeVirtualNodes(membersOf([{ id: one }, { id: other }]), DEFAULT_VIRTUAL_NODES);
  expect(new Set(tokens).size).toBeGreaterThanOrEqual(2 * DEFAULT_VIRTUAL_NODES - 2);
});
