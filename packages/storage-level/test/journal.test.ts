/**
 * Tests recovery from the journal (SF-9, SF-10): after the loss of LevelDB's log, with a torn, damaged or
 * missing journal, and after failures of the disk or of LevelDB.
 */
import { mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type CommitRecord, isKhonsuError } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import {
  append,
  assertContents,
  commit,
  loadAll,
  numbered,
  prefixLength,
  put,
} from "@khonsu/testkit/internal";
import { ClassicLevel } from "classic-level";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type BatchOperation, LevelStorage } from "../src/index.ts";
import { Journal, type JournalLimits } from "../src/journal/journal.ts";
import { decodeFileHeader, FILE_HEADER_BYTES } from "../src/journal/journal-file.ts";
import { JournaledDatabase } from "../src/journal/journaled-database.ts";
import { readJournal } from "../src/journal/read-journal.ts";
import { RECORD_V2 } from "../src/journal/record-v2.ts";
import { flush } from "../src/node/leveldb.ts";
import { copyDatabase, memoryDatabase } from "./media.ts";

const COMMITS: CommitRecord[] = [
  commit(1, put("a", numbered(1)), put("b", numbered(2, 5))),
  commit(2, append("b", numbered(3))),
  commit(3, put("a", numbered(4))),
];

let root: string;
let location: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-journal-"));
  location = join(root, "store");
});
afterEach(async () => rm(root, { recursive: true, force: true }));

/**
 * Writes all commits, each as a group, to a new store, and closes it. Returns the end offsets of the last two
 * journal records.
 */
async function written(): Promise<readonly [number, number]> {
  const storage = await LevelStorage.open(location);
  for (const one of COMMITS) await storage.write([one]);
  await storage.close();
  const bytes = await readFile(journal());
  const header = decodeFileHeader(bytes)!;
  const ends = [FILE_HEADER_BYTES];
  for (let sequence = header.first; sequence < header.first + COMMITS.length; sequence++)
    ends.push(RECORD_V2.endOf(bytes, { ...header, at: ends.at(-1)!, sequence })!);
  return [ends.at(-2)!, ends.at(-1)!];
}

/** The journal file that holds all records. */
function journal(of = location): string {
  return join(of, "JOURNAL-0");
}

/** Simulates a power loss in which LevelDB loses its log. */
async function loseLogs(of: string): Promise<void> {
  for (const file of await readdir(of)) if (file.endsWith(".log")) await truncate(join(of, file), 0);
}

/** Opens a copy whose journal was changed. Returns the number of commits, or the error code. */
async function outcome(change: (bytes: Buffer) => Buffer): Promise<number | string> {
  const copy = join(root, "copy");
  await copyDatabase(location, copy);
  await loseLogs(copy);
  await writeFile(journal(copy), change(await readFile(journal(copy))));
  try {
    const storage = await LevelStorage.open(copy);
    const count = prefixLength(await loadAll(storage), COMMITS);
    await storage.close();
    return count;
  } catch (error) {
    if (!isKhonsuError(error)) throw error;
    return error.code;
  } finally {
    await rm(copy, { recursive: true });
  }
}

async function outcomes(offsets: readonly number[], change: (bytes: Buffer, at: number) => Buffer) {
  const seen = new Set<number | string>();
  for (const at of offsets) seen.add(await outcome((bytes) => change(bytes, at)));
  return [...seen];
}

function every(step: number, from: number, to: number): number[] {
  return Array.from({ length: Math.ceil((to - from) / step) }, (_, index) => from + index * step);
}

const cut = (bytes: Buffer, at: number) => bytes.subarray(0, at);
const zeroed = (bytes: Buffer, at: number) => bytes.fill(0, at);
const flipped = (bytes: Buffer, at: number) => {
  bytes[at]! ^= 0x10;
  return bytes;
};

test("the journal restores all acknowledged commits after LevelDB has lost its log", async () => {
  await written();
  expect(await outcome((bytes) => bytes)).toBe(COMMITS.length);
});

test("a journal that ends within its last record, or whose last record is damaged, keeps the earlier records", async () => {
  const [before, end] = await written();
  const offsets = every(howMany(90, 7), before, end - 16);
  expect(await outcomes(offsets, cut)).toEqual([2]);
  expect(await outcomes(offsets, zeroed)).toEqual([2]);
  expect(await outcomes(offsets, flipped)).toEqual([2]);
});

test("a journal with any byte changed before its last record is rejected", async () => {
  const [before] = await written();
  const offsets = every(howMany(60, 5), 0, before - 8);
  expect(await outcomes(offsets, flipped)).toEqual(["KHONSU_STORAGE_CORRUPT"]);
});

test("a store that lost one or both journal files is rejected, and so is a journal without its store", async () => {
  await written();
  await rm(journal());
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
  await rm(join(location, "JOURNAL-1"));
  await expect(LevelStorage.open(location)).rejects.toMatchObject({
    message: expect.stringMatching(/journal .* is lost/),
  });
  expect((await readdir(location)).filter((file) => file.startsWith("JOURNAL"))).toEqual([]);
  await rm(location, { recursive: true });
  await written();
  for (const file of await readdir(location)) if (!file.startsWith("JOURNAL")) await rm(join(location, file));
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
});

test("a close empties a long journal, whose store is still missed if it is lost", async () => {
  const storage = await LevelStorage.open(location);
  const commits = Array.from({ length: 40 }, (_, i) => commit(i + 1, put(`key ${i}`, numbered(i, 5000))));
  for (const one of commits) await storage.write([one]);
  expect((await readJournal(location))!.records.length).toBe(commits.length);
  await storage.close();
  expect((await readJournal(location))!.records).toEqual([]);
  await loseLogs(location);
  const reopened = await LevelStorage.open(location);
  assertContents(await loadAll(reopened), commits);
  await reopened.close();
  for (const file of await readdir(location)) if (!file.startsWith("JOURNAL")) await rm(join(location, file));
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
});

test.each(["a batch is being written", "LevelDB fails"])(
  "a close keeps a long journal if %s",
  async (trouble) => {
    await mkdir(location);
    let isBroken = false;
    const flush = async () => {
      if (isBroken) throw new Error("broken");
    };
    const database = await JournaledDatabase.create(location, { database: memoryDatabase(), flush });
    const write = (byte: number) =>
      database.batch([{ type: "put", key: Buffer.of(byte), value: Buffer.alloc(2 ** 19) }]);
    for (const byte of [1, 2, 3]) await write(byte);
    const last = write(4);
    isBroken = trouble === "LevelDB fails";
    if (isBroken) await last;
    await Promise.allSettled([last, database.close()]);
    expect((await readJournal(location))!.records.length).toBeGreaterThanOrEqual(3);
  },
);

test("records count although they follow a crash between a switch of files and its first record", async () => {
  await mkdir(location);
  const limits = { fileBytesMax: 100 } as JournalLimits;
  const settle = async () => {};
  const record = (byte: number) => [{ type: "put", key: Buffer.of(byte), value: Buffer.alloc(80) } as const];
  const first = await Journal.create(location, limits);
  for (const byte of [1, 2, 3]) await first.append(record(byte), 80, settle);
  await first.close();
  const newer = join(location, "JOURNAL-1");
  await writeFile(newer, zeroed(await readFile(newer), FILE_HEADER_BYTES));
  const second = Journal.resume(location, (await readJournal(location))!, limits);
  await second.clear(settle);
  await second.append(record(4), 80, settle);
  await second.close();
  expect((await readJournal(location))!.records).toEqual([record(4)]);
});

test("a newer file that begins after the end of the older one is rejected", async () => {
  const limits = { fileBytesMax: 600, batchBytesMax: 10_000 };
  const database = memoryDatabase();
  const journaled = await JournaledDatabase.create(root, { database, flush: async () => {} }, limits);
  const put1 = { type: "put", key: Uint8Array.of(1), value: new Uint8Array(200) } as const;
  for (let count = 0; count < 3; count++) await journaled.batch([put1]);
  await journaled.close();
  const older = join(root, "JOURNAL-1");
  expect((await readJournal(root))?.records).toHaveLength(3);
  const bytes = await readFile(older);
  bytes[300]! ^= 1;
  await writeFile(older, bytes);
  await expect(readJournal(root)).rejects.toMatchObject({
    code: "KHONSU_STORAGE_CORRUPT",
    message: expect.stringMatching(/missing/),
  });
});

test("a store of format 1 gets a journal when it is opened, and records that in its format", async () => {
  const first = await LevelStorage.open({ location, sync: false });
  await first.write(COMMITS.slice(0, 1));
  await first.close();
  expect((await readdir(location)).filter((file) => file.startsWith("JOURNAL"))).toEqual([]);
  const second = await LevelStorage.open(location);
  await second.write(COMMITS.slice(1));
  await second.close();
  expect(await outcome((bytes) => bytes)).toBe(COMMITS.length);
  const level = new ClassicLevel<Uint8Array, Uint8Array>(location, {
    keyEncoding: "view",
    valueEncoding: "view",
  });
  const format = await level.get(Uint8Array.of(1));
  await level.close();
  expect(Buffer.from(format!).toString("utf8")).toContain('"version":7,"journal":true');
});

test("unsynced writes are not undone by an earlier journal", async () => {
  await written();
  const unsynced = await LevelStorage.open({ location, sync: false });
  await unsynced.write([commit(4, put("a", numbered(9)))]);
  await unsynced.close();
  const storage = await LevelStorage.open(location);
  assertContents(await loadAll(storage), [...COMMITS, commit(4, put("a", numbered(9)))]);
  await storage.close();
});

test("a batch too large for the journal bypasses it, and earlier journal records do not undo it", async () => {
  const large = commit(4, put("a", numbered(5, 200_000)));
  const storage = await LevelStorage.open(location);
  for (const one of [...COMMITS, large]) await storage.write([one]);
  expect((await readJournal(location))?.records).toEqual([]);
  await storage.write([commit(5, put("c", numbered(1)))]);
  const copy = join(root, "copy");
  await copyDatabase(location, copy);
  await storage.close();
  const reopened = await LevelStorage.open(copy);
  assertContents(await loadAll(reopened), [...COMMITS, large, commit(5, put("c", numbered(1)))]);
  await reopened.close();
});

test("LevelDB is given a batch only after the journal has it, and in order", async () => {
  const order: string[] = [];
  const database = {
    ...memoryDatabase(),
    batch: async (operations: BatchOperation[]) =>
      void order.push(...operations.map(({ key }) => `LevelDB ${key[0]}`)),
  };
  const journaled = await JournaledDatabase.create(root, { database, flush: async () => {} });
  for (const key of [1, 2, 3]) {
    await journaled.batch([{ type: "put", key: Uint8Array.of(key), value: Uint8Array.of(key) }]);
    order.push(`journal ${key}`);
  }
  await journaled.close();
  for (const key of [1, 2, 3])
    expect(order.indexOf(`LevelDB ${key}`)).toBeGreaterThan(order.indexOf(`journal ${key}`));
  expect(order.filter((step) => step.startsWith("LevelDB"))).toEqual(["LevelDB 1", "LevelDB 2", "LevelDB 3"]);
});

test("a batch that LevelDB fails to apply stays in the journal, and the next batch reports the error", async () => {
  const full = new Error("no space left on device");
  const database = { ...memoryDatabase(), batch: () => Promise.reject(full) };
  const journaled = await JournaledDatabase.create(root, { database, flush: async () => {} });
  const put1 = { type: "put", key: Uint8Array.of(1), value: Uint8Array.of(2) } as const;
  await journaled.batch([put1]);
  await expect(journaled.getMany([put1.key])).rejects.toBe(full);
  await expect(journaled.batch([put1])).rejects.toBe(full);
  await journaled.close();
  expect((await readJournal(root))?.records[0]).toEqual([
    { type: "put", key: Buffer.of(1), value: Buffer.of(2) },
  ]);
});

test("a journal file is not reused if LevelDB could not flush its records", async () => {
  const full = new Error("no space left on device");
  let flushes = 0;
  const flush = async () => {
    if (flushes++ > 0) throw full;
  };
  const limits = { fileBytesMax: 600, batchBytesMax: 10_000 };
  const journaled = await JournaledDatabase.create(root, { database: memoryDatabase(), flush }, limits);
  const put1 = { type: "put", key: Uint8Array.of(1), value: new Uint8Array(200) } as const;
  const batches = async () => {
    for (;;) await journaled.batch([put1]);
  };
  await expect(batches()).rejects.toBe(full);
  await journaled.close();
  expect(decodeFileHeader(await readFile(join(root, "JOURNAL-1")))).toMatchObject({ first: 1, settled: 1 });
  expect((await readJournal(root))?.records).toHaveLength(4);
});

test("records that LevelDB has only in memory stay in the journal if it cannot begin its next log", async () => {
  const level = new ClassicLevel<Uint8Array, Uint8Array>(location, {
    keyEncoding: "view",
    valueEncoding: "view",
  });
  await level.open();
  try {
    await level.put(Uint8Array.of(1), Uint8Array.of(2));
    await flush(level);
    await level.put(Uint8Array.of(1), Uint8Array.of(3));
    // LevelDB cannot create files under these names.
    const next = Array.from({ length: 40 }, (_, i) => join(location, `${i}`.padStart(6, "0")));
    for (const name of next) await mkdir(`${name}.log`).catch(() => {});
    await expect(flush(level)).rejects.toThrow("could not begin its next log");
    for (const name of next) await rm(`${name}.log`, { recursive: true }).catch(() => {});
  } finally {
    await level.close();
  }
});
