/** Compresses and decompresses whole files. */

import { pipeline } from "node:stream";
import { createGunzip, createGzip, createZstdCompress, createZstdDecompress } from "node:zlib";
import { messageOf } from "@khonsu/core/errors";
import { FileError } from "../file-error.ts";
import type { Wrapping } from "./formats.ts";

const CHUNK_BYTES = 2 ** 17;

/** @throws the errors of `pieces` */
export function wrapped(
  pieces: AsyncIterable<string | Uint8Array>,
  wrapping: Wrapping,
): AsyncIterable<Uint8Array> {
  return through(pieces, wrapping === "gzip" ? createGzip({ chunkSize: CHUNK_BYTES }) : createZstdCompress());
}

/** @throws FileError `KHONSU_FILE_INVALID` for damaged or incomplete data; the errors of `source` */
export async function* unwrapped(
  source: AsyncIterable<Uint8Array>,
  wrapping: Wrapping,
  name: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    const decompressor =
      wrapping === "gzip"
        ? createGunzip({ chunkSize: CHUNK_BYTES })
        : createZstdDecompress({ chunkSize: CHUNK_BYTES, rejectGarbageAfterEnd: true });
    yield* through(source, decompressor);
  } catch (error) {
    if (error instanceof FileError) throw error;
    const what = wrapping === "gzip" ? "gzip" : "Zstandard";
    const why = `its ${what} data is damaged or cut short (${messageOf(error)})`;
    throw new FileError("KHONSU_FILE_INVALID", `Cannot read ${name}: ${why}`, error);
  }
}

/** An error in an earlier stream destroys the last one with the same error, which ends the loop over it. */
export function through(
  source: AsyncIterable<string | Uint8Array>,
  transform: NodeJS.ReadWriteStream,
): AsyncIterable<Uint8Array> {
  pipeline(source, transform, () => {});
  return transform as unknown as AsyncIterable<Uint8Array>;
}
