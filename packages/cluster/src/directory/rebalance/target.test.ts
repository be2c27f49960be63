/** Tests that the computed placement spreads replicas evenly and moves few of them when members change. */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { admissionOf, bootstrapped, history, intention } from "../../../test/directory-arbitraries.ts";
import { applyCommand } from "../apply.ts";
import type { DirectoryCommand } from "../command.ts";
import { activeMembers, DIRECTORY_GROUP, type DirectoryState } from "../state.ts";
import { directoryNodes, targetNodes } from "./target.ts";

/** Executes moves like a mover that always succeeds, and returns their number. */
function settle(start: DirectoryState): { state: DirectoryState; moves: number } {
  let state = start;
  const apply = (command: DirectoryCommand) => {
    const { state: next, outcome } = applyCommand(state, command);
    expect(outcome.kind, JSON.stringify([command, outcome])).toBe("done");
    state = next!;
  };
  for (let moves = 0; ; moves++) {
    const move = [...targetNodes(state)].flatMap(([group, nodes]): DirectoryCommand[] => {
      const { replicas } = state.groups.get(group)!;
      const add = nodes.find((node) => !replicas.some((replica) => replica.node === node));
      const remove = replicas.find(({ node }) => !nodes.includes(node));
      return add === undefined && remove === undefined ? [] : [{ kind: "beginMove", group, add, remove }];
    })[0];
    if (move?.kind !== "beginMove") return { state, moves };
    expect(moves).toBeLessThan(500);
    apply(move);
    apply({ kind: "endMove", group: move.group, move: state.groups.get(move.group)!.move! });
  }
}

test("a fourth node takes its share and nothing else moves, even if the target is recomputed after every move", () => {
  const four = applyCommand(bootstrapped(3, 32), {
    kind: "admit",
    admission: { ...admissionOf(4), zone: undefined },
  }).state!;
  const { state, moves } = settle(four);
  const held = [...state.groups.values()].filter(
    ({ group, replicas }) => group !== DIRECTORY_GROUP && replicas.some(({ node }) => node === 4),
  );
  expect(held).toHaveLength(24);
  expect(moves).toBe(24);
});

test("after any membership changes, the requested number of replicas settles on active members", async () => {
  const changes = fc
    .array(intention, { maxLength: 25 })
    .map((list) => list.filter(({ kind }) => !["beginMove", "endMove", "cancelMove", "wipe"].includes(kind)));
  await fc.assert(
    fc.property(fc.constantFrom(bootstrapped(3, 4), bootstrapped(5, 4)), changes, (start, list) => {
      let last = start;
      for (const { after } of history(start, list)) last = after;
      const { state } = settle(last);
      const active = activeMembers(state).map(({ node }) => node);
      for (const { group, replicas } of state.groups.values()) {
        const nodes = replicas.map(({ node }) => node);
        expect(active).toEqual(expect.arrayContaining(nodes));
        if (group !== DIRECTORY_GROUP) expect(nodes).toHaveLength(Math.min(state.replicas, active.length));
      }
    }),
    { numRuns: howMany(8, 30) },
  );
});

test("the directory's replicas stay in place and spread over zones", () => {
  const members = [1, 2, 3, 4, 5, 6].map((node) => ({
    ...admissionOf(node),
    zone: `z${node % 3}`,
    incarnation: 1,
    state: "active" as const,
  }));
  expect(directoryNodes(members.slice(0, 4), [4, 2])).toEqual([2, 4, 3]);
  expect([...directoryNodes(members, [1, 2, 3])].sort()).toEqual([1, 2, 3, 4, 5]);
  expect(directoryNodes(members.slice(0, 2), [])).toEqual([1]);
});
