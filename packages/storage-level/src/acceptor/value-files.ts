/**
 * Keeps each large value of an acceptor log in a file of its own, and only the file's number in LevelDB
 * (AL-7). LevelDB would write such a value about three times: to its log, to a table, and in compactions.
 */
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { LevelDatabase } from "../database.ts";
import { syncDirectory } from "../journal/durable-file.ts";
import type { BatchOperation } from "../write-batch.ts";
import type { JournaledLog } from "./log-journal.ts";

/** A smaller value is durable sooner in the journal, with one sync. */
const VALUE_BYTES_MIN = 2 ** 19;
/** A file's name contains its key, and may have 255 characters. */
const KEY_BYTES_MAX = 100;
/** The size of a file's number in LevelDB. Every other value is longer. */
const NUMBER_BYTES = 6;
const FILE_NAME = /^((?:[0-9a-f]{2})+)-(\d+)\.value$/;

export class ValueFiles implements LevelDatabase {
  readonly #location: string;
  readonly #database: JournaledLog;
  readonly #isEnabled: () => boolean;
  /** The name of the file of each key, by the key in hexadecimal. */
  readonly #files = new Map<string, string>();
  #nextNumber = 1;
  #removal: Promise<void> = Promise.resolve();

  /** @param isEnabled whether new values may go to files */
  constructor(location: string, database: JournaledLog, isEnabled: () => boolean) {
    this.#location = location;
    this.#database = database;
    this.#isEnabled = isEnabled;
  }

  /**
   * Finds the files that are in use, and removes those that a crash has left. It must precede the first
   * batch, and follow the check of the log, so that a damaged LevelDB does not cause the loss of files.
   */
  async recover(): Promise<void> {
    const found = (await readdir(this.#location)).flatMap((name) => {
      const [, key, number] = FILE_NAME.exec(name) ?? [];
      return key === undefined ? [] : [{ name, key, number: Number(number) }];
    });
    const values = await this.#database.getMany(found.map(({ key }) => Buffer.from(key, "hex")));
    for (const [i, { name, key, number }] of found.entries()) {
      this.#nextNumber = Math.max(this.#nextNumber, number + 1);
      if (numberIn(values[i]) === number) this.#files.set(key, name);
      else this.#remove(name);
    }
  }

  /** Batches must not overlap. */
  batch(operations: BatchOperation[], options: { readonly sync: boolean }): Promise<void> {
    const isAffected = operations.some(
      (each) => this.#needsFile(each) || (this.#files.size > 0 && this.#files.has(hex(each.key))),
    );
    return isAffected ? this.#batchWithFiles(operations) : this.#database.batch(operations, options);
  }

  async getMany(keys: Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const values = await this.#database.getMany(keys);
    // One file at a time, because a read of many values could exhaust the file descriptors.
    for (const [i, value] of values.entries()) values[i] = await this.#read(keys[i]!, value);
    return values;
  }

  async *iterator(
    options: Parameters<LevelDatabase["iterator"]>[0],
  ): AsyncIterable<[Uint8Array, Uint8Array]> {
    for await (const [key, stored] of this.#database.iterator(options)) {
      const value = await this.#read(key, stored);
      if (value !== undefined) yield [key, value];
    }
  }

  async close(): Promise<void> {
    await this.#removal;
    await this.#database.close();
  }

  #needsFile(operation: BatchOperation): operation is BatchOperation & { readonly type: "put" } {
    return (
      operation.type === "put" &&
      operation.value.byteLength >= VALUE_BYTES_MIN &&
      operation.key.byteLength <= KEY_BYTES_MAX &&
      this.#isEnabled()
    );
  }

  async #batchWithFiles(operations: readonly BatchOperation[]): Promise<void> {
    const added: { readonly name: string; readonly value: Uint8Array }[] = [];
    const replaced: string[] = [];
    const stored = operations.map((operation): BatchOperation => {
      const key = hex(operation.key);
      if (this.#files.has(key)) replaced.push(this.#files.get(key)!);
      this.#files.delete(key);
      if (!this.#needsFile(operation)) return operation;
      const value = Buffer.alloc(NUMBER_BYTES);
      value.writeUIntLE(this.#nextNumber, 0, NUMBER_BYTES);
      const name = nameOf(key, this.#nextNumber++);
      this.#files.set(key, name);
      added.push({ name, value: operation.value });
      return { ...operation, value };
    });
    if (added.length > 0) {
      await this.#database.advanceFormat();
      const options = { flag: "wx", flush: true };
      await Promise.all(
        added.map(({ name, value }) => writeFile(join(this.#location, name), value, options)),
      );
      await syncDirectory(this.#location);
    }
    await this.#database.batch(stored, { sync: true });
    for (const name of replaced) this.#remove(name);
  }

  /** A missing file counts as a missing record: a batch has just deleted it, or the check at open fails. */
  #read(key: Uint8Array, stored: Uint8Array | undefined) {
    const number = numberIn(stored);
    if (number === undefined) return stored;
    return readFile(join(this.#location, nameOf(hex(key), number))).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return undefined;
      throw error;
    });
  }

  /** No write waits for this. After a failure the next `recover` tries again. */
  #remove(name: string): void {
    this.#removal = this.#removal.then(() => rm(join(this.#location, name))).catch(() => {});
  }
}

function nameOf(key: string, number: number): string {
  return `${key}-${number}.value`;
}

function numberIn(stored: Uint8Array | undefined): number | undefined {
  return stored?.byteLength === NUMBER_BYTES ? Buffer.from(stored).readUIntLE(0, NUMBER_BYTES) : undefined;
}

function hex({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString("hex");
}
