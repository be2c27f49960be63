/**
 * A shard is a function of its log, and needs no node. Code that drives one, as a replica does, has to:
 *
 * 1. propose only commands that pass `decodeCommand` and `assertAddressed`, with timestamps that the clock
 *    admits;
 * 2. apply every decided entry once, in order, and stop the replica if `apply` throws;
 * 3. respond from applied state, behind a read index for `readNewest`, `validate` and inquiries at the home
 *    shard;
 * 4. certify the `covered` range of a scan;
 * 5. raise the GC thresholds through entries, and call `purge` regularly.
 *
 * All replicas need the same `MERGE_VERSION`.
 */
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
