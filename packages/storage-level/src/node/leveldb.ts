/** A LevelDB on disk as a `LevelDatabase`. */
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { ClassicLevel } from "classic-level";
import type { LevelDatabase } from "../database.ts";
import { bytesOf } from "../journal/journal-record.ts";
import type { BatchOperation } from "../write-batch.ts";

export type OpenLevel = ClassicLevel<Uint8Array, Uint8Array>;

/**
 * How many bytes an iterator reads ahead while it scans the whole database. More would be no faster, and
 * would stay resident: `malloc` keeps the memory for them in each thread of the pool.
 */
const READ_AHEAD_BYTES = 2 ** 17;
const READ_AHEAD_ENTRIES = 4096;

/**
 * Larger batches are not chained: LevelDB frees its copy of a chained batch only when the garbage collector
 * runs.
 */
const CHAINED_BYTES_MAX = 2 ** 18;

/** A LevelDB without a journal. */
export function plain(level: OpenLevel, pristine: boolean): LevelDatabase {
  return {
    pristine,
    batch: async (operations, options) => {
      if (bytesOf(operations) > CHAINED_BYTES_MAX) await level.batch(operations, options);
      else await chained(level, operations).write(options);
      if (options.sync) await flushDrive(level);
    },
    getMany: (keys) => level.getMany(keys),
    iterator: (options) => entriesOf(level.iterator({ ...options, highWaterMarkBytes: READ_AHEAD_BYTES })),
    compact: (first, last) => level.compactRange(first, last),
    close: () => level.close(),
  };
}

type Entry = [key: Uint8Array, value: Uint8Array];

/** LevelDB reads the next entries in another thread while the caller works on these. */
async function* entriesOf(iterator: {
  nextv(count: number): Promise<Entry[]>;
  close(): Promise<void>;
}): AsyncGenerator<Entry, void> {
  let next = iterator.nextv(READ_AHEAD_ENTRIES);
  try {
    for (let entries = await next; entries.length > 0; entries = await next) {
      next = iterator.nextv(READ_AHEAD_ENTRIES);
      // The failure is reported if its turn comes.
      next.catch(() => {});
      for (const entry of entries) yield entry;
    }
  } finally {
    await iterator.close();
  }
}

/** A key that sorts after all record keys. */
const AFTER_ALL = Uint8Array.of(0xff);

/** LevelDB may still be deleting an old log when the first attempt ends. */
const FLUSHES_MAX = 3;

/** Resolves once everything that was written to `level` is in its tables on disk. */
export async function flush(level: OpenLevel): Promise<void> {
  const before = await logsOf(level);
  for (let attempt = 0; attempt < FLUSHES_MAX; attempt++) {
    // Compacting any range first flushes the memtable to disk. It reports no failure, but after most failures
    // the next write fails.
    await level.compactRange(AFTER_ALL, AFTER_ALL);
    await level.batch().del(AFTER_ALL).write();
    // Writes do not fail when LevelDB cannot start its next log. But it deletes a log only once all of its
    // records are in tables.
    const after = await logsOf(level);
    if (!before.some((log) => after.includes(log))) return flushDrive(level);
  }
  throw new Error("LevelDB could not begin its next log, so its last records are not in its tables");
}

/**
 * On macOS, LevelDB's sync only transfers data to the drive, which may still lose it. Node's sync of any file
 * on that drive flushes the drive's whole cache (F_FULLFSYNC). Other systems do so at each sync.
 */
async function flushDrive({ location }: OpenLevel): Promise<void> {
  if (process.platform !== "darwin") return;
  const file = await open(join(location, "CURRENT"), "r");
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

async function logsOf({ location }: OpenLevel): Promise<string[]> {
  return (await readdir(location)).filter((name) => name.endsWith(".log"));
}

/**
 * Passes operations one by one. An array would be slower: the native code reads each property of each of its
 * objects.
 */
function chained(level: OpenLevel, operations: readonly BatchOperation[]) {
  const batch = level.batch();
  for (const operation of operations) {
    if (operation.type === "put") batch.put(operation.key, operation.value);
    else batch.del(operation.key);
  }
  return batch;
}
