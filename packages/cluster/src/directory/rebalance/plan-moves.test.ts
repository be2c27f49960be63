/** Tests which moves are started first when replicas are lost or nodes are down. */
import { expect, test } from "vitest";
import { admissionOf, bootstrapped } from "../../../test/directory-arbitraries.ts";
import { applyCommand } from "../apply.ts";
import type { DirectoryCommand } from "../command.ts";
import { type DirectoryState, isIntact } from "../state.ts";
import { plannedMoves } from "./plan-moves.ts";
import { targetNodes } from "./target.ts";

const NOBODY: ReadonlySet<number | undefined> = new Set();

function applied(state: DirectoryState, command: DirectoryCommand): DirectoryState {
  const { outcome, state: next } = applyCommand(state, command);
  expect(outcome.kind, JSON.stringify([command, outcome])).toBe("done");
  return next!;
}

/** Executes the planned moves one after the other, calling `onBegin` for each. */
function settle(
  start: DirectoryState,
  onBegin: (move: DirectoryCommand & { kind: "beginMove" }, state: DirectoryState) => void,
): DirectoryState {
  let state = start;
  for (let moves = 0; ; moves++) {
    const [move] = plannedMoves(state, targetNodes(state), NOBODY);
    if (move === undefined) return state;
    expect(moves).toBeLessThan(500);
    onBegin(move, state);
    state = applied(state, move);
    state = applied(state, { kind: "endMove", group: move.group, move: state.groups.get(move.group)!.move! });
  }
}

/** Four nodes, of which the second has returned with an empty disk. */
function withLost(): DirectoryState {
  const four = settle(applied(bootstrapped(3, 32), { kind: "admit", admission: admissionOf(4) }), () => {});
  return applied(four, { kind: "admit", admission: admissionOf(2, 2) });
}

function expectWhole(state: DirectoryState): void {
  for (const { replicas } of state.groups.values()) {
    expect(replicas).toHaveLength(3);
    expect(replicas.every((replica) => isIntact(state, replica))).toBe(true);
  }
}

test("a lost replica that another node replaces is removed only after the replacement has joined", () => {
  const state = applied(withLost(), { kind: "remove", node: 2 });
  const lost = [...state.groups.values()].filter(({ replicas }) => replicas.some(({ node }) => node === 2));
  expect(lost.length).toBeGreaterThan(10);
  let begun = 0;
  const settled = settle(state, ({ add, group, remove }, before) => {
    begun++;
    expect(remove, `group ${group}`).toMatchObject({ node: 2 });
    expect(isIntact(before, remove!)).toBe(false);
    expect(before.members.get(add ?? 0)?.state, `group ${group}`).toBe("active");
  });
  expect(begun).toBe(lost.length);
  expectWhole(settled);
});

test("lost replicas are handled first, and one that returns to its own node is removed beforehand", () => {
  let hasBegunOthers = false;
  const settled = settle(withLost(), ({ add, group, remove }, before) => {
    const isLost = remove !== undefined && !isIntact(before, remove);
    if (!isLost) hasBegunOthers = true;
    else {
      expect(hasBegunOthers && group < 32).toBe(false);
      expect(add).not.toBe(2);
    }
  });
  expectWhole(settled);
});

test("no further move starts to a node that is down, and a lost replica is removed without that node", () => {
  let state = applied(bootstrapped(3, 8), { kind: "admit", admission: admissionOf(4) });
  const target = targetNodes(state);
  const toFour = plannedMoves(state, target, NOBODY);
  expect(toFour.some(({ add }) => add === 4)).toBe(true);
  expect(plannedMoves(state, target, new Set([4])).some(({ add }) => add === 4)).toBe(false);
  state = applied(state, { kind: "admit", admission: admissionOf(2, 2) });
  const planned = plannedMoves(state, targetNodes(state), new Set([4]));
  expect(planned).toHaveLength(9);
  expect(planned.every(({ add, remove }) => add === undefined && remove?.node === 2)).toBe(true);
});
