/**
 * Encodes the records of a checkpoint with the code generated from `proto/`. The tests compare the bytes with
 * those of `src/wire`.
 */
import { create, toBinary } from "@bufbuild/protobuf";
import { type Entry, formatTransactionId } from "@khonsu/2pc";
import type { Refusal } from "../../src/shard/refusal.ts";
import type { DroppedRows } from "../../src/shard/row-conflicts.ts";
import type { CheckpointEntry, ResolvedConflicts, ShardCheckpoint } from "../../src/shard/state-machine.ts";
import type { Commitment, ShardTransaction } from "../../src/shard/transaction.ts";
import { toFrames } from "../../src/wire/checkpoint-frames.ts";
import { fromText } from "../../src/wire/generated-messages.ts";
import * as pb from "../gen/khonsu/shard/v1/checkpoint_pb.ts";
import { fromMigrationState } from "./migration-codec.ts";
import { fromReason } from "./outcome-codec.ts";
import { fromCommitment, fromId, fromTransaction } from "./transaction-codec.ts";

type Content = pb.CheckpointRecord["content"];
type TableEntry = Entry<ShardTransaction, Commitment, Refusal>;

/**
 * The checkpoint as chunks of up to `chunkBytesMax` bytes, produced one at a time, to be stored or sent in
 * this order.
 *
 * @throws RangeError if `chunkBytesMax` is below 64
 */
export function encodeCheckpoint(
  checkpoint: ShardCheckpoint,
  chunkBytesMax: number,
): Generator<Uint8Array, undefined> {
  return toFrames(records(checkpoint), chunkBytesMax);
}

/** The encoded record of a transaction's status. Equal statuses give equal bytes. */
export function encodeOutcomeEntry(entry: TableEntry, resolved?: ResolvedConflicts): Uint8Array {
  return toBinary(pb.OutcomeEntrySchema, fromTableEntry(entry, resolved));
}

function* records(checkpoint: ShardCheckpoint): Generator<Uint8Array, undefined> {
  const {
    shard,
    clock,
    gcFloor,
    table,
    resolved,
    featureVersion = 1,
    migration,
    fragments = [],
    entries,
  } = checkpoint;
  const header = create(pb.CheckpointHeaderSchema, {
    format: featureVersion,
    fragments: [...fragments],
    shard,
    clock: BigInt(clock),
    gcFloor: BigInt(gcFloor),
  });
  if (migration !== undefined) header.migration = fromMigrationState(migration);
  if (table.floor >= 0) header.idFloor = BigInt(table.floor);
  yield* record({ case: "header", value: header });
  const conflicts = new Map(resolved.map((each) => [formatTransactionId(each.id), each]));
  let outcomes = 0n;
  for (const entry of table.entries) {
    outcomes++;
    const value = fromTableEntry(entry, conflicts.get(formatTransactionId(entry.id)));
    yield* record({ case: "outcome", value });
  }
  let older: CheckpointEntry | undefined;
  for (const entry of entries) {
    yield* versionRecord(entry, older);
    older = entry;
  }
  const counts = { outcomes, versions: BigInt(entries.length) };
  yield* record({ case: "end", value: create(pb.CheckpointEndSchema, counts) });
}

function* record(content: Content): Generator<Uint8Array, undefined> {
  const bytes = toBinary(pb.CheckpointRecordSchema, create(pb.CheckpointRecordSchema, { content }));
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, bytes.length, true);
  yield length;
  yield bytes;
}

function* versionRecord(
  { key, timestamp, value }: CheckpointEntry,
  older: CheckpointEntry | undefined,
): Generator<Uint8Array, undefined> {
  const fields = { key: fromText(key), timestamp: BigInt(timestamp) };
  if (value === undefined) {
    const tombstone = { case: "tombstone", value: create(pb.TombstoneSchema) } as const;
    yield* record({ case: "version", value: create(pb.VersionEntrySchema, { ...fields, value: tombstone }) });
    return;
  }
  const base = older?.key === key ? older.value : undefined;
  const behind = base === undefined ? undefined : value.chunksBehind(base);
  const chunks = behind ?? value.chunks();
  const lengths = chunks.map((chunk) => chunk.length);
  const described = create(pb.ValueChunksSchema, { extendsOlder: behind !== undefined, lengths });
  const version = create(pb.VersionEntrySchema, { ...fields, value: { case: "chunks", value: described } });
  yield* record({ case: "version", value: version });
  yield* chunks;
}

function fromTableEntry(entry: TableEntry, resolved?: ResolvedConflicts): pb.OutcomeEntry {
  const message = create(pb.OutcomeEntrySchema, { id: fromId(entry.id) });
  switch (entry.state) {
    case "prepared": {
      const { participants, request, value } = entry;
      const fields = {
        participants: [...participants],
        request: fromTransaction(request),
        commitment: fromCommitment(value),
        conflicts: resolved?.keys.map(fromText) ?? [],
        dropped: resolved?.rows?.map(fromDropped) ?? [],
      };
      message.state = { case: "prepared", value: create(pb.PreparedStateSchema, fields) };
      break;
    }
    case "committed": {
      const { value, unacknowledged } = entry;
      const fields = { commitment: fromCommitment(value), unacknowledged: [...unacknowledged] };
      message.state = { case: "committed", value: create(pb.CommittedStateSchema, fields) };
      break;
    }
    case "aborted":
      message.state = { case: "aborted", value: fromReason(entry.reason) };
      break;
  }
  return message;
}

function fromDropped({ key, rows, step }: DroppedRows): pb.DroppedRows {
  return create(pb.DroppedRowsSchema, { key: fromText(key), step, rows: [...rows] });
}
