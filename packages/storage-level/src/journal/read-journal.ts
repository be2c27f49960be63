/**
 * Reads a journal at open: the records that may be missing in LevelDB, in order. The last one may be torn, if
 * the process died while writing it; it was not acknowledged. Nothing is ever written after a torn record. So
 * the journal is damaged if a later record follows unreadable bytes, or if records are missing between the
 * end of the older file and the beginning of the newer one (SF-10).
 */
import { readFile } from "node:fs/promises";
import { corrupt, levelCodeOf } from "../failures.ts";
import type { BatchOperation } from "../write-batch.ts";
import {
  decodeFileHeader,
  FILE_HEADER_BYTES,
  type FileHeader,
  pathOf,
  RECORD_FORMATS,
} from "./journal-file.ts";

export interface JournalContents {
  /** The headers of both files, by index. */
  readonly headers: readonly [FileHeader, FileHeader];
  /** The index of the newer file. */
  readonly newest: 0 | 1;
  /** The number of the next record. */
  readonly next: number;
  /** The records that may be missing in LevelDB. */
  readonly records: readonly BatchOperation[][];
  /** The offset after the last record of the newer file, and the bytes from there to the end of that file. */
  readonly end: number;
  readonly rest: Buffer;
}

/**
 * @returns undefined if there is no journal, or if a crash interrupted its creation.
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if acknowledged records are lost.
 */
export async function readJournal(location: string): Promise<JournalContents | undefined> {
  const files = await Promise.all([0, 1].map((index) => readIfThere(pathOf(location, index))));
  const [a, b] = files.map((file) => (file === undefined ? undefined : decodeFileHeader(file)));
  if (a === undefined || b === undefined) {
    // A crash during their creation leaves files without a record.
    if (files.some(hasRecords)) throw damaged(location, "a file is lost, or its header cannot be read");
    return undefined;
  }
  // After a crash at a switch of files, the empty one has the same first number as its successor.
  const newest = (a.first - b.first || a.settled - b.settled) > 0 ? 0 : 1;
  const [older, newer] = newest === 0 ? [b, a] : [a, b];
  const records: BatchOperation[][] = [];
  if (older.first < newer.first && newer.settled < newer.first) {
    const { next } = readRecords(files[1 - newest]!, older, newer.settled, records, location);
    if (older.first > newer.settled || next !== newer.first)
      throw damaged(location, `records ${next} to ${newer.first - 1} are missing`);
  }
  const { end, next } = readRecords(files[newest]!, newer, newer.settled, records, location);
  return { headers: [a, b], newest, next, records, end, rest: files[newest]!.subarray(end) };
}

function hasRecords(file: Buffer | undefined): boolean {
  return file?.subarray(FILE_HEADER_BYTES).some((byte) => byte !== 0) ?? false;
}

/** Adds the records of the file starting at number `from`, and returns the position after the last. */
function readRecords(
  file: Buffer,
  { version, first, salt }: FileHeader,
  from: number,
  records: BatchOperation[][],
  location: string,
): Pick<JournalContents, "end" | "next"> {
  const format = RECORD_FORMATS[version];
  let at = FILE_HEADER_BYTES;
  for (let sequence = first; ; sequence++) {
    const position = { at, sequence, salt, first };
    const end = format.endOf(file, position);
    if (end === undefined) {
      if (format.hasRecordAfter(file, position))
        throw damaged(location, `record ${sequence} cannot be read, and others follow it`);
      return { end: at, next: sequence };
    }
    if (sequence >= from) records.push(format.decode(file, at));
    at = end;
  }
}

function damaged(location: string, how: string) {
  return corrupt(`the journal in ${location} is damaged: ${how}`);
}

const ABSENT = new Set<unknown>(["ENOENT", "ENOTDIR"]);

async function readIfThere(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if (ABSENT.has(levelCodeOf(error))) return undefined;
    throw error;
  }
}
