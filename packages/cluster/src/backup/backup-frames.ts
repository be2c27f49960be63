/** Encodes keys and their rows as a backup. A reader can verify that it is complete (BK-2). */
import type { TransactionContext } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  encodeDefinition,
  internalsOf,
  isPartitionKey,
  PARTITION_PREFIX,
  PARTITIONS_END,
  RANGES,
  type TableSummary,
  tableOfKey,
} from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { ClusterError } from "../errors.ts";
import { assertWellFormed, encode } from "../protobuf/fields.ts";
import { checksumOf } from "../protobuf/frames.ts";
import { encodeParts } from "../session/uploads/parts.ts";
import { digestAfter, frameOf, preamble, VALUE_BYTES_MAX } from "./framing.ts";
import { type Definition, type Entry, Frame } from "./gen/backup.ts";

/** The progress of a backup or a restore. */
export interface BackupProgress {
  readonly keys: number;
  /** The size of keys and values. */
  readonly bytes: number;
}

/** The last frame of a backup. */
export interface BackupManifest extends BackupProgress {
  /** The timestamp at which all keys were read; 0 if it is not known. */
  readonly snapshot: number;
  readonly rows: number;
  readonly frames: number;
  /** Computed from the checksums of all frames. */
  readonly digest: number;
}

export interface BackupOptions {
  /** The name of the cluster, for readers of the backup. Default: none. */
  readonly source?: string | undefined;
  /** Milliseconds since 1970, for readers of the backup. Default: 0. */
  readonly madeAtMs?: number | undefined;
  /** A frame is written once it has this many bytes of keys and values. At least 1. Default 1 MiB. */
  readonly frameBytes?: number | undefined;
  readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
  /** Returns the timestamp of the entries. Called after the last entry. Default: not known. */
  readonly snapshot?: (() => number) | undefined;
  /** @internal The result of `tablesToBackUp` at the snapshot of the entries. */
  readonly tables?: readonly Pick<TableSummary, "key" | "definition">[] | undefined;
}

/**
 * A restore could not handle a larger value with bounded memory, so such a value is stored in several
 * entries.
 */
const WHOLE_BYTES_MAX = 2 ** 26;
const PART_BYTES = 2 ** 22;

const encoder = new TextEncoder();

/** @internal The keys that have a definition or are backed up in parts, partitions first. */
export async function tablesToBackUp(tx: TransactionContext): Promise<readonly TableSummary[]> {
  const tables = await internalsOf(tx).listTables({ bytesMin: WHOLE_BYTES_MAX });
  return [...(await listPartitions(tx)), ...tables];
}

/** @internal All partitions, also those of Khonsu's own tables and those whose marker is missing. */
export async function listPartitions(tx: TransactionContext): Promise<readonly TableSummary[]> {
  const reserved = await internalsOf(tx).listTables({ prefix: PARTITION_PREFIX });
  return reserved.filter(({ key }) => isPartitionKey(key));
}

/** Only a scan that stays among the reserved keys shows them (PT-8). */
export const ALL_STORED = [
  { to: PARTITION_PREFIX },
  { prefix: PARTITION_PREFIX },
  { from: PARTITIONS_END },
] as const;

/**
 * TB-32: a restored range could serve values that its partition has served since the backup. The marks of the
 * tables are above all ranges, so nothing is lost without them.
 */
export function isRestorable(key: string): boolean {
  return !isPartitionKey(key) || tableOfKey(key) !== RANGES;
}

/** @internal All keys as they are stored, in order. A partitioned table is never in memory as a whole. */
export async function* keysToBackUp(tx: TransactionContext): AsyncGenerator<readonly [string, RecordBatch]> {
  for (const range of ALL_STORED)
    for await (const [key, rows] of internalsOf(tx).scanStored(range))
      if (isRestorable(key)) yield [key, rows];
}

/**
 * Yields the backup of `entries` in chunks. Returns the manifest.
 *
 * @param entries keys in UTF-16 code unit order, each once, with all their rows
 * @param valueBytesMax for tests
 * @throws the error of `entries`; KhonsuError `KHONSU_UNSUPPORTED_TYPE`; ClusterError
 * `KHONSU_VALUE_TOO_LARGE`
 * @internal
 */
export async function* backupFrames(
  entries: AsyncIterable<readonly [string, RecordBatch]>,
  options: BackupOptions = {},
  valueBytesMax = VALUE_BYTES_MAX,
): AsyncGenerator<Uint8Array, BackupManifest, undefined> {
  const { source = "", madeAtMs = 0, frameBytes = 2 ** 20, onProgress, snapshot = () => 0 } = options;
  const sealer = new Sealer();
  const total = { keys: 0, rows: 0, bytes: 0 };
  let pending: Entry[] = [];
  let pendingBytes = 0;
  let definitions: Definition[] = [];
  const tables = new Map(options.tables?.map(({ key, definition }) => [key, definition]));
  yield preamble();
  yield sealer.seal({ kind: "head", source, madeAtMs: Math.floor(madeAtMs) });
  const flush = () => {
    const frame = sealer.seal({ kind: "entries", entries: pending, definitions });
    definitions = [];
    pending = [];
    pendingBytes = 0;
    return frame;
  };
  for await (const [key, batch] of entries) {
    const definition = tables.get(key);
    if (definition !== undefined) {
      definitions.push({ key: keyBytesOf(key), text: encodeDefinition(definition) });
    }
    total.keys += 1;
    total.rows += batch.numRows;
    const isSplit = tables.has(key) && batch.data.byteLength > PART_BYTES;
    const parts = isSplit
      ? encodeParts(batch, PART_BYTES, 2 * PART_BYTES)
      : [{ bytes: encodeBatches([batch]), start: 0 }];
    for (const { bytes: value, start } of parts) {
      if (value.length > valueBytesMax) throw tooLarge(key, value.length, valueBytesMax);
      const entry = { key: keyBytesOf(key), value, isContinuation: start > 0 };
      const bytes = entry.key.length + entry.value.length;
      pending.push(entry);
      pendingBytes += bytes;
      total.bytes += bytes;
      if (pendingBytes < frameBytes) continue;
      yield flush();
      onProgress?.({ keys: total.keys, bytes: total.bytes });
    }
  }
  if (pending.length > 0) yield flush();
  onProgress?.({ keys: total.keys, bytes: total.bytes });
  const manifest = { ...total, snapshot: snapshot(), frames: sealer.frames, digest: sealer.digest };
  yield sealer.seal({ kind: "manifest", ...manifest });
  return manifest;
}

function tooLarge(key: string, bytes: number, bytesMax: number): ClusterError {
  const message = `Cannot back up ${JSON.stringify(key)}: rows that cannot be split take ${bytes} bytes, and the limit is ${bytesMax}`;
  return new ClusterError("KHONSU_VALUE_TOO_LARGE", message);
}

/** @throws RangeError if the key is not well-formed, because UTF-8 cannot represent it */
function keyBytesOf(key: string): Uint8Array {
  assertWellFormed(key);
  return encoder.encode(key);
}

/** Numbers the frames and computes their combined digest. */
class Sealer {
  frames = 0;
  digest = 0;

  seal(content: Frame): Uint8Array {
    const frame = frameOf(encode(Frame, content), this.frames);
    this.frames += 1;
    this.digest = digestAfter(this.digest, checksumOf(frame));
    return frame;
  }
}
