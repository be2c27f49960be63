/**
 * Encodes and decodes checkpoints of a shard, as a stream of records in frames of limited size. Equal shards
 * give equal bytes, except for tables whose rows were changed by key. A value that grew by appends is stored
 * as the rows that were appended to the previous version, and a table changed by key as the rows that were
 * changed.
 */
import { formatTransactionId } from "@khonsu/2pc/internal";
import { encode } from "../protobuf/fields.ts";
import { toFrames } from "../protobuf/frames.ts";
import { WireWriter } from "../protobuf/wire-writer.ts";
import {
  HELD_ROWS_VERSION,
  LATEST_VERSION,
  MERGE_VERSION,
  SAVED_TABLES_VERSION,
} from "../shard/feature-versions.ts";
import type {
  CheckpointEntry,
  ResolvedConflicts,
  ShardCapture,
  ShardCheckpoint,
} from "../shard/state-machine.ts";
import { CheckpointReader, type TableEntry } from "./checkpoint-reader.ts";
import { CheckpointRecord, OutcomeEntry } from "./gen/checkpoint.ts";
import { type SavedPosition, TableSaver } from "./saved-tables.ts";

/** The format is the feature version of the shard. */
export const FORMAT = LATEST_VERSION;

/** Records are collected up to this many bytes before they are emitted. */
const PIECE_BYTES = 16 * 1024;

/**
 * The checkpoint as chunks of up to `chunkBytesMax` bytes, produced one at a time, to be stored or sent in
 * this order. The caller consumes all of them or closes the iteration.
 *
 * @throws RangeError if `chunkBytesMax` is below 64
 * @internal
 */
export function encodeCheckpoint(
  checkpoint: ShardCapture,
  chunkBytesMax: number,
): Generator<Uint8Array, undefined> {
  const frames = (function* (): Generator<Uint8Array, undefined> {
    try {
      yield new Uint8Array(0);
      yield* toFrames(records(checkpoint), chunkBytesMax);
    } finally {
      checkpoint.entries[Symbol.iterator]().return?.();
    }
  })();
  // A generator that is closed before its first step does not run its `finally`.
  frames.next();
  return frames;
}

/** The encoded record of a transaction's status. Equal statuses give equal bytes. */
export function encodeOutcomeEntry(entry: TableEntry, resolved?: ResolvedConflicts): Uint8Array {
  return encode(OutcomeEntry, toOutcomeRecord(entry, resolved));
}

/**
 * Decodes the output of `encodeCheckpoint` from its bytes in order, however they are split into chunks.
 *
 * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if it is corrupt, truncated or out of order.
 * @internal
 */
export function decodeCheckpoint(chunks: Iterable<Uint8Array>): ShardCheckpoint {
  const entries: CheckpointEntry[] = [];
  const reader = new CheckpointReader(FORMAT, (entry) => entries.push(entry));
  for (const chunk of chunks) reader.push(chunk);
  return { ...reader.end(), entries };
}

/** The records in pieces. Each piece overwrites the previous one. */
function* records(checkpoint: ShardCapture): Generator<Uint8Array, undefined> {
  const {
    shard,
    clock,
    gcFloor,
    table,
    resolved,
    featureVersion,
    migration,
    fragments = [],
    entries,
  } = checkpoint;
  const writer = new WireWriter(2 * PIECE_BYTES);
  writeRecord(writer, {
    kind: "header",
    format: featureVersion ?? MERGE_VERSION,
    shard,
    clock,
    gcFloor,
    idFloor: table.floor < 0 ? undefined : table.floor,
    migration,
    fragments,
  });

  const { uploads = [] } = checkpoint;
  for (const each of uploads) {
    writeRecord(writer, { kind: "piece", ...each });
    yield* piece(writer);
  }

  const conflicts = new Map(resolved.map((each) => [formatTransactionId(each.id), each]));
  let outcomes = 0;
  for (const entry of table.entries) {
    outcomes++;
    const found = conflicts.size === 0 ? undefined : conflicts.get(formatTransactionId(entry.id));
    writeRecord(writer, toOutcomeRecord(entry, found));
    if (writer.length >= PIECE_BYTES) yield* piece(writer);
  }

  const hasSizes = (featureVersion ?? MERGE_VERSION) >= HELD_ROWS_VERSION;
  let versions = 0;
  let older: CheckpointEntry | undefined;
  const { settledValueOf } = checkpoint;
  const savesTables = settledValueOf !== undefined && (featureVersion ?? 0) >= SAVED_TABLES_VERSION;
  const tables = savesTables ? new TableSaver(settledValueOf, gcFloor) : undefined;
  for (const { key, timestamp, value } of entries) {
    // TX-39: a late decision may replace the value of the version while its chunks are consumed.
    const size = hasSizes && value?.isTable === true ? value.byteLength : undefined;
    if (value?.isTable === true) {
      for (const [record, bytes] of tables?.before({ key, timestamp, value }, older?.key !== key) ?? []) {
        writeRecord(writer, record);
        if (bytes !== undefined) yield* following(writer, [bytes]);
      }
    }
    const entry = { key, timestamp, value, size, saved: tables?.positionOf(key, value) };
    yield* following(writer, writeVersion(writer, entry, older));
    older = entry;
    versions++;
    if (writer.length >= PIECE_BYTES) yield* piece(writer);
  }
  writeRecord(writer, { kind: "end", outcomes, versions, pieces: uploads.length });
  yield* piece(writer);
}

/** The bytes after a record. A large chunk is emitted directly, without a copy. */
function* following(writer: WireWriter, chunks: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  for (const chunk of chunks) {
    if (writer.length + chunk.length > PIECE_BYTES) yield* piece(writer);
    if (chunk.length > PIECE_BYTES) yield chunk;
    else writer.raw(chunk);
  }
}

function* piece(writer: WireWriter): Generator<Uint8Array, undefined> {
  if (writer.length === 0) return;
  yield writer.finish();
  writer.reset();
}

function writeRecord(writer: WireWriter, record: CheckpointRecord): void {
  const start = writer.beginPrefixed();
  CheckpointRecord.write(writer, record);
  writer.endPrefixed(start);
}

type SizedEntry = CheckpointEntry & {
  readonly size: number | undefined;
  readonly saved: SavedPosition | undefined;
};

/** @returns the chunks that follow the record */
function writeVersion(
  writer: WireWriter,
  entry: SizedEntry,
  older: CheckpointEntry | undefined,
): Iterable<Uint8Array> {
  const { key, timestamp, value } = entry;
  if (value === undefined) {
    writeRecord(writer, { kind: "version", key, timestamp, value: { kind: "tombstone" } });
    return [];
  }
  if (entry.saved?.replaced !== undefined) return announce(writer, entry, [], false);
  const base = older?.key === key ? older.value : undefined;
  const added = base === undefined ? undefined : value.chunksAfter(base);
  if (added === undefined && value.hasHeldRows) return announceEach(writer, entry, value.eachChunk());
  return announce(writer, entry, added ?? value.chunks(), added !== undefined);
}

/** TX-49: a record has the lengths of its chunks, so rows that are encoded on the way take many records. */
function* announceEach(
  writer: WireWriter,
  entry: SizedEntry,
  chunks: Iterable<Uint8Array>,
): Generator<Uint8Array, undefined> {
  let isContinued = false;
  for (const chunk of chunks) {
    yield* announce(writer, entry, [chunk], isContinued);
    isContinued = true;
  }
}

function announce(
  writer: WireWriter,
  { key, saved, size, timestamp }: SizedEntry,
  chunks: readonly Uint8Array[],
  extendsOlder: boolean,
): readonly Uint8Array[] {
  const lengths = chunks.map(({ length }) => length);
  writeRecord(writer, {
    kind: "version",
    key,
    timestamp,
    value: { kind: "chunks", extendsOlder, lengths, size, ...saved },
  });
  return chunks;
}

/** @param resolved the resolved conflicts of a prepared transaction, if there are any */
function toOutcomeRecord(entry: TableEntry, resolved?: ResolvedConflicts): OutcomeEntry {
  const { id } = entry;
  switch (entry.state) {
    case "prepared": {
      const { participants, request, value } = entry;
      const { keys: conflicts = [], rows: dropped = [] } = resolved ?? {};
      const state = { kind: "prepared", participants, request, value, conflicts, dropped } as const;
      return { kind: "outcome", id, state };
    }
    case "committed": {
      const { value, unacknowledged } = entry;
      return { kind: "outcome", id, state: { kind: "committed", value, unacknowledged } };
    }
    case "aborted":
      return { kind: "outcome", id, state: { kind: "aborted", reason: entry.reason } };
  }
}
