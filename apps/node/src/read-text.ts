/** Reads the small texts that users write, such as configurations, secrets, scripts and statements. */
import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { KhonsuError, messageOf } from "@khonsu/core/errors";

/** @param failure makes the error for a file that cannot be read. Default: that of the file system. */
export async function readText(
  path: string,
  failure?: (why: string, cause: unknown) => Error,
): Promise<string> {
  try {
    return decoded(await readFile(path), path);
  } catch (cause) {
    throw failure?.(messageOf(cause), cause) ?? cause;
  }
}

export async function readInput(stream: NodeJS.ReadableStream = process.stdin): Promise<string> {
  return decoded(await buffer(stream), "standard input");
}

/** UTF-8, or UTF-16 with a byte-order mark, which Windows PowerShell writes when it redirects output. */
function decoded(bytes: Uint8Array, name: string): string {
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    const message = `The text of ${name} is not ${encoding.toUpperCase()}: convert it to UTF-8`;
    throw new KhonsuError("KHONSU_FILE_INVALID", message, { cause });
  }
}
