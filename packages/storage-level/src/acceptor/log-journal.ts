/**
 * Puts a write-ahead journal in front of the LevelDB of an acceptor log, for as long as the log is open
 * (AL-6). A vote then waits for one write into an existing file. LevelDB gets the batches of many votes as
 * one, with a sync, so that the journal never waits for a compaction to release its records.
 */
import type { LevelDatabase } from "../database.ts";
import { corrupt } from "../failures.ts";
import { type Format, formatIn, isSame, writeFormat } from "../format.ts";
import type { JournalLimits } from "../journal/journal.ts";
import { type Below, JournaledDatabase } from "../journal/journaled-database.ts";
import { readJournal } from "../journal/read-journal.ts";
import { FORMAT_KEY } from "../key-codec.ts";
import { WriteBatch } from "../write-batch.ts";

/** LevelDB has the whole log. */
export const LOG_FORMAT: Format = { format: "khonsu-acceptor-log", version: 2 };
/** The journal may have votes that LevelDB lacks. A release without journal support rejects this version. */
export const JOURNALED_LOG_FORMAT: Format = { ...LOG_FORMAT, version: 3 };

const LIMITS: JournalLimits = { fileBytesMax: 2 ** 22, batchBytesMax: 2 ** 19, gatheredBytes: 2 ** 20 };
const SYNCED = { sync: true };

/** `database` with the journal in `location`. A database of another format is returned unchanged. */
export async function withJournal(
  location: string,
  database: LevelDatabase,
  limits = LIMITS,
): Promise<LevelDatabase> {
  const said = formatIn((await database.getMany([FORMAT_KEY]))[0]);
  if (said === undefined) return database;
  const isNeeded = isSame(said, JOURNALED_LOG_FORMAT);
  if (!isNeeded && !isSame(said, LOG_FORMAT)) return database;
  const contents = await readJournal(location);
  if (contents === undefined && isNeeded) throw corrupt(`the journal in ${location} is lost`);
  const below: Below = {
    database: { ...database, batch: (operations) => database.batch(operations, SYNCED) },
    flush: async () => {},
  };
  const journaled =
    contents === undefined
      ? await JournaledDatabase.create(location, below, limits)
      : await JournaledDatabase.resume(location, contents, below, limits);
  try {
    await mark(journaled, JOURNALED_LOG_FORMAT);
  } catch (error) {
    await journaled.withoutJournal();
    throw error;
  }
  return untilClosed(journaled);
}

/** The database whose `close` empties the journal. Nothing may enter the journal after that. */
function untilClosed(journaled: JournaledDatabase): LevelDatabase {
  let last = Promise.resolve();
  let isClosed = false;
  return {
    pristine: false,
    isJournaled: true,
    batch: (operations) => {
      last = isClosed ? Promise.reject(new Error("The log is closed")) : journaled.batch(operations);
      return last;
    },
    getMany: (keys) => journaled.getMany(keys),
    iterator: (options) => journaled.iterator(options),
    close: async () => {
      isClosed = true;
      // If the disk fails here, the log keeps its version and its journal, as after a crash.
      await last.then(() => mark(journaled, LOG_FORMAT)).catch(() => {});
      await journaled.close();
    },
  };
}

function mark(database: JournaledDatabase, format: Format): Promise<void> {
  const batch = new WriteBatch();
  writeFormat(format, batch);
  return database.writeDirectly(batch.operations);
}
