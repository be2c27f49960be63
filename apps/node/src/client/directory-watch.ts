/**
 * Watches the commits of other processes to the store in a directory. Only one process may have a store open,
 * so this one compares copies of the store whenever its files have changed. Several commits to a key between
 * two copies appear as one change.
 */
import { rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { type CommitTimestamp, Khonsu, type ScanOptions } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { LevelStorage } from "@khonsu/storage-level";
import { checkPresent } from "./embedded-store.ts";
import type { ClientWatchOptions, WatchEvent } from "./store-client.ts";
import { copyStore, stampOf } from "./store-copy.ts";

const LOOK_MS = 200;
/** The maximum fraction of time spent reading copies. A copy of a large store is slow to read. */
const SHARE_OF_TIME = 0.2;

interface Contents {
  readonly at: CommitTimestamp;
  readonly keys: ReadonlyMap<string, { readonly version: CommitTimestamp; readonly batch: RecordBatch }>;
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
    const keys = new Map<string, { version: CommitTimestamp; batch: RecordBatch }>();
    for (const [key, batch] of tx.scan(toScan(selection)))
      keys.set(key, { version: tx.version(key)!, batch });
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
    changes.set(timestamp, [...(changes.get(timestamp) ?? []), change]);
  const from = before?.at ?? since ?? at;
  for (const [key, { version, batch }] of keys) if (version > from) add(version, { key, kind: "put", batch });
  for (const key of before?.keys.keys() ?? [])
    if (!keys.has(key)) add(at, { key, kind: "delete", batch: undefined });
  return [...changes].sort(([a], [b]) => a - b).map(([timestamp, changes]) => ({ timestamp, changes }));
}
