/** Tests when clients are notified of the shard leaders. */
import { expect, test } from "vitest";
import { ManualClock } from "../../../test/helpers/manual-clock.ts";
import type { LeaderHints } from "../session-codec.ts";
import { LeaderHintFeed } from "./leader-hint-feed.ts";

function open() {
  const clock = new ManualClock();
  const world = { shardCount: 2, leaders: [1, undefined] as (number | undefined)[], addresses: ["a:1"] };
  const board = new LeaderHintFeed({
    placement: {
      get shardCount() {
        return world.shardCount;
      },
    },
    leaderOf: (shard) => world.leaders[shard],
    describe: () => {
      if (world.shardCount === 0) throw new Error("the cluster is not known yet");
      return { members: world.addresses.map((address, i) => ({ node: i + 1, address })) };
    },
    runtime: clock,
  });
  const join = () => {
    const heard: LeaderHints[] = [];
    return { heard, leave: board.join((hints) => heard.push(hints)) };
  };
  return { clock, world, join };
}

test("a new listener is notified immediately, and afterwards only of changes", () => {
  const { clock, world, join } = open();
  const first = join();
  expect(first.heard).toEqual([{ nodes: [1, 0], members: [{ node: 1, address: "a:1" }] }]);
  clock.pass(1000);
  expect(first.heard).toHaveLength(1);
  world.leaders = [1, 2];
  clock.pass(250);
  const second = join();
  for (const { heard } of [first, second]) expect(heard.at(-1)?.nodes).toEqual([1, 2]);
  world.addresses = ["a:1", "b:1"];
  clock.pass(250);
  for (const { heard } of [first, second]) expect(heard.at(-1)?.members).toHaveLength(2);
  expect([first.heard.length, second.heard.length]).toEqual([3, 2]);
});

test("nothing is polled without listeners, and the next listener gets the current state", () => {
  const { clock, world, join } = open();
  const { heard, leave } = join();
  leave();
  const { scheduled } = clock;
  world.leaders = [2, 2];
  clock.pass(10_000);
  expect(clock.scheduled).toBe(scheduled);
  expect(heard).toHaveLength(1);
  expect(join().heard).toMatchObject([{ nodes: [2, 2] }]);
});

test("a node reports nothing until it knows its cluster, and then reports all leaders", () => {
  const { clock, world, join } = open();
  world.shardCount = 0;
  const { heard } = join();
  expect(heard).toEqual([{ nodes: [], members: [] }]);
  world.shardCount = 2;
  clock.pass(250);
  expect(heard.at(-1)).toEqual({ nodes: [1, 0], members: [{ node: 1, address: "a:1" }] });
});
