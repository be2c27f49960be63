/** Random commands of a shard's log, for property tests. */
import type { AbortReason, Outcome, TransactionId } from "@khonsu/2pc";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import * as fc from "fast-check";
import type { Command, Commitment, Refusal, ShardTransaction, Write } from "../src/internal.ts";
import type { KeyLayout } from "../src/placement/key-layout.ts";
import type { MigrationCommand, ReceivedVersion } from "../src/shard/command.ts";
import type { ShardMigrationState } from "../src/shard/shard-migration.ts";
import { byCodeUnits, type RowsRead, type RowsStep } from "../src/shard/transaction.ts";

const NO_BYTES = new Uint8Array();
const integer = fc.oneof(fc.maxSafeNat(), fc.nat({ max: 20 }));
export const timestamp = integer.map((value) => value as CommitTimestamp);
export const shard = fc.nat({ max: 2 ** 32 - 1 });
export const bytes = fc.uint8Array({ maxLength: 20 });

export const key = fc.oneof(
  fc.string({ minLength: 1, maxLength: 8, unit: "binary" }),
  fc.constantFrom("a", "b", "\uFEFFa", "\uFFFD", "𝒳", "a\u0000"),
);

/** Any string, including ill-formed ones: half a surrogate pair may end a range. */
const bound = fc.oneof(
  key,
  fc.array(fc.nat({ max: 0xffff }), { maxLength: 4 }).map((units) => String.fromCharCode(...units)),
);

export const keys = fc.uniqueArray(key, { maxLength: 3 }).map((list) => list.sort(byCodeUnits));

export const id: fc.Arbitrary<TransactionId> = fc.record({ birth: integer, random: integer, home: shard });

export const range: fc.Arbitrary<KeyRange> = fc.record({
  low: bound,
  high: fc.option(bound, { nil: undefined }),
  isHighIncluded: fc.boolean(),
});

const rowsStep: fc.Arbitrary<RowsStep> = fc
  .record({
    put: fc.option(bytes, { nil: undefined }),
    deleted: fc.option(bytes, { nil: undefined }),
    onConflict: fc.constantFrom("fail" as const, "ignore" as const, "replace" as const, "append" as const),
    baseline: fc.option(fc.oneof(timestamp, fc.constant("snapshot" as const)), { nil: undefined }),
    isReadBack: fc.boolean(),
  })
  .map((each) => (each.put === undefined && each.deleted === undefined ? { ...each, put: NO_BYTES } : each));

const operation: fc.Arbitrary<Write["operation"]> = fc.oneof(
  fc.record({
    kind: fc.constant("rows" as const),
    keyColumn: fc.string(),
    steps: fc.array(rowsStep, { minLength: 1, maxLength: 2 }),
  }),
  fc.record({ kind: fc.constant("put" as const), value: bytes }),
  fc.record({ kind: fc.constant("delete" as const) }),
  fc.record({ kind: fc.constant("ensure" as const) }),
  fc.record({
    kind: fc.constant("merge" as const),
    steps: fc.array(fc.record({ rows: bytes, keyColumn: fc.option(fc.string(), { nil: undefined }) }), {
      minLength: 1,
      maxLength: 3,
    }),
  }),
);

export const write: fc.Arbitrary<Write> = fc
  .record({
    key,
    operation,
    onConflict: fc.constantFrom("fail" as const, "ignore" as const, "replace" as const, "append" as const),
    baseline: fc.option(fc.oneof(timestamp, fc.constant("snapshot" as const)), { nil: undefined }),
    mergeBy: fc.option(fc.record({ keyColumn: fc.string(), isRequired: fc.boolean() }), { nil: undefined }),
    isConditional: fc.boolean(),
  })
  .map((each) => {
    const isComplete = !each.isConditional || typeof each.baseline === "number";
    return isComplete ? each : { ...each, baseline: 0 as CommitTimestamp };
  });

export function byKey<T extends { readonly key: string }>(items: fc.Arbitrary<T>): fc.Arbitrary<T[]> {
  return fc
    .uniqueArray(items, { selector: (item) => item.key, maxLength: 4 })
    .map((list) => list.sort((a, b) => byCodeUnits(a.key, b.key)));
}

const rowKey = fc.oneof(
  fc.string({ maxLength: 5 }),
  fc.double(),
  fc.integer(),
  fc.boolean(),
  fc.bigInt({ min: 2n ** 53n, max: 2n ** 64n }),
  fc.bigInt({ min: -(2n ** 63n), max: -(2n ** 53n) }),
);

const rowsRead: fc.Arbitrary<RowsRead> = fc.record({
  key,
  keyColumn: fc.string(),
  rows: fc.array(
    rowKey.map((row) => (Object.is(row, -0) ? 0 : row)),
    { minLength: 1, maxLength: 3 },
  ),
});

/** Most requests read no individual rows. */
export const rowsReads = fc.option(fc.array(rowsRead, { minLength: 1, maxLength: 2 }), {
  nil: undefined,
  freq: 1,
});

export const transaction: fc.Arbitrary<ShardTransaction> = fc
  .record({
    isolation: fc.constantFrom(
      "serializable" as const,
      "repeatable-read" as const,
      "read-committed" as const,
    ),
    snapshot: timestamp,
    proposed: timestamp,
    observed: timestamp,
    reads: byKey(fc.record({ key, version: timestamp })),
    ranges: fc.array(range, { maxLength: 2 }),
    rows: rowsReads,
    writes: byKey(write),
    readBack: keys,
    epoch: fc.constantFrom(undefined, undefined, 1, 300),
  })
  .map((each) =>
    each.isolation === "serializable" ? each : { ...each, reads: [], ranges: [], rows: undefined },
  )
  .map((each) =>
    each.isolation === "read-committed" ? { ...each, writes: each.writes.map(atNoSnapshot) } : each,
  );

/** Read committed has no snapshot on which a write could be based. */
function atNoSnapshot(each: Write): Write {
  const { operation: what } = each;
  if (what.kind === "rows") {
    const steps = what.steps.map((step) =>
      step.baseline === "snapshot" ? { ...step, baseline: undefined } : step,
    );
    return { ...each, baseline: undefined, isConditional: false, operation: { ...what, steps } };
  }
  return each.baseline === "snapshot" ? { ...each, baseline: undefined } : each;
}

export const commitment: fc.Arbitrary<Commitment> = fc.record({ timestamp, ignored: keys });

export const refusal: fc.Arbitrary<Refusal> = fc.oneof(
  fc.record({
    kind: fc.constant("conflict" as const),
    conflict: fc.constantFrom(
      "write-write" as const,
      "read-write" as const,
      "phantom" as const,
      "version" as const,
    ),
    key,
    committedAt: timestamp,
    clock: timestamp,
  }),
  fc.record({ kind: fc.constant("busy" as const), key: fc.oneof(key, range), holder: id }),
  fc.record({ kind: fc.constant("snapshot-too-old" as const), floor: timestamp }),
  fc.record({
    kind: fc.constantFrom("timestamp-limit" as const, "moved" as const, "upload-missing" as const),
  }),
  fc.record({
    kind: fc.constant("unmergeable" as const),
    key,
    code: fc.constantFrom("KHONSU_SCHEMA_MISMATCH" as const, "KHONSU_STORAGE_CORRUPT" as const),
  }),
);

const reason: fc.Arbitrary<AbortReason<Refusal>> = fc.oneof(
  fc.record({
    kind: fc.constantFrom("vote" as const, "refused" as const),
    participant: shard,
    reason: refusal,
  }),
  fc.record({ kind: fc.constant("expired" as const), participant: shard }),
  fc.record({ kind: fc.constantFrom("timeout" as const, "cancelled" as const, "recovery" as const) }),
);

export const outcome: fc.Arbitrary<Outcome<Commitment, Refusal>> = fc.oneof(
  fc.record({ kind: fc.constant("committed" as const), value: commitment }),
  fc.record({ kind: fc.constant("aborted" as const), reason }),
  fc.record({ kind: fc.constant("expired" as const) }),
);

const counter = fc.integer({ min: 1, max: 2 ** 32 - 1 });

const spans = fc
  .uniqueArray(fc.nat({ max: 2 ** 32 }), { minLength: 2, maxLength: 6 })
  .map((cuts) => cuts.sort((a, b) => a - b).slice(0, cuts.length - (cuts.length % 2)))
  .map((cuts) => cuts.flatMap((from, at) => (at % 2 === 0 ? [{ from, to: cuts[at + 1]! }] : [])));

const migrations = fc
  .uniqueArray(fc.record({ number: counter, source: shard, target: shard, spans }), {
    minLength: 1,
    maxLength: 3,
    selector: ({ number }) => number,
  })
  .map((list) => list.sort((a, b) => a.number - b.number));

/** With at least one migration. */
export const layout: fc.Arbitrary<KeyLayout> = fc.record({
  shardCount: fc.integer({ min: 1, max: 16_384 }),
  delimiter: fc.option(fc.constantFrom("/", ":"), { nil: undefined }),
  migrations,
});

const received: fc.Arbitrary<ReceivedVersion> = fc.record({
  key,
  timestamp,
  chunksBefore: fc.nat({ max: 3 }),
  chunks: fc.option(fc.array(bytes, { minLength: 1, maxLength: 3 }), { nil: undefined }),
});

export const migrationCommand: fc.Arbitrary<MigrationCommand> = fc.oneof(
  fc.record({ kind: fc.constant("give" as const), layout, round: counter }),
  fc.record({ kind: fc.constant("withdraw" as const), migrationNumber: counter, round: counter }),
  fc.record({
    kind: fc.constant("receive" as const),
    migrationNumber: counter,
    attempt: counter,
    piece: counter,
    layout: fc.option(layout, { nil: undefined }),
    versions: fc.array(received, { maxLength: 3 }),
    upTo: fc.option(timestamp, { nil: undefined }),
    fragment: fc.option(fc.uint8Array({ maxLength: 8 }), { nil: undefined }),
    afterBytes: fc.option(counter, { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant("take" as const),
    migrationNumber: counter,
    attempt: counter,
    pieces: counter,
    clock: timestamp,
    gcFloor: timestamp,
  }),
  fc.record({ kind: fc.constant("forget" as const), migrationNumber: counter }),
);

export const migrationState: fc.Arbitrary<ShardMigrationState> = fc.record({
  layout: fc.option(layout, { nil: undefined }),
  closing: fc.option(fc.record({ layout, round: counter }), { nil: undefined }),
  withdrawn: fc.option(fc.record({ migrationNumber: counter, round: counter }), { nil: undefined }),
  given: fc.uniqueArray(counter, { maxLength: 3 }).map((list) => list.sort((a, b) => a - b)),
  incoming: fc.option(fc.record({ layout, attempt: counter, pieces: counter, upTo: timestamp }), {
    nil: undefined,
  }),
  taken: fc.option(fc.record({ migrationNumber: counter, clock: timestamp }), { nil: undefined }),
});

const participants = fc
  .uniqueArray(shard, { minLength: 1, maxLength: 4 })
  .map((list) => list.sort((a, b) => a - b));

const prepare: fc.Arbitrary<Command> = fc
  .record({ id, participants, request: transaction })
  .map((each) => ({ ...each, kind: "prepare", id: { ...each.id, home: each.participants[0]! } }));

export const command: fc.Arbitrary<Command> = fc.oneof(
  prepare,
  fc
    .record({ id, others: participants, request: transaction, votes: commitment })
    .map(({ id: each, others, request, votes }) => {
      const all = [...new Set([...others, each.home])].sort((a, b) => a - b);
      const isAlone = all.length === 1;
      return {
        kind: "commit" as const,
        id: each,
        participants: all,
        request,
        votes: isAlone ? undefined : votes,
      };
    }),
  fc.record({
    kind: fc.constant("acknowledgements" as const),
    items: fc.array(fc.record({ id, participants }), { maxLength: 3 }),
  }),
  fc.record({ kind: fc.constant("decide" as const), id, outcome }),
  fc.record({ kind: fc.constant("acknowledge" as const), id, participants }),
  fc.record({ kind: fc.constant("advance" as const), timestamp }),
  fc.record({ kind: fc.constant("floors" as const), gcFloor: timestamp, idFloor: integer }),
  fc.record({ kind: fc.constant("featureVersion" as const), version: integer }),
  fc.record({
    kind: fc.constant("piece" as const),
    upload: integer,
    piece: fc.nat(),
    parts: fc.array(fc.uint8Array()),
  }),
  fc.record({ kind: fc.constant("dropUpload" as const), upload: integer }),
  fc.record({ kind: fc.constant("build" as const), write }),
  migrationCommand,
);
