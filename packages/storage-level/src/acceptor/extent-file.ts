/**
 * AL-8: tells a journal that was cut from one with a torn tail. Both end in an incomplete record, or in none.
 * But a crash never shrinks a file, and tears only the last record. So a separate file records how far the
 * journal has been written. It may lag, which only makes it prove less, and earlier releases ignore it.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { levelCodeOf } from "../failures.ts";
import { DurableFile, ROOM_BYTES } from "../journal/durable-file.ts";
import type { JournalExtent } from "../journal/journal.ts";
import { readUint64, writeUint64 } from "../journal/journal-record.ts";
import type { JournalContents } from "../journal/read-journal.ts";
import { mayBeginRecord } from "../journal/record-v1.ts";

const NAME = "EXTENT";
/** The digits are the version of the file. */
const MARK = Buffer.from("KE01", "latin1").readUInt32LE(0);
/** They are in one disk sector, so that a crash leaves either the old or the new ones. */
const FILE_BYTES = 32;
/** How long the number of the next record may lag, in milliseconds. No batch waits for it. */
const LAG_MS = 100;

const UNKNOWN: JournalExtent = { next: 0, sizes: [0, 0] };

/** Whether the journal in `location`, which has these contents, has lost acknowledged records. */
export async function isCut(location: string, contents: JournalContents): Promise<boolean> {
  const { end, newest, next, rest } = contents;
  const known = await readExtent(location);
  // A single unreadable record counts as torn, as in a store (SF-10).
  if (next + 1 < known.next) return true;
  // Earlier releases record no size, but their files also grow in whole steps, unless a crash interrupts one.
  const size = known === UNKNOWN ? Math.ceil(end / ROOM_BYTES) * ROOM_BYTES : known.sizes[newest];
  return end + rest.byteLength < size && mayBeginRecord(rest, next);
}

export class ExtentFile {
  readonly #file: DurableFile;
  #extent = UNKNOWN;
  #timer: NodeJS.Timeout | undefined = undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(location: string) {
    this.#file = new DurableFile(join(location, NAME), FILE_BYTES);
  }

  /** Records a durable extent. @returns a promise if a file has grown; the batch has to wait for it */
  note(extent: JournalExtent): Promise<void> | undefined {
    const before = this.#extent;
    this.#extent = extent;
    if (extent.sizes[0] !== before.sizes[0] || extent.sizes[1] !== before.sizes[1]) return this.#write();
    this.#timer ??= setTimeout(() => void this.#write(), LAG_MS).unref();
    return undefined;
  }

  async close(): Promise<void> {
    await this.#write();
    await this.#file.close();
  }

  #write(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    // The log is correct without this file, so a full disk must not keep it from opening.
    this.#writing = this.#writing.then(() => this.#file.write(encode(this.#extent), 0)).catch(() => {});
    return this.#writing;
  }
}

function encode({ next, sizes }: JournalExtent): Buffer {
  const bytes = Buffer.alloc(FILE_BYTES);
  bytes.writeUInt32LE(MARK, 4);
  for (const [i, number] of [next, ...sizes].entries()) writeUint64(bytes, number, 8 + 8 * i);
  bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
  return bytes;
}

async function readExtent(location: string): Promise<JournalExtent> {
  const bytes = await readFile(join(location, NAME)).catch((error: unknown) => {
    if (levelCodeOf(error) === "ENOENT") return undefined;
    throw error;
  });
  if (bytes?.byteLength !== FILE_BYTES || bytes.readUInt32LE(4) !== MARK) return UNKNOWN;
  if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4))) return UNKNOWN;
  return { next: readUint64(bytes, 8), sizes: [readUint64(bytes, 16), readUint64(bytes, 24)] };
}
