/** A shard is a function of its log, and needs no node. The README of this package refers to this example. */
import type { CommitTimestamp } from "@khonsu/core";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand, readNewest, ShardStateMachine, stateHash } from "../src/internal.ts";

/** It changes only if the format of the hashed data does. */
const HASH = 3_381_257_696;

test("a shard alone applies a commit, serves a read, and has the same hash everywhere", () => {
  const shard = new ShardStateMachine(0);
  const none = 0 as CommitTimestamp;
  const operation = { kind: "put", value: new TextEncoder().encode("hello") } as const;
  const write = {
    key: "greeting",
    operation,
    onConflict: "fail",
    baseline: none,
    isConditional: false,
    mergeBy: undefined,
  } as const;
  const times = { snapshot: none, proposed: none, observed: none };
  const entry = encodeCommand({
    kind: "commit",
    id: { birth: 1, random: 7, home: 0 },
    participants: [0],
    votes: undefined,
    request: { isolation: "serializable", ...times, reads: [], ranges: [], writes: [write], readBack: [] },
  });
  const { status } = shard.apply(decodeCommand(entry));
  expect(status).toEqual({ kind: "committed", value: { timestamp: 1, ignored: [] } });
  const read = readNewest(shard, { keys: ["greeting"], ranges: [] });
  expect(read).toMatchObject({ kind: "read", at: 1, entries: [{ key: "greeting", version: 1 }] });
  expect(stateHash(shard)).toBe(HASH);
});
