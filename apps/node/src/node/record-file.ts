/**
 * Stores a node's identity in a file of its data directory. New contents are written and synced to a second
 * file, which then replaces the first. After a power failure the file has either the old or the new contents.
 */
import { readFile, writeFile } from "node:fs/promises";
import type { RecordStore } from "@khonsu/cluster";
import { renameDurably } from "../durable-file.ts";

export class RecordFile implements RecordStore {
  readonly #path: string;

  /** @param path a file in an existing directory */
  constructor(path: string) {
    this.#path = path;
  }

  async load(): Promise<string | undefined> {
    try {
      return await readFile(this.#path, "utf8");
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
      throw error;
    }
  }

  async save(text: string): Promise<void> {
    const temporary = `${this.#path}.new`;
    await writeFile(temporary, text, { mode: 0o600 });
    await renameDurably(temporary, this.#path);
  }
}
