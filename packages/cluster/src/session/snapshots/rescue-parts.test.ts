/** Tests where a rescue reads keys that have moved more than once (SH-23). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { KeyMap } from "../../placement/key-map.ts";
import type { HeldKeys } from "../../ports/messages.ts";
import { holds } from "../parts.ts";
import { rescueParts } from "./rescue-parts.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;
const spans = [{ from: 0, to: 2 ** 32 }];
const keys = new KeyMap({
  shardCount: 1,
  migrations: [0, 1].map((source) => ({ number: source + 1, source, target: source + 1, spans })),
});
const replica = (epoch: number, more: Partial<HeldKeys> = {}): HeldKeys => ({
  epoch,
  given: [],
  incoming: 0,
  incomingUpTo: at(0),
  ...more,
});
const copy = (upTo: number) => replica(0, { incoming: 2, incomingUpTo: at(upTo) });

test.each<[string, HeldKeys[], [shard: number, keptOf: number | undefined][]]>([
  ["the owner", [replica(0), replica(1), replica(2)], [[2, undefined]]],
  ["the last owner that has taken them", [replica(0), replica(1), replica(0)], [[1, undefined]]],
  ["the first owner", [replica(0), replica(0), replica(0)], [[0, undefined]]],
  ["a source that is ahead of its copy", [replica(1), replica(1), copy(40)], [[1, undefined]]],
  ["a copy that is ahead of its source", [replica(1), replica(1), copy(60)], [[2, 2]]],
  ["a copy rather than a busy first owner", [replica(1, { given: [1] }), replica(2), copy(40)], [[2, 2]]],
  ["no shard", [replica(1), replica(2), replica(0)], []],
])("a key is read from %s", (_, replicas, expected) => {
  const reached = replicas.map((held, shard) => ({ shard, held, clock: at(50) }));
  const found = rescueParts(keys, reached).parts.filter((part) => holds(part, "k"));
  expect(found.map(({ origin, shard }) => [shard, origin?.keptOf])).toEqual(expected);
});
