/** Reads the small text files that users write, such as configurations and secrets. */
import { readFile } from "node:fs/promises";
import { messageOf } from "@khonsu/core/errors";

/**
 * Drops a byte-order mark. Windows PowerShell writes UTF-16 when a command's output is redirected.
 * @param failure makes the error for a file that cannot be read. Default: that of the file system.
 */
export async function readText(
  path: string,
  failure?: (why: string, cause: unknown) => Error,
): Promise<string> {
  const bytes = await readFile(path).catch((cause) => {
    throw failure?.(messageOf(cause), cause) ?? cause;
  });
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
}
