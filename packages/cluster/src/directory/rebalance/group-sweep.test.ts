/** Tests what a sweep asks of a group without a move, whose leader is node 1. */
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

/** The changes that one round asks of the group's leader and of the directory. */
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
  const sweep = new GroupSweep({ groups, state: () => newest, wantedLeader: () => wanted, propose });
  const isInOrder = await sweep.next(state);
  return { asked, isInOrder };
}

const removal = { kind: "beginMove", group: 0, add: undefined, remove: replica(3) };

test.each<[string, Situation, readonly unknown[]]>([
  ["nothing of a group as it should be", {}, []],
  [
    "that a replica goes that is not listed",
    { voters: [1, 2, 3, 4] },
    [{ kind: "remove", replica: replica(4) }],
  ],
  ["that a replica is replaced that the group has lost", { voters: [1, 2] }, [removal]],
  ["nothing if a move has begun meanwhile", { voters: [1, 2, 3, 4], newest: moving }, []],
  ["that the wanted node leads", { wanted: 2 }, [{ kind: "transfer", replica: replica(2) }]],
  ["nothing if the wanted node is about to stop", { wanted: 2, stopping: 2 }, []],
])("a sweep asks %s", async (_name, situation, changes) => {
  expect((await swept(situation)).asked).toEqual(changes);
});

test("only a group as it should be is in order, so that the next sweeps may be rarer", async () => {
  expect((await swept({})).isInOrder).toBe(true);
  for (const situation of [{ voters: [1, 2] }, { newest: moving }, { wanted: 2 }, { wanted: 2, stopping: 2 }])
    expect((await swept(situation)).isInOrder).toBe(false);
});
