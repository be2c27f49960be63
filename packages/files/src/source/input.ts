/** Opens a file or standard input and removes the compression of the whole file. */

import { createReadStream } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { messageOf } from "@khonsu/core/errors";
import { FileError, fileFailure } from "../file-error.ts";
import { bytesOf, type TextSource } from "../text/text-options.ts";
import { START_BYTES, type Wrapping, wrappingOf } from "./formats.ts";
import { unwrapped } from "./wrap.ts";

export interface Input {
  /** The input's name in messages. */
  readonly name: string;
  /** The first bytes after decompression. */
  readonly start: Uint8Array;
  /** The decompressed bytes. Those of a file can be read repeatedly from the beginning. */
  readonly bytes: TextSource;
  /** The path of a file with the same bytes, if there is one. */
  readonly path?: string;
  /** The size of the file before decompression, in bytes. */
  readonly size?: number;
}

/** @param reading the number of earlier passes over the bytes */
export type OnRead = ((bytes: number, reading: number) => void) | undefined;

/** A file that is compressed twice is rare. More levels may be an attack on the reader's memory. */
const WRAPPINGS_MAX = 2;

/**
 * @throws FileError `KHONSU_FILE_FAILED` if the file does not exist; `KHONSU_FILE_INVALID` if it cannot be
 *   decompressed
 */
export async function openFile(path: string, onRead: OnRead): Promise<Input> {
  const read = () => createReadStream(path, { highWaterMark: 2 ** 18 });
  return openBytes({ name: path, path, size: await sizeOf(path), read }, onRead);
}

/** Opens bytes that can be read repeatedly. */
export async function openBytes(
  raw: Pick<Input, "name" | "path"> & { readonly size: number; read(): AsyncIterable<Uint8Array> },
  onRead: OnRead,
): Promise<Input> {
  const { name, path, size } = raw;
  const wrappings: Wrapping[] = [];
  const read = (onBytes?: (bytes: number) => void) =>
    wrappings.reduce(
      (source: AsyncIterable<Uint8Array>, each) => unwrapped(source, each, name),
      observed(raw.read(), name, onBytes),
    );
  let readings = 0;
  const bytes = () => {
    const reading = readings++;
    return read((bytes) => onRead?.(bytes, reading));
  };
  for (;;) {
    const { start, all } = await peek(read());
    await all.return();
    const wrapping = wrappingOf(start);
    if (wrapping === undefined || wrappings.length === WRAPPINGS_MAX)
      return { name, start, bytes, size, ...(wrappings.length === 0 && path !== undefined && { path }) };
    wrappings.push(wrapping);
  }
}

/** Opens bytes that can be read only once. */
export async function openStream(
  source: AsyncIterable<Uint8Array>,
  name: string,
  onRead: OnRead,
): Promise<Input> {
  let { start, all } = await peek(observed(source, name, (bytes) => onRead?.(bytes, 0)));
  for (let i = 0; i < WRAPPINGS_MAX; i++) {
    const wrapping = wrappingOf(start);
    if (wrapping === undefined) break;
    ({ start, all } = await peek(unwrapped(all, wrapping, name)));
  }
  return { name, start, bytes: all };
}

/**
 * Passes the input to `read` as a file, for formats that are read from their end. If there is no such file,
 * it makes a temporary one.
 *
 * @throws FileError `KHONSU_FILE_FAILED` if there is no disk space for it; the errors of `read`
 */
export async function* asFile<T>(
  input: Input,
  read: (path: string) => AsyncGenerator<T, void, undefined>,
): AsyncGenerator<T, void, undefined> {
  await using copy = input.path === undefined ? await TemporaryCopy.of(input) : undefined;
  yield* read(input.path ?? copy!.path);
}

/** A file with the bytes of an input, which only this user can read. */
export class TemporaryCopy implements AsyncDisposable {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  /** @throws FileError `KHONSU_FILE_FAILED` if there is no disk space for it; the errors of the input */
  static async of({ name, bytes }: Input): Promise<TemporaryCopy> {
    let copy: TemporaryCopy | undefined;
    try {
      copy = new TemporaryCopy(join(await mkdtemp(join(tmpdir(), "khonsu-input-")), "input"));
      await pipeline(bytesOf(bytes), (await open(copy.path, "w")).createWriteStream());
      return copy;
    } catch (error) {
      await copy?.[Symbol.asyncDispose]();
      if (error instanceof FileError) throw error;
      throw new FileError(
        "KHONSU_FILE_FAILED",
        `Cannot keep ${name} in ${tmpdir()}: ${messageOf(error)}`,
        error,
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(dirname(this.path), { recursive: true, force: true });
  }
}

async function peek(source: AsyncIterable<Uint8Array>): Promise<{
  readonly start: Uint8Array;
  readonly all: AsyncGenerator<Uint8Array, void, undefined>;
}> {
  const iterator = source[Symbol.asyncIterator]();
  const pieces: Uint8Array[] = [];
  let length = 0;
  while (length < START_BYTES) {
    const next = await iterator.next();
    if (next.done) break;
    pieces.push(next.value);
    length += next.value.length;
  }
  async function* all(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      yield* pieces.splice(0);
      for (let next = await iterator.next(); !next.done; next = await iterator.next()) yield next.value;
    } finally {
      await iterator.return?.();
    }
  }
  const start = Buffer.concat(pieces).subarray(0, START_BYTES);
  const generator = all();
  // A generator that was never started does not run its `finally` block.
  const close = generator.return.bind(generator);
  generator.return = async (value) => {
    await iterator.return?.();
    return close(value);
  };
  return { start, all: generator };
}

async function* observed(
  source: AsyncIterable<Uint8Array>,
  name: string,
  onRead: ((bytes: number) => void) | undefined,
): AsyncGenerator<Uint8Array> {
  let read = 0;
  try {
    for await (const bytes of source) {
      read += bytes.length;
      onRead?.(read);
      yield bytes;
    }
  } catch (error) {
    throw fileFailure(`Cannot read ${name}`, error);
  }
}

async function sizeOf(path: string): Promise<number> {
  try {
    await using handle = await open(path);
    const found = await handle.stat();
    if (found.isDirectory()) throw new Error("it is a directory");
    return found.size;
  } catch (error) {
    throw new FileError("KHONSU_FILE_FAILED", `Cannot read ${path}: ${messageOf(error)}`, error);
  }
}
