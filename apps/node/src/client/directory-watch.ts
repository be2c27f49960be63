/**
 * Watches the commits of other processes to the store in a directory. Only one process may have a store open,
 * so this one compares copies of the store whenever its files have changed. Several commits to a key between
 * two copies appear as one change.
 */
import { rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { type CommitTimestamp, Khonsu, type ScanOptions } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { changedPartOf, internalsOf, withoutReplaced } from "@khonsu/core/tables";
import { LevelStorage } from "@khonsu/storage-level";
import { checkPresent } from "./embedded-store.ts";
import type { ClientWatchOptions, WatchEvent } from "./store-client.ts";
import { copyStore, stampOf } from "./store-copy.ts";

const LOOK_MS = 200;
/** The maximum fraction of time spent reading copies. A copy of a large store is slow to read. */
const SHARE_OF_TIME = 0.2;

interface Contents {
  readonly at: CommitTimestamp;
  /** By the keys as they are stored. */
  readonly keys: ReadonlyMap<string, Stored>;
}

interface Stored {
  /** Undefined for the key of a partitioned table, which has neither rows nor a version (PT-9). */
  readonly version: CommitTimestamp | undefined;
  readonly batch: RecordBatch;
}

/**
 * Ends without an error when the signal aborts.
 * @throws CommandError `KHONSU_STORE_ABSENT`
 */
export async function* watchDirectory(
  directory: string,
  { fromTimestamp, signal, ...selection }: ClientWatchOptions,
): AsyncGenerator<WatchEvent, void, undefined> {
  checkPresent(directory);
  let known: Contents | undefined;
  let seen = "";
  while (signal?.aborted !== true) {
    const startedAt = performance.now();
    const stamp = await stampOf(directory).catch(() => seen);
    const found = stamp === seen ? undefined : await look(directory, selection);
    if (found !== undefined) {
      seen = stamp;
      yield* changesBetween(known, found, fromTimestamp);
      known = found;
    }
    const tookMs = performance.now() - startedAt;
    await pause(Math.max(LOOK_MS, tookMs / SHARE_OF_TIME), undefined, { signal }).catch(() => {});
  }
}

type Selection = Omit<ClientWatchOptions, "fromTimestamp" | "signal">;

async function look(directory: string, selection: Selection): Promise<Contents | undefined> {
  const copy = await copyStore(directory);
  if (copy === undefined) return undefined;
  try {
    await using db = await Khonsu.open({ storage: await LevelStorage.open(copy) });
    using tx = db.begin({ readOnly: true });
    const keys = new Map<string, Stored>();
    for await (const [key, batch, layout] of internalsOf(tx).scanStored(toScan(selection))) {
      keys.set(key, { version: layout === undefined ? tx.version(key) : undefined, batch });
      for (const each of layout?.keys.slice(0, layout.isCopied ? 1 : undefined) ?? []) {
        // A restore that has not ended leaves some out.
        if (tx.has(each)) keys.set(each, { version: tx.version(each), batch: tx.read(each)! });
      }
    }
    return { at: db.stats().lastCommit, keys };
  } finally {
    await rm(copy, { recursive: true });
  }
}

function toScan(selection: Selection): ScanOptions {
  const { key } = selection as { readonly key?: string };
  return key === undefined ? (selection as ScanOptions) : { from: key, to: `${key}\u0000` };
}

/**
 * The commits between two copies, in order. Without an earlier copy, these are only the commits after
 * `since`, and deleted keys are missing.
 */
function changesBetween(
  before: Contents | undefined,
  { at, keys }: Contents,
  since: CommitTimestamp | undefined,
): WatchEvent[] {
  const changes = new Map<CommitTimestamp, WatchEvent["changes"][number][]>();
  const add = (timestamp: CommitTimestamp, change: WatchEvent["changes"][number]) =>
    changes.getOrInsert(timestamp, []).push(change);
  const from = before?.at ?? since ?? at;
  for (const [key, { version, batch }] of keys) {
    const old = before?.keys.get(key);
    const isNewMarker = before !== undefined && (old === undefined || old.version !== undefined);
    if (version === undefined ? isNewMarker : version > from)
      add(version ?? at, { ...changedPartOf(key), kind: "put", batch });
  }
  const written = [...changes.values()].flat();
  const deleted = [...(before?.keys.keys() ?? [])]
    .filter((key) => !keys.has(key))
    .map((key) => ({ ...changedPartOf(key), kind: "delete" as const, batch: undefined }));
  for (const change of withoutReplaced([...written, ...deleted]))
    if (change.kind === "delete") add(at, change);
  return [...changes].sort(([a], [b]) => a - b).map(([timestamp, changes]) => ({ timestamp, changes }));
}
