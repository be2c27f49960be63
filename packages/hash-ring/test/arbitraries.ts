/**
 * Random rings for property tests. They have few nodes and zones, so that the tests reach all corner cases.
 */
import * as fc from "fast-check";
import type { RingNode } from "../src/ring-node.ts";

export const token = fc.integer({ min: 0, max: 2 ** 32 - 1 });

/** One to ten nodes with irregular ids. Some share a zone, some have none, and some have other weights. */
export const nodes: fc.Arbitrary<RingNode[]> = fc.uniqueArray(
  fc.record(
    {
      id: fc.oneof(fc.integer({ min: 0, max: 40 }), token),
      weight: fc.constantFrom(0.25, 0.5, 1, 2, 3),
      zone: fc.constantFrom("a", "b", "c"),
    },
    { requiredKeys: ["id"] },
  ),
  { selector: ({ id }) => id, minLength: 1, maxLength: 10 },
);

/** The requested number of equal nodes, numbered from 1. */
export function equalNodes(count: number): RingNode[] {
  return Array.from({ length: count }, (_, index) => ({ id: index + 1 }));
}
