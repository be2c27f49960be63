import { expect, test } from "vitest";
import type { TransactionId } from "./transaction-id.ts";
import { TransactionMap } from "./transaction-map.ts";

test("ids with the same start timestamp can be deleted one by one in any order", () => {
  const ids = [1, 2, 3].map((random): TransactionId => ({ birth: 5, random, home: 0 }));
  for (const deleted of ids) {
    const map = new TransactionMap<number>();
    for (const id of ids) map.set(id, id.random);
    expect([map.delete(deleted), map.delete(deleted), map.size]).toEqual([true, false, 2]);
    const others = ids.filter((id) => id !== deleted);
    expect(ids.map((id) => map.get(id))).toEqual(ids.map((id) => (id === deleted ? undefined : id.random)));
    expect([...map.values()].sort()).toEqual(others.map(({ random }) => random));
  }
});
