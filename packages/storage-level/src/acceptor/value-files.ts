/**
 * Keeps each large value of an acceptor log in a file of its own, and only the file's number in LevelDB
 * (AL-7). LevelDB would write such a value about three times: to its log, to a table, and in compactions.
 */
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { LevelDatabase } from "../database.ts";
import { corrupt, lacksDescriptors, levelCodeOf } from "../failures.ts";
import { syncDirectory } from "../journal/durable-file.ts";
import type { BatchOperation } from "../write-batch.ts";

/** A smaller value is durable sooner in the journal, with one sync. */
const VALUE_BYTES_MIN = 2 ** 19;
/** A file's name contains its key, and may have 255 characters. */
const KEY_BYTES_MAX = 100;
/** The size of a file's number in LevelDB. Every other value is longer. */
const NUMBER_BYTES = 6;
const FILE_NAME = /^((?:[0-9a-f]{2})+)-(\d+)\.value$/;
const OPEN_FILES_MAX = 8;
const READS_AHEAD = 3;
const READ_PAUSE_MS = 100;
const READ_ATTEMPTS_MAX = 600;

type Entry = [key: Uint8Array, value: Uint8Array];
type Put = Extract<BatchOperation, { readonly type: "put" }>;

export class ValueFiles implements LevelDatabase {
  readonly #location: string;
  readonly #database: LevelDatabase;
  /** The name of the file of each key, by the key in hexadecimal. */
  readonly #files = new Map<string, string>();
  #nextNumber = 1;
  #isClosed = false;
  #removal: Promise<void> = Promise.resolve();

  constructor(location: string, database: LevelDatabase) {
    this.#location = location;
    this.#database = database;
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
    for (const [i, stored] of values.entries()) {
      const path = this.#pathOf(keys[i]!, stored);
      // A file is missing if a batch has just deleted its record.
      if (path !== undefined) values[i] = await read(path);
    }
    return values;
  }

  async *iterator(options: Parameters<LevelDatabase["iterator"]>[0]): AsyncIterable<Entry> {
    const ahead: (Entry | Promise<Entry>)[] = [];
    for await (const entry of this.#database.iterator(options)) {
      const path = this.#pathOf(...entry);
      if (ahead.push(path === undefined ? entry : readEntry(entry[0], path)) > READS_AHEAD)
        yield ahead.shift()!;
    }
    yield* ahead;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#removal;
    await this.#database.close();
  }

  #needsFile(operation: BatchOperation): operation is Put {
    return (
      operation.type === "put" &&
      operation.value.byteLength >= VALUE_BYTES_MIN &&
      operation.key.byteLength <= KEY_BYTES_MAX
    );
  }

  async #batchWithFiles(operations: readonly BatchOperation[]): Promise<void> {
    const numbers = await this.#writeFiles(operations.filter((each) => this.#needsFile(each)));
    const replaced: string[] = [];
    const stored = operations.map((operation): BatchOperation => {
      const [key, number] = [hex(operation.key), numbers.get(operation)];
      if (this.#files.has(key)) replaced.push(this.#files.get(key)!);
      this.#files.delete(key);
      if (number === undefined) return operation;
      this.#files.set(key, nameOf(key, number));
      const value = Buffer.alloc(NUMBER_BYTES);
      value.writeUIntLE(number, 0, NUMBER_BYTES);
      return { type: "put", key: operation.key, value };
    });
    await this.#database.batch(stored, { sync: true });
    for (const name of replaced) this.#remove(name);
  }

  /** The numbers of the durable files. None if file descriptors run out: LevelDB then gets the values. */
  async #writeFiles(puts: readonly Put[]): Promise<ReadonlyMap<BatchOperation, number>> {
    const numbers = new Map(puts.map((put) => [put, this.#nextNumber++]));
    if (puts.length === 0) return numbers;
    // Another process may have opened the directory since.
    if (this.#isClosed) throw new Error("The log is closed");
    const nameFor = (put: Put) => nameOf(hex(put.key), numbers.get(put)!);
    const write = (put: Put) =>
      writeFile(join(this.#location, nameFor(put)), put.value, { flag: "wx", flush: true, mode: 0o600 });
    try {
      for (let from = 0; from < puts.length; from += OPEN_FILES_MAX)
        for (const result of await Promise.allSettled(puts.slice(from, from + OPEN_FILES_MAX).map(write)))
          if (result.status === "rejected") throw result.reason;
      await syncDirectory(this.#location);
      return numbers;
    } catch (error) {
      // On a full disk, LevelDB needs this room to open again.
      for (const put of puts) this.#remove(nameFor(put));
      if (lacksDescriptors(error)) return new Map();
      throw error;
    }
  }

  #pathOf(key: Uint8Array, stored: Uint8Array | undefined): string | undefined {
    const number = numberIn(stored);
    return number === undefined ? undefined : join(this.#location, nameOf(hex(key), number));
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

/** A failure is reported only to a caller who waits for the result. */
function readEntry(key: Uint8Array, path: string): Promise<Entry> {
  const entry = read(path).then((value): Entry => {
    if (value === undefined) throw corrupt(`the file ${path} is lost`);
    return [key, value];
  });
  entry.catch(() => {});
  return entry;
}

/** Undefined if the file is missing. A failure would stop the replica, so it waits for a file descriptor. */
async function read(path: string): Promise<Uint8Array | undefined> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await readFile(path);
    } catch (error) {
      if (levelCodeOf(error) === "ENOENT") return undefined;
      if (!lacksDescriptors(error) || attempt === READ_ATTEMPTS_MAX) throw error;
      await pause(READ_PAUSE_MS);
    }
  }
}
