/** Lists and reads the files of a ZIP archive with yauzl. Nothing is unpacked to disk. */

import { isUtf8 } from "node:buffer";
import { crc32 } from "node:zlib";
import { messageOf } from "@khonsu/core/errors";
import type { Entry, ZipFile } from "yauzl";
import { FileError } from "../file-error.ts";

export interface ArchivedFile {
  /** The path within the archive. */
  readonly name: string;
  /** The unpacked size. Reading fails as soon as there are more bytes. */
  readonly size: number;
  /** @throws FileError `KHONSU_FILE_INVALID` for damaged data */
  read(): AsyncIterable<Uint8Array>;
}

const FILES_MAX = 50_000;
const BYTES_MAX = 64 * 2 ** 30;
/** Real data rarely compresses by a factor of 100. Up to `SMALL_BYTES`, any ratio is harmless. */
const RATIO_MAX = 200;
const SMALL_BYTES = 2 ** 28;
const [STORED, DEFLATED] = [0, 8];

/**
 * @param name the archive's name in messages
 * @throws FileError `KHONSU_FILE_INVALID` for a damaged archive, or one beyond the limits
 */
export async function listArchive(path: string, name: string): Promise<readonly ArchivedFile[]> {
  const files: ArchivedFile[] = [];
  const invalid = (why: string): FileError =>
    new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${why}`);
  let zip: ZipFile | undefined;
  try {
    zip = await openArchive(path);
    if (zip.entryCount > FILES_MAX) throw invalid("it has more than 50,000 files: unpack it first");
    for await (const entry of zip.eachEntry()) {
      if (entry.isEncrypted()) throw invalid("it is encrypted: unpack it first");
      if (entry.compressionMethod !== STORED && entry.compressionMethod !== DEFLATED)
        throw invalid("it uses a compression method other than Deflate: unpack it first");
      files.push({
        name: nameOf(entry),
        size: entry.uncompressedSize,
        read: () => unpack(path, name, entry),
      });
    }
    const size = unpackedSize(files);
    if (size > BYTES_MAX || size > Math.max(SMALL_BYTES, RATIO_MAX * zip.fileSize))
      throw invalid(
        `it unpacks to ${size} bytes, and the limit is 64 GiB or ${RATIO_MAX} times its size: unpack it first`,
      );
    return files;
  } catch (error) {
    throw damaged(name, error);
  } finally {
    zip?.close();
  }
}

export function unpackedSize(files: readonly ArchivedFile[]): number {
  return files.reduce((sum, { size }) => sum + size, 0);
}

/** macOS and many Unix tools write names in UTF-8 without setting the flag for it. */
function nameOf({ fileName, fileNameRaw }: Entry): string {
  const isUnicode = fileNameRaw.some((byte) => byte > 127) && isUtf8(fileNameRaw);
  return isUnicode ? fileNameRaw.toString().replaceAll("\\", "/") : fileName;
}

async function openArchive(path: string): Promise<ZipFile> {
  const { default: yauzl } = await import("yauzl");
  return yauzl.openPromise(path, { autoClose: false });
}

async function* unpack(
  path: string,
  name: string,
  entry: Entry,
): AsyncGenerator<Uint8Array, void, undefined> {
  let zip: ZipFile | undefined;
  try {
    zip = await openArchive(path);
    // yauzl checks the size but not the checksum.
    let checksum = 0;
    for await (const bytes of (await zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      checksum = crc32(bytes, checksum);
      yield bytes;
    }
    if (checksum !== entry.crc32) throw new Error(`${entry.fileName} does not match its checksum`);
  } catch (error) {
    throw damaged(name, error);
  } finally {
    zip?.close();
  }
}

function damaged(name: string, error: unknown): FileError {
  if (error instanceof FileError) return error;
  const why = `its ZIP data is damaged or cut short (${messageOf(error)})`;
  return new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${why}`, error);
}
