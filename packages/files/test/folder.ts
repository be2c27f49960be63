/** A temporary folder for the input files of a test, and helpers that read them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { crc32, deflateRawSync } from "node:zlib";
import type { RecordBatch } from "apache-arrow";
import { onTestFinished } from "vitest";
import { type FilesOptions, readFiles } from "../src/source/read-files.ts";
import { type Found, foundIn } from "./read-text.ts";

type Contents = Readonly<Record<string, string | Uint8Array>>;

/** A new folder with these files. */
export function folder(files: Contents = {}): string {
  const path = mkdtempSync(join(tmpdir(), "khonsu-folder-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), content);
  }
  return path;
}

export function file(name: string, content: string | Uint8Array): string {
  return join(folder({ [name]: content }), name);
}

export async function table(paths: string | readonly string[], options: FilesOptions = {}): Promise<Found> {
  const notes: string[] = [];
  const batches: RecordBatch[] = [];
  for await (const batch of readFiles([paths].flat(), { ...options, onNote: (note) => notes.push(note) }))
    batches.push(batch);
  return foundIn(batches, notes);
}

/** A ZIP archive. @param size the unpacked size that it claims for each file */
export function zip(files: Contents, size?: number): Buffer {
  const words = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);
  let [body, directory] = [Buffer.alloc(0), Buffer.alloc(0)];
  for (const [path, content] of Object.entries(files)) {
    const [name, bytes] = [Buffer.from(path), Buffer.from(content)];
    const packed = deflateRawSync(bytes);
    // Version 2.0, no flags, Deflate, no time; then the checksum, the sizes and the length of the name.
    const common = Buffer.concat([
      Buffer.from([20, 0, 0, 0, 8, 0]),
      words(0, crc32(bytes), packed.length, size ?? bytes.length, name.length),
    ]);
    directory = Buffer.concat([
      directory,
      Buffer.from("PK\x01\x02\x14\0"),
      common,
      Buffer.alloc(10),
      words(body.length),
      name,
    ]);
    body = Buffer.concat([body, Buffer.from("PK\x03\x04"), common, name, packed]);
  }
  const counts = Object.keys(files).length * 0x1_0001;
  return Buffer.concat([
    body,
    directory,
    Buffer.from("PK\x05\x06"),
    words(0, counts, directory.length, body.length),
    Buffer.alloc(2),
  ]);
}
