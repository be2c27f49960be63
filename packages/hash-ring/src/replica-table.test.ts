import { expect, test } from "vitest";
import { HashRing } from "./hash-ring.ts";
import { ReplicaTable } from "./replica-table.ts";

test("a node that has received a shard can still receive each of the others", () => {
  const ring = new HashRing([{ id: 1 }, { id: 2 }]);
  const table = new ReplicaTable(ring, { shardCount: 2, replicas: 1, loadFactor: 1 });
  table.add(0, 1);
  table.add(1, 1);
  table.move(0, 1, 2);
  expect(table.movable(1, 2, new Set())).toBe(1);
});
