/**
 * One of the two files of a journal: a header, and records with consecutive numbers. A file is reused from
 * its beginning, and keeps its old bytes. Old records are not mistaken for new ones, because their numbers
 * are lower and their checksums use a different salt.
 *
 * The header has 32 bytes in one disk sector, so that a crash leaves either the old or the new one: the
 * CRC-32 of the rest, the mark `KJ01`, the number of the first record, the first record that may be missing
 * in LevelDB, and the salt.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { DurableFile } from "./durable-file.ts";
import { readUint64, writeUint64 } from "./journal-record.ts";

export const FILE_HEADER_BYTES = 32;
const MARK = Buffer.from("KJ01", "latin1").readUInt32LE(0);

/** The header of a file. */
export interface FileHeader {
  /** The number of the first record in the file. */
  readonly first: number;
  /** All records with lower numbers are in LevelDB's tables on disk. */
  readonly settled: number;
  readonly salt: number;
}

export function pathOf(location: string, index: number): string {
  return join(location, `JOURNAL-${index}`);
}

/** The header in the first bytes of a file; undefined if there is none. */
export function decodeFileHeader(bytes: Buffer): FileHeader | undefined {
  if (bytes.byteLength < FILE_HEADER_BYTES || bytes.readUInt32LE(4) !== MARK) return undefined;
  if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4, FILE_HEADER_BYTES))) return undefined;
  return { first: readUint64(bytes, 8), settled: readUint64(bytes, 16), salt: bytes.readUInt32LE(24) };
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

  /** Resets the file, so that it has no records. */
  async begin(first: number, settled: number): Promise<void> {
    const salt = randomBytes(4).readUInt32LE(0);
    const bytes = Buffer.alloc(FILE_HEADER_BYTES);
    bytes.writeUInt32LE(MARK, 4);
    writeUint64(bytes, first, 8);
    writeUint64(bytes, settled, 16);
    bytes.writeUInt32LE(salt, 24);
    bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
    await this.#file.write(bytes, 0);
    this.#header = { first, settled, salt };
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
