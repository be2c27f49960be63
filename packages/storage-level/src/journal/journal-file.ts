/**
 * One of the two files of a journal: a header, and consecutive records. A file is reused from its beginning,
 * and keeps its old bytes. Old records are not mistaken for new ones, because their checksums depend on
 * another salt and on lower numbers.
 *
 * The header has 32 bytes in one disk sector, so that a crash leaves either the old or the new one: the
 * CRC-32 of the rest, the mark `KJ01`, the number of the first record, the first record that may be missing
 * in LevelDB, the salt, and the version minus one.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { JournalVersion } from "../database.ts";
import { unknownFormat } from "../failures.ts";
import { DurableFile } from "./durable-file.ts";
import { type RecordFormat, readUint64, writeUint64 } from "./journal-record.ts";
import { RECORD_V1 } from "./record-v1.ts";
import { RECORD_V2 } from "./record-v2.ts";

export const FILE_HEADER_BYTES = 32;
export const RECORD_FORMATS: Readonly<Record<JournalVersion, RecordFormat>> = { 1: RECORD_V1, 2: RECORD_V2 };

/**
 * All versions have this mark. For another one, earlier releases would skip the check of LevelDB's logs, and
 * LevelDB would drop their damaged parts before the store is refused (SF-8).
 */
const MARK = Buffer.from("KJ01", "latin1").readUInt32LE(0);

/** The header of a file. */
export interface FileHeader {
  readonly version: JournalVersion;
  /** The number of the first record in the file. */
  readonly first: number;
  /** All records with lower numbers are in LevelDB's tables on disk. */
  readonly settled: number;
  readonly salt: number;
}

export function pathOf(location: string, index: number): string {
  return join(location, `JOURNAL-${index}`);
}

/**
 * The header in the first bytes of a file; undefined if there is none.
 *
 * @throws KhonsuError `KHONSU_STORAGE_FORMAT`
 */
export function decodeFileHeader(bytes: Buffer): FileHeader | undefined {
  if (bytes.byteLength < FILE_HEADER_BYTES || bytes.readUInt32LE(4) !== MARK) return undefined;
  if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4, FILE_HEADER_BYTES))) return undefined;
  const version = bytes.readUInt32LE(28) + 1;
  if (version !== 1 && version !== 2) throw unknownFormat(`its journal has the unknown version ${version}`);
  return {
    version,
    first: readUint64(bytes, 8),
    settled: readUint64(bytes, 16),
    salt: bytes.readUInt32LE(24),
  };
}

export class JournalFile {
  readonly #file: DurableFile;
  #header: FileHeader;
  #end = FILE_HEADER_BYTES;

  /**
   * @param header the current header of the file. Its records must not be needed, because `append` replaces
   * them.
   */
  constructor(path: string, header: FileHeader) {
    this.#file = new DurableFile(path);
    this.#header = header;
  }

  get header(): FileHeader {
    return this.#header;
  }

  /** The position of the next record. */
  get end(): number {
    return this.#end;
  }

  get size(): number {
    return this.#file.size;
  }

  /** Resets the file, so that it has no records. */
  async begin(version: JournalVersion, first: number, settled: number): Promise<void> {
    const salt = randomBytes(4).readUInt32LE(0);
    const bytes = Buffer.alloc(FILE_HEADER_BYTES);
    bytes.writeUInt32LE(MARK, 4);
    writeUint64(bytes, first, 8);
    writeUint64(bytes, settled, 16);
    bytes.writeUInt32LE(salt, 24);
    bytes.writeUInt32LE(version - 1, 28);
    bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
    await this.#file.write(bytes, 0);
    this.#header = { version, first, settled, salt };
    this.#end = FILE_HEADER_BYTES;
  }

  append(record: Buffer): Promise<void> {
    const at = this.#end;
    this.#end += record.byteLength;
    return this.#file.write(record, at);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
