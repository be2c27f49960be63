/**
 * Puts a write-ahead journal in front of the LevelDB of an acceptor log (AL-6). A vote then waits for one
 * write into an existing file. LevelDB gets the batches of many votes as one, with a sync, so that the
 * journal never waits for a compaction to release its records.
 */
import type { LevelDatabase } from "../database.ts";
import { corrupt } from "../failures.ts";
import { type Format, formatIn, isSame, writeFormat } from "../format.ts";
import type { JournalLimits } from "../journal/journal.ts";
import { type Below, JournaledDatabase } from "../journal/journaled-database.ts";
import { type JournalContents, readJournal } from "../journal/read-journal.ts";
import { FORMAT_KEY, HEAD_KEY } from "../key-codec.ts";
import { decodeHead, unseal } from "../record.ts";
import { WriteBatch } from "../write-batch.ts";
import { CutGroups } from "./cut-groups.ts";
import { ExtentFile, isCut } from "./extent-file.ts";

/** A log without a journal: LevelDB has all of it. */
export const LOG_FORMAT: Format = { format: "khonsu-acceptor-log", version: 2 };
/** The journal may have votes that LevelDB lacks, and large values may be in files. */
const JOURNALED_LOG_FORMAT: Format = { ...LOG_FORMAT, version: 4 };
/** Version 3, which earlier releases wrote, is version 4 without files. */
export const LOG_FORMATS: readonly Format[] = [
  LOG_FORMAT,
  { ...LOG_FORMAT, version: 3 },
  JOURNALED_LOG_FORMAT,
];

const LIMITS: JournalLimits = { fileBytesMax: 2 ** 22, batchBytesMax: 2 ** 19, gatheredBytes: 2 ** 20 };
const SYNCED = { sync: true };

/** `database` with the journal in `location`. Undefined if it has another format. */
export async function withJournal(
  location: string,
  database: LevelDatabase,
  limits = LIMITS,
): Promise<LevelDatabase | undefined> {
  const said = formatIn((await database.getMany([FORMAT_KEY]))[0]);
  const format = said && LOG_FORMATS.find((known) => isSame(known, said));
  if (format === undefined) return undefined;
  let contents = await readJournal(location);
  if (contents === undefined && format !== LOG_FORMAT) throw corrupt(`the journal in ${location} is lost`);
  if (contents !== undefined && format !== LOG_FORMAT) {
    const isOvertaken = await lagsLevelDb(contents, database);
    if (isOvertaken || (await isCut(location, contents))) await CutGroups.markAll(location);
    // A replay would undo a part of the later batches.
    if (isOvertaken) contents = { ...contents, records: [] };
  }
  const below: Below = {
    database: { ...database, batch: (operations) => database.batch(operations, SYNCED) },
    flush: async () => {},
  };
  const journaled =
    contents === undefined
      ? await JournaledDatabase.create(location, below, limits)
      : await JournaledDatabase.resume(location, contents, below, limits);
  let extent: ExtentFile | undefined;
  try {
    extent = new ExtentFile(location);
    await extent.note(journaled.extent);
    if (format !== JOURNALED_LOG_FORMAT) await mark(journaled);
  } catch (error) {
    await extent?.close();
    await journaled.withoutJournal();
    throw error;
  }
  return untilClosed(journaled, extent);
}

/** AL-8: whether LevelDB has a later batch than the last one of the journal, which had that batch first. */
async function lagsLevelDb({ records }: JournalContents, database: LevelDatabase): Promise<boolean> {
  const last = records.at(-1)?.at(-1);
  if (last?.type !== "put" || Buffer.compare(last.key, HEAD_KEY) !== 0) return false;
  const [stored] = await database.getMany([HEAD_KEY]);
  if (stored === undefined || unseal(HEAD_KEY, stored) === undefined) return false;
  return decodeHead(stored)!.timestamp > decodeHead(last.value)!.timestamp;
}

/** The database whose `close` empties the journal. Nothing may enter the journal after that. */
function untilClosed(journaled: JournaledDatabase, extent: ExtentFile): LevelDatabase {
  let last = Promise.resolve();
  let isClosed = false;
  const unlessClosed = (write: () => Promise<void>) => {
    last = isClosed ? Promise.reject(new Error("The log is closed")) : write();
    return last;
  };
  const noteExtent = () => extent.note(journaled.extent);
  return {
    pristine: false,
    isJournaled: true,
    batch: (operations) => unlessClosed(() => journaled.batch(operations).then(noteExtent)),
    getMany: (keys) => journaled.getMany(keys),
    iterator: (options) => journaled.iterator(options),
    close: async () => {
      isClosed = true;
      // If the disk fails here, the journal keeps its records, as after a crash.
      await last.then(() => mark(journaled)).catch(() => {});
      await extent.close();
      await journaled.close();
    },
  };
}

/** Empties the journal, and writes the format record. */
function mark(database: JournaledDatabase): Promise<void> {
  const batch = new WriteBatch();
  writeFormat(JOURNALED_LOG_FORMAT, batch);
  return database.writeDirectly(batch.operations);
}
