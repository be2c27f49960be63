/** Tests which client requests a node rejects before executing anything. */

import type { ShardRequest } from "@khonsu/cluster";
import {
  ADVISORY_LOCK_KEYS_MAX,
  type CoordinatorRequest,
  KeyMap,
  type ShardTransaction,
  type Write,
} from "@khonsu/cluster/internal";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { describe, expect, test } from "vitest";
import { DEFAULT_REQUEST_LIMITS, RequestValidator } from "./request-validator.ts";

const placement = new KeyMap({ shardCount: 4, delimiter: "/" });
const validator = new RequestValidator(placement, {
  ...DEFAULT_REQUEST_LIMITS,
  readKeysMax: 2,
  readRangesMax: 1,
  pageKeysMax: 10,
});
const at = (timestamp: number) => timestamp as CommitTimestamp;

/** One key for each shard. */
const keyOf = [0, 1, 2, 3].map((shard) => {
  for (let i = 0; ; i++) if (placement.shardOf(`k${i}`) === shard) return `k${i}`;
});
const range = (key: string): KeyRange => ({ low: `${key}/`, high: `${key}/x`, isHighIncluded: false });
const id = { birth: 1, random: 2, home: 1 };

const put = (key: string): Write => ({
  key,
  operation: { kind: "delete" },
  onConflict: "fail",
  baseline: at(0),
  mergeBy: undefined,
  isConditional: false,
});

const part = (shard: number, more: Partial<ShardTransaction> = {}): ShardTransaction => ({
  isolation: "serializable",
  snapshot: at(5),
  proposed: at(6),
  observed: at(4),
  reads: [],
  ranges: [],
  writes: [put(keyOf[shard]!)],
  readBack: [],
  ...more,
});

const read = (
  keys: readonly string[],
  ranges: readonly KeyRange[] = [],
  limit = 1,
  bytesMax = 1,
): ShardRequest => ({
  kind: "read",
  time: { kind: "newest", timestamp: at(0) },
  isFresh: true,
  request: { keys, ranges: ranges.map((each) => ({ range: each, isReverse: false, limit, bytesMax })) },
});

const turn = (written: readonly string[], read: readonly string[]) => ({
  token: 1,
  since: at(1),
  written,
  read,
});

const malformed = expect.objectContaining({ code: "KHONSU_REQUEST_MALFORMED" });

describe("a request to a shard", () => {
  const validation = {
    snapshot: at(1),
    reads: [{ key: keyOf[1]!, version: at(0) }],
    ranges: [range(keyOf[1]!)],
  };
  const lockWithRows = (key: string, rows: number[]): ShardRequest => ({
    kind: "turn",
    request: { ...turn([key], []), prefetch: { rows: [{ key, keyColumn: "id", rows }] } },
  });

  test.each<readonly [string, ShardRequest]>([
    ["to read", read([keyOf[1]!], [range(keyOf[1]!)])],
    ["for identities", { kind: "identities", keys: [keyOf[1]!] }],
    ["to validate", { kind: "validate", validation }],
    ["for a change", { kind: "awaitChange", validation }],
    ["for changes", { kind: "changes", after: undefined, range: range(keyOf[1]!) }],
    ["for an advisory lock on keys of any shard", { kind: "turn", request: turn([keyOf[1]!], [keyOf[2]!]) }],
    ["for an advisory lock with rows", lockWithRows(keyOf[1]!, [1])],
    ["for its safe timestamp", { kind: "reach", since: at(1), cut: Array(4).fill(at(1)) }],
    ["for the outcome of a transaction", { kind: "commit", request: { kind: "inquire", id } }],
  ])("%s is accepted", (_, message) => {
    expect(() => validator.checkShardRequest(1, message)).not.toThrow();
  });

  test.each<readonly [string, number, ShardRequest]>([
    ["to a shard that does not exist", 4, read([])],
    ["about a key of another shard", 1, read([keyOf[2]!])],
    ["about a range of another shard", 1, read([], [range(keyOf[2]!)])],
    ["for too many keys", 1, read([keyOf[1]!, keyOf[1]!, keyOf[1]!])],
    ["for too many ranges", 1, read([], [range(keyOf[1]!), range(keyOf[1]!)])],
    ["for a page of too many keys", 1, read([], [range(keyOf[1]!)], 11)],
    ["for a page of too many bytes", 1, read([], [range(keyOf[1]!)], 1, 2 ** 40)],
    ["for an advisory lock with rows of another shard", 1, lockWithRows(keyOf[2]!, [1])],
    ["for an advisory lock with too many rows", 1, lockWithRows(keyOf[1]!, [1, 2, 3])],
    [
      "for an advisory lock on too many keys",
      1,
      { kind: "turn", request: turn(Array(ADVISORY_LOCK_KEYS_MAX).fill("a"), ["b"]) },
    ],
    [
      "for its safe timestamp, with more shards than can exist",
      1,
      { kind: "reach", since: at(1), cut: Array(16_385).fill(at(1)) },
    ],
    [
      "to claim too many keys",
      1,
      {
        kind: "claim",
        request: { token: 1, since: at(1), holdMs: 1, keys: Array(65_537).fill("a"), ranges: [], rows: [] },
      },
    ],
    [
      "to build the indexes of too many keys",
      1,
      { kind: "build", writes: Array(65_537).fill({ key: "a", operation: { kind: "merge", steps: [] } }) },
    ],
    ["for identities of another shard", 1, { kind: "identities", keys: [keyOf[3]!] }],
    ["to validate keys of another shard", 2, { kind: "validate", validation }],
    ["for a change elsewhere", 2, { kind: "awaitChange", validation }],
    ["for changes elsewhere", 2, { kind: "changes", after: at(1), range: range(keyOf[1]!) }],
    [
      "for the outcome of a transaction whose home does not exist",
      1,
      { kind: "commit", request: { kind: "inquire", id: { ...id, home: 9 } } },
    ],
    [
      "to prepare",
      1,
      { kind: "commit", request: { kind: "prepare", id, participants: [1, 2], request: part(1) } },
    ],
    [
      "to commit bypassing the coordinator",
      1,
      {
        kind: "commit",
        request: { kind: "commit", id, participants: [1], request: part(1), votes: undefined },
      },
    ],
    ["to decide", 1, { kind: "commit", request: { kind: "decide", id, outcome: { kind: "expired" } } }],
    ["to acknowledge", 1, { kind: "commit", request: { kind: "acknowledge", id, participants: [1] } }],
  ])("%s is refused", (_, shard, message) => {
    expect(() => validator.checkShardRequest(shard, message)).toThrow(malformed);
  });
});

describe("a request to a coordinator", () => {
  const commit = (...parts: [number, ShardTransaction][]): CoordinatorRequest => ({
    kind: "commit",
    id,
    requests: new Map(parts),
  });

  test.each<readonly [string, CoordinatorRequest]>([
    ["to commit", commit([1, part(1)], [2, part(2)])],
    ["to recover", { kind: "recover", id, participants: [1, 3] }],
  ])("%s is accepted", (_, message) => {
    expect(() => validator.checkCoordinatorRequest(message)).not.toThrow();
  });

  test.each<readonly [string, CoordinatorRequest]>([
    ["with a home that does not exist", { kind: "recover", id: { ...id, home: 7 }, participants: [7] }],
    ["with a participant that does not exist", { kind: "recover", id, participants: [1, 4] }],
    ["with a part for a shard that does not exist", commit([1, part(1)], [5, part(1)])],
    ["with a write in the wrong shard", commit([1, part(2)])],
    ["with a read in the wrong shard", commit([1, part(1, { reads: [{ key: keyOf[0]!, version: at(0) }] })])],
    ["with a range in the wrong shard", commit([1, part(1, { ranges: [range(keyOf[0]!)] })])],
    ["with a key read back and not written", commit([1, part(1, { readBack: ["other"] })])],
    ...["takesRecords", "takesShortSchema", "takesNestedRecords"].map(
      (field): [string, CoordinatorRequest] => [
        `with ${field}, which older replicas cannot decode`,
        commit([1, part(1, { rows: [{ key: keyOf[1]!, keyColumn: "id", rows: [1], [field]: true }] })]),
      ],
    ),
    ["whose parts have different snapshots", commit([1, part(1)], [2, part(2, { snapshot: at(3) })])],
    [
      "whose parts have different levels",
      commit([1, part(1)], [2, part(2, { isolation: "repeatable-read" })]),
    ],
  ])("%s is refused", (_, message) => {
    expect(() => validator.checkCoordinatorRequest(message)).toThrow(malformed);
  });
});

test("keys are checked against the client's map, unless the shard rejects that map or the node has an older one", () => {
  const moved = new KeyMap({
    shardCount: 4,
    delimiter: "/",
    migrations: [{ number: 3, source: 1, target: 2, spans: placement.spansOf(1) }],
  });
  const after = new RequestValidator(moved, DEFAULT_REQUEST_LIMITS);
  const message = (epoch?: number): ShardRequest => ({ kind: "identities", keys: [keyOf[1]!], epoch });
  expect(() => after.checkShardRequest(1, message())).not.toThrow();
  expect(() => after.checkShardRequest(2, message(3))).not.toThrow();
  expect(() => after.checkShardRequest(1, message(3))).toThrow(malformed);
  expect(() => after.checkShardRequest(0, message())).toThrow(malformed);
  expect(() => after.checkShardRequest(2, message(4))).toThrow(
    expect.objectContaining({ code: "KHONSU_UNAVAILABLE", retryable: true }),
  );
  expect(() =>
    after.checkShardRequest(1, { kind: "migration", command: { kind: "forget", migrationNumber: 3 } }),
  ).toThrow(malformed);
});

test("a client that knows a new shard before this node does is told to retry", () => {
  const early = expect.objectContaining({ code: "KHONSU_UNAVAILABLE", retryable: true });
  expect(() => validator.checkShardRequest(4, { kind: "identities", keys: [], epoch: 1 })).toThrow(early);
  const requests = new Map([[4, part(1, { epoch: 1 })]]);
  expect(() =>
    validator.checkCoordinatorRequest({ kind: "commit", id: { ...id, home: 4 }, requests }),
  ).toThrow(early);
});
