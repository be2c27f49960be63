/** Random requests and responses of shards and coordinators, for property tests. */
import * as fc from "fast-check";
import type { CommitResult, ShardRequest, ShardResponse } from "../src/index.ts";
import {
  type CommitRequest,
  type CoordinatorRequest,
  type ShardRecord,
  ShardValue,
} from "../src/internal.ts";
import {
  byKey,
  bytes,
  command,
  commitment,
  id,
  key,
  keys,
  layout,
  migrationCommand,
  migrationState,
  outcome,
  range,
  refusal,
  rowsReads,
  shard,
  timestamp,
  transaction,
  write,
} from "./arbitraries.ts";

const RECORDS: ReadonlySet<string> = new Set(["prepare", "commit", "decide", "acknowledge"]);

/** The epoch of most requests is 0, which is omitted. */
const epoch = fc.constantFrom(undefined, undefined, 1, 300);

const commitRequest: fc.Arbitrary<CommitRequest> = fc.oneof(
  command.filter((each): each is ShardRecord => RECORDS.has(each.kind)),
  fc.record({ kind: fc.constant("inquire" as const), id }),
);

const validation = fc.record({
  snapshot: timestamp,
  reads: byKey(fc.record({ key, version: timestamp })),
  ranges: fc.array(range, { maxLength: 2 }),
  rows: rowsReads,
  epoch,
});

const rangeRequest = fc.record({
  range,
  isReverse: fc.boolean(),
  limit: fc.integer({ min: 1, max: 2 ** 32 - 1 }),
  bytesMax: fc.maxSafeNat(),
});

const lockRequest = fc.record(
  {
    token: fc.maxSafeNat(),
    since: timestamp,
    written: fc.array(key, { maxLength: 3 }),
    read: fc.array(key, { maxLength: 3 }),
    prefetch: fc.record({ rows: rowsReads.map((rows) => rows ?? []), epoch }),
  },
  { requiredKeys: ["token", "since", "written", "read"] },
);

const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 2 });

const assumed = fc.record({ id, committedAt: timestamp.map((each) => each || undefined) });

const rescueFacts = fc.record(
  {
    clock: timestamp,
    hasMajority: fc.boolean(),
    prepared: few(fc.record({ id, timestamp, participants: few(shard), keys: few(key) })),
    outcomes: few(fc.record({ id, kind: fc.constantFrom("committed", "aborted", "expired"), timestamp })),
    shared: few(fc.record({ shard, knownFrom: timestamp, commits: few(timestamp) })),
    held: fc.record({ epoch: shard, given: few(shard), incoming: shard, incomingUpTo: timestamp }),
  },
  { requiredKeys: ["clock", "hasMajority", "prepared", "outcomes", "shared"] },
);

export const shardRequest: fc.Arbitrary<ShardRequest> = fc.oneof(
  fc.record({ kind: fc.constant("commit" as const), request: commitRequest }),
  fc.record({
    kind: fc.constant("read" as const),
    time: fc.record({
      kind: fc.constantFrom("exact" as const, "at-least" as const, "newest" as const),
      timestamp,
    }),
    isFresh: fc.boolean(),
    request: fc.record({
      keys: fc.array(key, { maxLength: 3 }),
      ranges: fc.array(rangeRequest, { maxLength: 2 }),
      rows: rowsReads,
    }),
    epoch,
  }),
  fc.record({
    kind: fc.constant("read" as const),
    time: fc.record({ kind: fc.constant("exact" as const), timestamp }),
    isFresh: fc.boolean(),
    request: fc.record({
      keys: few(key),
      ranges: few(rangeRequest),
      assumed: fc.array(assumed, { minLength: 1, maxLength: 2 }),
    }),
    epoch,
  }),
  fc.record({
    kind: fc.constant("read" as const),
    time: fc.record({ kind: fc.constant("exact" as const), timestamp }),
    isFresh: fc.constant(false),
    request: fc.record({
      keys: few(key),
      ranges: few(rangeRequest),
      keptOf: fc.integer({ min: 1, max: 99 }),
    }),
    epoch,
  }),
  fc.record({ kind: fc.constant("identities" as const), keys: fc.array(key, { maxLength: 3 }), epoch }),
  fc.record({
    kind: fc.constant("changes" as const),
    after: fc.option(timestamp, { nil: undefined }),
    range,
    epoch,
    toldFrom: fc.option(timestamp, { nil: undefined }),
  }),
  fc.record({ kind: fc.constantFrom("validate" as const, "awaitChange" as const), validation }),
  fc.record({ kind: fc.constant("turn" as const), request: lockRequest }),
  fc.record({ kind: fc.constant("build" as const), writes: few(write) }),
  fc.record({ kind: fc.constant("awaitClaim" as const), token: fc.maxSafeNat() }),
  fc.record({
    kind: fc.constant("claim" as const),
    request: fc.record({
      token: fc.maxSafeNat(),
      since: timestamp,
      holdMs: fc.nat(),
      keys,
      ranges: few(range),
      rows: rowsReads.map((rows) => rows ?? []),
    }),
  }),
  fc.record({
    kind: fc.constant("reach" as const),
    since: timestamp,
    cut: fc.array(timestamp, { maxLength: 3 }),
    rescue: fc.option(fc.record({ ids: few(id), epochMin: shard }, { requiredKeys: ["ids"] }), {
      nil: undefined,
    }),
    epoch,
  }),
  fc.record({
    kind: fc.constant("upload" as const),
    upload: timestamp,
    step: fc.constantFrom("renew" as const, "add" as const, "fetch" as const, "drop" as const),
    piece: fc.nat(),
    parts: fc.array(fc.uint8Array()),
    expectedBytes: timestamp,
  }),
  fc.record({
    kind: fc.constant("featureVersion" as const),
    isOfNode: fc.boolean(),
    epoch: fc.option(fc.nat(), { nil: undefined }),
    atLeast: fc.option(fc.nat(), { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant("migration" as const),
    command: fc.option(migrationCommand, { nil: undefined }),
    digest: fc.option(fc.record({ migrationNumber: shard }), { nil: undefined }),
  }),
);

const value = fc.array(bytes, { minLength: 1, maxLength: 3 }).map((chunks) => ShardValue.ofChunks(chunks));
const absent = fc.option(value, { nil: undefined });
const entry = fc.record({ key, version: timestamp, value: absent });

const rangeResult = fc
  .record({
    entries: fc.array(fc.record({ key, version: timestamp, value }), { maxLength: 2 }),
    covered: range,
    isCut: fc.boolean(),
  })
  .map((each) => (each.entries.length === 0 ? { ...each, isCut: false } : each));

const status = fc.oneof(
  fc.constant({ kind: "unknown" as const }),
  fc.record({ kind: fc.constant("prepared" as const), value: commitment }),
  fc.record({ kind: fc.constant("refused" as const), reason: refusal }),
  outcome,
);

const changedRows = fc.option(
  fc.array(
    fc.record({
      keyColumn: fc.string(),
      put: fc.option(bytes, { nil: undefined }),
      deleted: fc.option(bytes, { nil: undefined }),
    }),
    { minLength: 1, maxLength: 2 },
  ),
  { nil: undefined, freq: 1 },
);

const changeSet = fc.record({
  timestamp,
  changes: fc.array(fc.record({ key, value: absent, rows: changedRows }), { maxLength: 2 }),
});

const foundRows = fc.record({
  key,
  version: timestamp,
  since: timestamp,
  found: fc.option(bytes, { nil: undefined }),
});

export const shardResponse: fc.Arbitrary<ShardResponse> = fc.oneof(
  fc.record({ kind: fc.constant("status" as const), status, clock: timestamp }),
  fc.record({
    kind: fc.constant("read" as const),
    at: timestamp,
    isNewest: fc.boolean(),
    entries: fc.array(entry, { maxLength: 3 }),
    ranges: fc.array(rangeResult, { maxLength: 2 }),
    rows: fc.option(fc.array(foundRows, { minLength: 1, maxLength: 2 }), { nil: undefined }),
  }),
  fc.record({ kind: fc.constant("snapshot-too-old" as const), floor: timestamp }),
  fc.record({ kind: fc.constant("featureVersion" as const), version: timestamp }),
  fc.record({
    kind: fc.constant("upload" as const),
    pieces: fc.nat(),
    pieceBytesMax: timestamp,
    timeoutMs: timestamp,
    parts: fc.array(fc.uint8Array()),
    refusal: fc.option(fc.string(), { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant("changes" as const),
    commits: fc.array(changeSet, { maxLength: 2 }),
    upTo: timestamp,
  }),
  fc.record({
    kind: fc.constant("identities" as const),
    identities: fc.array(fc.record({ key, version: timestamp }), { maxLength: 3 }),
  }),
  fc.constant({ kind: "valid" as const }),
  fc.record({ kind: fc.constant("valid" as const), clock: timestamp }),
  fc.record(
    {
      kind: fc.constant("turn" as const),
      isGranted: fc.boolean(),
      prefetched: fc.record({ at: timestamp, rows: few(foundRows) }),
    },
    { requiredKeys: ["kind", "isGranted"] },
  ),
  fc.record({
    kind: fc.constant("reach" as const),
    upTo: timestamp,
    ageMs: fc.nat(),
    takenUpTo: timestamp.map((each) => each || undefined),
    rescue: fc.option(rescueFacts, { nil: undefined }),
  }),
  fc.record({ kind: fc.constant("moved" as const), layout }),
  fc.record({
    kind: fc.constant("migrationState" as const),
    epoch: fc.nat({ max: 400 }),
    state: migrationState,
    digest: fc.option(shard, { nil: undefined }),
  }),
  fc.record({ kind: fc.constantFrom("outdated" as const, "clock-skew" as const), clock: timestamp }),
  fc.record({ kind: fc.constant("unavailable" as const), message: keys.map((words) => words.join(" ")) }),
);

export const coordinatorRequest: fc.Arbitrary<CoordinatorRequest> = fc
  .tuple(
    id,
    fc.uniqueArray(fc.tuple(shard, transaction), { minLength: 1, maxLength: 3, selector: ([to]) => to }),
  )
  .chain(([base, parts]) => {
    const requests = new Map(parts.sort(([a], [b]) => a - b));
    const participants = [...requests.keys()];
    return fc.constantFrom(...participants).chain((home) => {
      const each = { ...base, home };
      return fc.constantFrom<CoordinatorRequest>(
        { kind: "commit", id: each, requests },
        { kind: "recover", id: each, participants },
      );
    });
  });

export const commitResult: fc.Arbitrary<CommitResult> = fc.oneof(
  outcome,
  fc.constant({ kind: "inDoubt" as const }),
);
