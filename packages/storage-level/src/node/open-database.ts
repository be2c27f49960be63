/**
 * Opens the LevelDB in a directory, with its journal if it has one. It rejects damage that LevelDB itself
 * would ignore, and a directory that another process has locked.
 */

import { isKhonsuError, KhonsuError } from "@khonsu/core";
import { ClassicLevel } from "classic-level";
import type { LevelDatabase } from "../database.ts";
import { causeOf, corrupt, failed, levelCodeOf, readFailure } from "../failures.ts";
import { formatIn, isSame } from "../format.ts";
import { makeDirectory } from "../journal/durable-file.ts";
import type { JournalLimits } from "../journal/journal.ts";
import { JournaledDatabase } from "../journal/journaled-database.ts";
import { type JournalContents, readJournal } from "../journal/read-journal.ts";
import { FORMAT_KEY } from "../key-codec.ts";
import { needsJournal, readableFormats } from "../migrations/store-formats.ts";
import { checkFiles, type JournalState } from "./files.ts";
import { flush, type OpenLevel, plain } from "./leveldb.ts";

export interface DatabaseOptions {
  /** Whether batches are first written to a journal, which syncs them faster than LevelDB. Default: false. */
  readonly journaled?: boolean;
  /** Default: `JOURNAL_LIMITS`. */
  readonly limits?: JournalLimits;
}

/** Opens the LevelDB at `location`, or creates it, and replays its journal. */
export async function openDatabase(location: string, options: DatabaseOptions = {}): Promise<LevelDatabase> {
  // The journal may cover losses in LevelDB's logs. It is read again once the database is locked, because
  // another process may be writing it now.
  const journal = await readJournal(location).then(stateOf, (error): JournalState => {
    if (isKhonsuError(error, "KHONSU_STORAGE_FORMAT")) throw error;
    return "covering";
  });
  const { pristine } = await checkFiles(location, journal).catch(failToOpen(location));
  const level = await openLevel(location);
  try {
    return await withJournal(location, level, plain(level, pristine), options);
  } catch (error) {
    await level.close();
    throw readFailure(error);
  }
}

function stateOf(journal: JournalContents | undefined): JournalState {
  if (journal === undefined || journal.next === 1) return "unused";
  return journal.records.length > 0 ? "covering" : "emptied";
}

/**
 * Each batch of an acceptor log rewrites the head record, so all of LevelDB's new files overlap, and every
 * fourth starts a compaction of the whole log. Larger files make those rare, and Snappy would add two thirds
 * to their CPU time.
 */
const LOG_TUNING = { compression: false, writeBufferSize: 2 ** 24 };

/** Opens or creates a LevelDB that syncs each of its writes, so that any loss in its logs is damage. */
export async function openSynced(location: string): Promise<LevelDatabase> {
  const { pristine } = await checkFiles(location).catch(failToOpen(location));
  return plain(await openLevel(location, LOG_TUNING), pristine);
}

async function openLevel(location: string, tuning?: typeof LOG_TUNING): Promise<OpenLevel> {
  // This comes first, since a new `ClassicLevel` creates a missing directory itself, open to all accounts.
  await makeDirectory(location).catch(failToOpen(location));
  const level = new ClassicLevel<Uint8Array, Uint8Array>(location, {
    keyEncoding: "view",
    valueEncoding: "view",
    ...tuning,
  });
  try {
    await level.open();
  } catch (error) {
    throw openFailure(location, error);
  }
  return level;
}

/** Replays the journal into `level`, and puts a journal in front of it if `journaled` is set. */
async function withJournal(
  location: string,
  level: OpenLevel,
  database: LevelDatabase,
  { journaled = false, limits }: DatabaseOptions,
): Promise<LevelDatabase> {
  const said = formatIn(await level.get(FORMAT_KEY));
  const isJournaled = said !== undefined && needsJournal(said);
  // The caller rejects a database with another format, so nothing in it is changed here.
  if (said !== undefined && !readableFormats(true).some((known) => isSame(known, said))) return database;
  const below = { database, flush: () => flush(level) };
  const contents = await readJournal(location);
  if (contents !== undefined) {
    const resumed = await JournaledDatabase.resume(location, contents, below, limits);
    return journaled ? resumed : resumed.withoutJournal();
  }
  if (isJournaled) throw corrupt(`the journal in ${location} is lost`);
  const isForeign = said === undefined && (await level.keys({ limit: 1 }).all()).length > 0;
  return journaled && !isForeign ? JournaledDatabase.create(location, below, limits) : database;
}

function failToOpen(location: string): (error: unknown) => never {
  return (error) => {
    throw error instanceof KhonsuError ? error : openFailure(location, error);
  };
}

function openFailure(location: string, error: unknown): KhonsuError {
  const cause = causeOf(error);
  switch (levelCodeOf(cause)) {
    case "LEVEL_LOCKED":
      return new KhonsuError(
        "KHONSU_STORAGE_LOCKED",
        `Cannot open ${location}: it is in use, here or in another process`,
        { cause },
      );
    case "LEVEL_CORRUPTION":
      return corrupt(`LevelDB finds ${location} damaged: ${String(cause)}`, cause);
    default:
      return failed(`Cannot open ${location}`, cause);
  }
}
