/**
 * Reads a backup: its entries in order, then the manifest, which must agree with them (BK-2). A backup
 * without a manifest, or with bytes after it, is not complete.
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { isKeyOfJobs } from "@khonsu/core/internal";
import {
  declaredSchema,
  decodeDefinition,
  isTextWithPartitioning,
  storedDefinition,
  tableOfKey,
} from "@khonsu/core/tables";
import { concatWidening, decodeBatches, encodeBatches } from "@khonsu/core/values";
import { checkKey, decode } from "../protobuf/fields.ts";
import type { BackupManifest } from "./backup-frames.ts";
import { corrupt, digestAfter, PARTITIONS_FORMAT, readFrames, TABLES_FORMAT } from "./framing.ts";
import { Frame, type Manifest } from "./gen/backup.ts";
import type { StoredHead } from "./partitioned-tables.ts";

// Without `ignoreBOM` a key that begins with U+FEFF would lose it.
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export interface BackupEntry {
  readonly key: string;
  /** To be read with `decodeBatches` of `@khonsu/core/values`. */
  readonly value: Uint8Array;
  /** For a declared table: its primary key and indexes, as JSON. */
  readonly definition?: string;
}

/** An entry as it is stored. A large value has several. */
export interface StoredEntry extends BackupEntry {
  readonly isContinuation: boolean;
}

/**
 * The entries of a backup, frame by frame. Returns the manifest. Only a caller that reads to the end knows
 * that the backup is complete.
 *
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`; the error of `source`
 */
export async function* readBackup(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<readonly BackupEntry[], BackupManifest, undefined> {
  const reading = readStored(source);
  /** The last value, which the next frame may continue. */
  const open: StoredEntry[] = [];
  for (;;) {
    const { done, value } = await reading.next();
    if (done === true) {
      if (open.length > 0) yield [joined(open)];
      return value;
    }
    const entries: BackupEntry[] = [];
    for (const entry of value.entries) {
      if (!entry.isContinuation && open.length > 0) entries.push(joined(open.splice(0)));
      open.push(entry);
    }
    if (value.format < TABLES_FORMAT && open.length > 0) entries.push(joined(open.splice(0)));
    if (entries.length > 0) yield entries;
  }
}

function joined(parts: readonly StoredEntry[]): BackupEntry {
  const { isContinuation: _, ...first } = parts[0]!;
  if (parts.length === 1) return first;
  return { ...first, value: encodeBatches([concatWidening(parts.flatMap(batchesOf))]) };
}

/** @throws ClusterError `KHONSU_BACKUP_CORRUPT` */
export function batchesOf({ key, value }: BackupEntry): RecordBatch[] {
  // Arrow reads the bytes in place and needs them to be aligned.
  const read = () => decodeBatches(new Uint8Array(value));
  return orCorrupt(read, `the rows of ${JSON.stringify(key)} cannot be decoded`);
}

/** Like `readBackup`, without joining the entries of a value. */
export async function* readStored(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<
  { readonly format: number; readonly entries: readonly StoredEntry[] },
  BackupManifest,
  undefined
> {
  const counted = { keys: 0, bytes: 0, frames: 0, digest: 0 };
  let manifest: BackupManifest | undefined;
  let last = "";
  for await (const { payload, checksum, format } of readFrames(source)) {
    if (manifest !== undefined) throw corrupt("there is data after its manifest");
    const content = orCorrupt(() => decode(Frame, payload), "a frame cannot be decoded");
    if ((content.kind === "head") !== (counted.frames === 0))
      throw corrupt("its head is not its first frame");
    if (content.kind === "manifest") {
      manifest = checked(content, counted);
      continue;
    }
    counted.frames += 1;
    counted.digest = digestAfter(counted.digest, checksum);
    if (content.kind !== "entries") continue;
    const definitions = new Map(
      content.definitions.map(({ key, text }) => [toText(key), checkedDefinition(text)]),
    );
    const isNewer = definitions.size > 0 || content.entries.some(({ isContinuation }) => isContinuation);
    if (isNewer && format < TABLES_FORMAT)
      throw corrupt(`it has records that format ${format} does not allow`);
    const entries: StoredEntry[] = [];
    for (const { key: bytes, value, isContinuation } of content.entries) {
      const key = toText(bytes);
      if (isContinuation ? key !== last : key <= last)
        throw corrupt(`its keys are not ascending at ${JSON.stringify(key)}`);
      last = key;
      if (!isContinuation) counted.keys += 1;
      counted.bytes += bytes.length + value.length;
      const definition = isContinuation ? undefined : definitions.get(key);
      if (definition !== undefined) definitions.delete(key);
      entries.push({ key, value, isContinuation, ...(definition !== undefined && { definition }) });
    }
    if (definitions.size > 0) throw corrupt("a table definition has no rows");
    yield { format, entries };
  }
  if (manifest === undefined) throw corrupt("it ends before its manifest");
  return manifest;
}

function checkedDefinition(text: string): string {
  orCorrupt(() => decodeDefinition(text), "a table definition cannot be decoded");
  return text;
}

function toText(bytes: Uint8Array): string {
  return orCorrupt(() => checkKey(decoder.decode(bytes)), "a key is invalid");
}

function orCorrupt<T>(read: () => T, what: string): T {
  try {
    return read();
  } catch (cause) {
    throw corrupt(what, cause);
  }
}

function checked({ kind: _, ...manifest }: Manifest, counted: Partial<BackupManifest>): BackupManifest {
  const agrees = (["keys", "bytes", "frames", "digest"] as const).every(
    (name) => manifest[name] === counted[name],
  );
  if (!agrees) throw corrupt("its manifest does not match its contents");
  return manifest;
}

/**
 * Reads a backup to its end and resolves with its manifest.
 *
 * @throws ClusterError `KHONSU_BACKUP_CORRUPT`; the error of `source`
 */
export async function verifyBackup(source: AsyncIterable<Uint8Array>): Promise<BackupManifest> {
  return (await surveyBackup(source)).manifest;
}

/** What a restore has to know before it writes. @internal */
export interface BackupSurvey {
  readonly manifest: BackupManifest;
  /** The keys of each table that has a marker or a partition. */
  readonly partitioned: ReadonlyMap<string, readonly StoredHead[]>;
  /** Whether it has jobs, or the settings of an app that can add some. */
  readonly hasJobs: boolean;
}

/** Like `verifyBackup`. @internal */
export async function surveyBackup(source: AsyncIterable<Uint8Array>): Promise<BackupSurvey> {
  const reading = readStored(source);
  const partitioned = new Map<string, StoredHead[]>();
  let hasJobs = false;
  for (;;) {
    const { done, value } = await reading.next();
    if (done === true) return { manifest: value, partitioned, hasJobs };
    hasJobs ||= value.entries.some(({ key, definition }) => definition !== undefined && isKeyOfJobs(key));
    for (const entry of value.format < PARTITIONS_FORMAT ? [] : value.entries) {
      const { key, definition: text, isContinuation } = entry;
      const name = tableOfKey(key);
      if (isContinuation || !(isTextWithPartitioning(text) || partitioned.has(key))) continue;
      const schema = declaredSchema(batchesOf(entry)[0]!.schema);
      const definition = text === undefined ? text : storedDefinition(schema, text);
      partitioned.getOrInsert(name, []).push({ key, schema, definition });
    }
  }
}
