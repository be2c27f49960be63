/** Reads the values of a backup for a restore, with one frame in memory at a time. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { storedDefinition, type TableDefinition } from "@khonsu/core/tables";
import { concatWidening } from "@khonsu/core/values";
import type { BackupManifest } from "./backup-frames.ts";
import { batchesOf, readStored, type StoredEntry } from "./read-backup.ts";

/** @internal */
export interface ValueHead {
  readonly key: string;
  readonly definition: TableDefinition | undefined;
}

/** @internal */
export type BackupValue = ValueHead &
  (
    | { readonly kind: "small"; readonly batch: RecordBatch; readonly bytes: number }
    /** The caller reads `batches` before it requests the next value. It should upload them. */
    | { readonly kind: "large"; readonly batches: AsyncIterable<RecordBatch> }
  );

/** Only a restore makes these. @internal */
export type Marker = ValueHead & { readonly kind: "marker" };

/** @internal */
export type SmallValue = Extract<BackupValue, { kind: "small" }>;

const SMALL_BYTES_MAX = 2 ** 19;

/** @internal */
export interface ValueOptions {
  /** Receives the size of the key and the rows of each entry that is read. */
  readonly onEntry?: (bytes: number) => void;
  readonly onManifest?: (manifest: BackupManifest) => void;
}

/** @throws the same errors as `readBackup` @internal */
export async function* readValues(
  source: AsyncIterable<Uint8Array>,
  options: ValueOptions = {},
): AsyncGenerator<BackupValue, void, undefined> {
  const entries = entriesOf(source, options);
  let next = (await entries.next()).value;
  async function* batches(first: readonly RecordBatch[]): AsyncGenerator<RecordBatch, void, undefined> {
    yield* first;
    while (next?.isContinuation === true) {
      yield* batchesOf(next);
      next = (await entries.next()).value;
    }
  }
  while (next !== undefined) {
    const entry = next;
    next = (await entries.next()).value;
    const { key, value } = entry;
    const first = batchesOf(entry);
    const definition =
      entry.definition === undefined ? undefined : storedDefinition(first[0]!.schema, entry.definition);
    if (value.length > SMALL_BYTES_MAX || next?.isContinuation === true) {
      yield { kind: "large", key, definition, batches: batches(first) };
      if (next?.isContinuation === true) throw new Error("Invariant: a large value is read to its end");
    } else {
      yield { kind: "small", key, definition, batch: concatWidening(first), bytes: value.length };
    }
  }
}

/** The next value can be read only after all rows of this one. */
export async function skipValue(value: BackupValue): Promise<void> {
  if (value.kind === "large") for await (const _ of value.batches);
}

/** All rows of a value, in memory. */
export async function wholeValue(value: BackupValue): Promise<RecordBatch> {
  if (value.kind === "small") return value.batch;
  const batches: RecordBatch[] = [];
  for await (const batch of value.batches) batches.push(batch);
  return concatWidening(batches);
}

async function* entriesOf(
  source: AsyncIterable<Uint8Array>,
  { onEntry, onManifest }: ValueOptions,
): AsyncGenerator<StoredEntry, undefined, undefined> {
  const reading = readStored(source);
  for (;;) {
    const { done, value } = await reading.next();
    if (done === true) {
      onManifest?.(value);
      return undefined;
    }
    for (const entry of value.entries) {
      onEntry?.(entry.key.length + entry.value.length);
      yield entry;
    }
  }
}

/** A group of small values ends once it has this size. */
const GROUP_BYTES = 2 ** 18;

/**
 * Groups values into the transactions of a restore: a list of up to `keysMax` small values, or any one
 * other. The grouping depends only on the backup, so an interrupted restore can resume by position.
 * @internal
 */
export async function* groupForRestore(
  values: AsyncIterable<BackupValue | Marker>,
  keysMax: number,
): AsyncGenerator<SmallValue[] | Exclude<BackupValue, SmallValue> | Marker, void, undefined> {
  let group: SmallValue[] = [];
  let bytes = 0;
  for await (const value of values) {
    if (value.kind === "small") {
      group.push(value);
      bytes += value.bytes;
      if (group.length < keysMax && bytes < GROUP_BYTES) continue;
    }
    if (group.length > 0) yield group;
    [group, bytes] = [[], 0];
    if (value.kind !== "small") yield value;
  }
  if (group.length > 0) yield group;
}
