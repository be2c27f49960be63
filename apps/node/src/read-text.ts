/** Reads the small text files that users write, such as configurations and secrets. */
import { readFile } from "node:fs/promises";

/** Drops a byte-order mark. Windows PowerShell writes UTF-16 when a command's output is redirected. */
export async function readText(path: string): Promise<string> {
  const bytes = await readFile(path);
  return new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : "utf-8").decode(bytes);
}
