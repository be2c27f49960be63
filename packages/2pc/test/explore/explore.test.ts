/**
 * Searches every reachable state of the small models, and checks that no state violates an invariant of the
 * protocol.
 */

import { isLong, someOf } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { SMALL } from "./configurations.ts";
import { explore } from "./explorer.ts";
import { World } from "./world.ts";

const STATES_MAX = 200_000;

test.each(someOf(Object.entries(SMALL), 20))(
  "every reachable state satisfies the invariants: %s",
  (_, configuration) => {
    const { violation, states } = explore(new World(configuration), STATES_MAX);
    expect(violation).toBeUndefined();
    expect(states).toBeGreaterThan(1000);
  },
  120_000,
);

test("the exploration reaches committed, aborted, expired and in-doubt states", () => {
  const world = new World(SMALL["two participants, home's floor"]!);
  const reports = new Set<string>();
  const model = {
    initial: world.initial,
    key: world.key.bind(world),
    steps: world.steps.bind(world),
    check: (state: typeof world.initial) => {
      for (const report of world.reportsOf(state)) reports.add(report);
      // A message ends the search.
      return !isLong && reports.size === 4 ? "all are reached" : undefined;
    },
  };
  explore(model, STATES_MAX);
  expect([...reports].sort()).toEqual(["aborted", "committed", "expired", "inDoubt"]);
});
