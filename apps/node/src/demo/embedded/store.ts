/**
 * Opens the demo's store over LevelDB, or over a storage that the user provides, and counts its writes to
 * disk.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import {
  type CommitRecord,
  type CommitTimestamp,
  Khonsu,
  type LoadOptions,
  type Storage,
  type StoredEntry,
} from "@khonsu/core";
import { BEFORE_ANY } from "@khonsu/core/internal";
import { LevelStorage } from "@khonsu/storage-level";
import { CommandError } from "../../failure.ts";

/** The location of a store, as plain data that can be sent to another process. */
export interface StoreLocation {
  readonly directory: string;
  /** A module that exports `open(location: string): Promise<Storage>`. Default: LevelDB. */
  readonly storage?: string | undefined;
}

/** The number of writes to disk, and the number of commits in them. */
export interface GroupCounts {
  readonly groups: number;
  readonly commits: number;
}

export interface CountedStore extends AsyncDisposable {
  readonly db: Khonsu;
  readonly groups: () => GroupCounts;
}

export async function openStore(location: StoreLocation): Promise<CountedStore> {
  const storage = new CountingStorage(await openStorage(location));
  const db = await Khonsu.open({ storage });
  return { db, groups: () => storage.counts, [Symbol.asyncDispose]: () => db.close() };
}

async function openStorage({ directory, storage }: StoreLocation): Promise<Storage> {
  if (storage === undefined) return LevelStorage.open(directory);
  const { open } = await importStorage(storage);
  if (typeof open !== "function")
    throw new CommandError(`Cannot use ${storage}: it exports no function "open"`, {
      code: "KHONSU_INVALID_OPTION",
    });
  return open(directory);
}

async function importStorage(path: string): Promise<{ open?: (location: string) => Promise<Storage> }> {
  try {
    return await import(pathToFileURL(resolve(path)).href);
  } catch (cause) {
    throw new CommandError(`Cannot load the storage module ${path}`, {
      code: "KHONSU_INVALID_OPTION",
      cause,
    });
  }
}

class CountingStorage implements Storage {
  readonly #inner: Storage;
  #groups = 0;
  #commits = 0;

  constructor(inner: Storage) {
    this.#inner = inner;
  }

  get takesDefinitions(): boolean {
    return this.#inner.takesDefinitions === true;
  }

  get takesRows(): boolean {
    return this.#inner.takesRows === true;
  }

  get takesMixedIndexTypes(): boolean {
    return this.#inner.takesMixedIndexTypes === true;
  }

  get counts(): GroupCounts {
    return { groups: this.#groups, commits: this.#commits };
  }

  write(commits: readonly CommitRecord[]): Promise<void> | void {
    this.#groups++;
    this.#commits += commits.length;
    return this.#inner.write(commits);
  }

  async load(visit: (entry: StoredEntry) => void, options?: LoadOptions): Promise<CommitTimestamp> {
    return (await this.#inner.load?.(visit, options)) ?? BEFORE_ANY;
  }

  close(): Promise<void> | void {
    return this.#inner.close?.();
  }
}
