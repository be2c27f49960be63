/** Tests which changes a sweep requests for a group that has no move in progress and is led by node 1. */
import { expect, test } from "vitest";
import { admissionOf, bootstrapped } from "../../../test/directory-arbitraries.ts";
import { applyCommand } from "../apply.ts";
import type { DirectoryCommand } from "../command.ts";
import type { GroupChange } from "../request.ts";
import type { DirectoryState } from "../state.ts";
import { GroupAccess } from "./group-access.ts";
import { GroupSweep } from "./group-sweep.ts";

const state = bootstrapped(3, 1);
const moving = applyCommand(applyCommand(state, { kind: "admit", admission: admissionOf(4) }).state, {
  kind: "beginMove",
  group: 0,
  add: 4,
  remove: undefined,
}).state!;
const replica = (node: number) => ({ node, incarnation: 1 });

interface Situation {
  readonly voters?: readonly number[];
  readonly wanted?: number;
  readonly stopping?: number;
  readonly newest?: DirectoryState;
}

/** The changes that one round requests from the group's leader and from the directory. */
async function swept({ voters = [1, 2, 3], wanted = 1, stopping, newest = state }: Situation) {
  const asked: (GroupChange | DirectoryCommand)[] = [];
  const groups = new GroupAccess(async (node, request) => {
    if (request.kind === "changeGroup") {
      expect(node).toBe(1);
      asked.push(request.change);
      return { kind: "groupChanged" };
    }
    const view = { voters: voters.map(replica), learners: [], isStopping: node === stopping };
    return { kind: "group", isLeader: node === 1, ...view };
  });
  const propose = async (command: DirectoryCommand) => asked.push(command) > 0;
  const sweep = new GroupSweep({
    runtime: { now: () => 0 },
    groups,
    state: () => newest,
    wantedLeader: () => wanted,
    propose,
  });
  const isInOrder = await sweep.next(state);
  return { asked, isInOrder };
}

const removal = { kind: "beginMove", group: 0, add: undefined, remove: replica(3) };

test.each<[string, Situation, readonly unknown[]]>([
  ["nothing for a group in its target state", {}, []],
  [
    "removal of a replica that is not listed",
    { voters: [1, 2, 3, 4] },
    [{ kind: "remove", replica: replica(4) }],
  ],
  ["replacement of a replica that the group has lost", { voters: [1, 2] }, [removal]],
  ["nothing if a move has begun meanwhile", { voters: [1, 2, 3, 4], newest: moving }, []],
  ["a leadership transfer to the preferred node", { wanted: 2 }, [{ kind: "transfer", replica: replica(2) }]],
  ["nothing if the preferred node is about to stop", { wanted: 2, stopping: 2 }, []],
])("a sweep requests %s", async (_name, situation, changes) => {
  expect((await swept(situation)).asked).toEqual(changes);
});

test("only a group in its target state counts as in order, which lets later sweeps run less often", async () => {
  expect((await swept({})).isInOrder).toBe(true);
  for (const situation of [{ voters: [1, 2] }, { newest: moving }, { wanted: 2 }, { wanted: 2, stopping: 2 }])
    expect((await swept(situation)).isInOrder).toBe(false);
});

test("a preferred node that was unreachable leads again only ten seconds later", async () => {
  let now = 0;
  const transfers: number[] = [];
  const groups = new GroupAccess(async (node, request) => {
    const { kind } = request;
    // Its replica of another group stays unreachable.
    if (node === 2 && "group" in request && request.group !== 0) throw new Error("stopped");
    if (node === 2 && now <= 3000) throw new Error("unreachable");
    if (kind === "changeGroup") {
      transfers.push(now);
      return { kind: "groupChanged" };
    }
    return {
      kind: "group",
      isLeader: node === 1,
      voters: [1, 2, 3].map(replica),
      learners: [],
      isStopping: false,
    };
  });
  const sweep = new GroupSweep({
    runtime: { now: () => now },
    groups,
    state: () => state,
    propose: async () => false,
    wantedLeader: () => 2,
  });
  for (; now <= 13_000; now += 1000)
    for (const _ of state.groups) expect(await sweep.next(state)).toBe(false);
  expect(transfers).toEqual([13_000]);
});
