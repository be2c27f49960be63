/** The second version of journal records: their size, their damage (SF-10), and when they start (SF-17). */
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { Khonsu, rowType } from "@khonsu/core";
import { Float64, Int32, tableFromArrays } from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type BatchOperation, LevelStorage } from "../src/index.ts";
import { decodeFileHeader, FILE_HEADER_BYTES, pathOf, RECORD_FORMATS } from "../src/journal/journal-file.ts";
import { JournaledDatabase } from "../src/journal/journaled-database.ts";
import { readJournal } from "../src/journal/read-journal.ts";
import { RECORD_V2 } from "../src/journal/record-v2.ts";
import { HEAD_KEY } from "../src/key-codec.ts";
import { decodeHead, encodeShortHead } from "../src/record.ts";
import { unpacked } from "./earlier-stores.ts";
import { memoryDatabase } from "./media.ts";

const Account = rowType({ id: new Int32(), balance: new Float64() }, { key: "id" });
const V2 = { sync: true, journalVersion: 2 } as const;

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-journal-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

const put = (key: number, bytes: number): BatchOperation => ({
  type: "put",
  key: Buffer.of(key),
  value: Buffer.alloc(bytes, key),
});
const create = (flush = async () => {}) =>
  JournaledDatabase.create(root, { database: memoryDatabase(), flush });
const versions = async () => (await readJournal(root))!.headers.map(({ version }) => version);

/** The newer file, with the offsets at which its header and its records end. */
async function newerFile() {
  const { newest, next } = (await readJournal(root))!;
  const path = pathOf(root, newest);
  const bytes = await readFile(path);
  const header = decodeFileHeader(bytes)!;
  const ends = [FILE_HEADER_BYTES];
  for (let sequence = header.first; sequence < next; sequence++)
    ends.push(RECORD_FORMATS[header.version].endOf(bytes, { ...header, at: ends.at(-1)!, sequence })!);
  return { path, bytes, ends };
}

test.each([10, 1_000_000])(
  "a change of one number in two of %i rows logs at most 100 bytes",
  async (rows) => {
    await using db = await Khonsu.open({ storage: await LevelStorage.open(root) });
    const columns = { id: new Int32Array(rows).map((_, id) => id), balance: new Float64Array(rows) };
    await db.transact((tx) => tx.write("accounts", tableFromArrays(columns).batches[0]!));
    for (const balance of [0.1, 0.2, 0.3])
      await db.transact((tx) => {
        for (const id of [rows / 2, rows - 1]) tx.table("accounts", Account).update(id, { balance });
      });
    const { ends } = await newerFile();
    expect(ends.at(-1)! - ends.at(-2)!).toBeLessThanOrEqual(100);
  },
);

test("a store of an earlier release keeps version 1 up to the group that advances its format", async () => {
  const location = await unpacked("version 3", root);
  const newestVersion = async () => {
    const { headers, newest } = (await readJournal(location))!;
    return headers[newest].version;
  };
  await using db = await Khonsu.open({ storage: await LevelStorage.open(location) });
  for (const version of [1, 2]) {
    await db.transact((tx) => tx.write("accounts", Account.toBatch([{ id: 1, balance: version }])));
    expect(await newestVersion()).toBe(version);
  }
});

test("the version stays, with all records, if LevelDB cannot flush them", async () => {
  const full = new Error("no space left on device");
  let flushes = 0;
  const journaled = await create(() => (flushes++ > 0 ? Promise.reject(full) : Promise.resolve()));
  await journaled.batch([put(1, 5)]);
  await expect(journaled.batch([put(2, 5)], V2)).rejects.toBe(full);
  await journaled.close();
  expect(await versions()).toEqual([1, 1]);
  expect((await readJournal(root))!.records).toEqual([[put(1, 5)]]);
});

test("a batch that bypassed the journal is also flushed before the version changes", async () => {
  const seen: number[][] = [];
  let onFlush = async () => {};
  const journaled = await create(() => onFlush());
  await journaled.writeDirectly([put(1, 5)]);
  onFlush = async () => void seen.push(await versions());
  await journaled.batch([put(2, 5)], V2);
  await journaled.close();
  expect(seen).toEqual([[1, 1]]);
  // Earlier releases check LevelDB's logs only if they know the mark.
  expect((await newerFile()).bytes.toString("latin1", 4, 8)).toBe("KJ01");
});

test("a journal of an unknown version is refused before LevelDB recovers", async () => {
  await (await LevelStorage.open(root)).close();
  const { path, bytes } = await newerFile();
  bytes.writeUInt32LE(2, 28);
  bytes.writeUInt32LE(crc32(bytes.subarray(4, FILE_HEADER_BYTES)), 0);
  await writeFile(path, bytes);
  const files = await readdir(root);
  await expect(LevelStorage.open(root)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  expect(await readdir(root)).toEqual(files);
});

test("records keep deletions, empty values, and lengths around the limits of varints", async () => {
  const lengths = [0, 1, 124, 125, 126, 127, 128, 16_382, 16_383, 16_384];
  const records: BatchOperation[][] = lengths.map((bytes, key) => [put(key, bytes)]);
  records.push(
    [],
    [{ type: "del", key: Buffer.alloc(128, 1) }, put(1, 0), { type: "del", key: Buffer.of() }],
  );
  const journaled = await create();
  for (const record of records) await journaled.batch(record, V2);
  await journaled.close();
  expect((await readJournal(root))!.records).toEqual(records);
});

test("damage to any byte is reported, except in the last record, which counts as torn", async () => {
  const journaled = await create();
  for (const key of [1, 2, 3]) await journaled.batch([put(key, 3)], V2);
  await journaled.close();
  const { path, bytes, ends } = await newerFile();
  const outcome = async (change: (copy: Buffer) => Buffer) => {
    await writeFile(path, change(Buffer.from(bytes.subarray(0, 512))));
    return readJournal(root).then(
      (journal) => journal!.records.length,
      (error) => error.code,
    );
  };
  for (let at = 0; at < ends[3]!; at++) {
    const expected = at < ends[2]! ? "KHONSU_STORAGE_CORRUPT" : 2;
    for (const bit of [0x01, 0x80])
      expect(await outcome((copy) => copy.fill(copy[at]! ^ bit, at, at + 1))).toBe(expected);
    if (at < ends[2]!) continue;
    expect(await outcome((copy) => copy.subarray(0, at))).toBe(2);
    for (const byte of [0, 0xff]) expect(await outcome((copy) => copy.fill(byte, at))).toBe(2);
  }
});

test("a record is valid only at its offset, and only in its use of the file", () => {
  const position = { at: 0, sequence: 5, salt: 77, first: 5 };
  const record = RECORD_V2.encode([put(1, 3)], position, Buffer.alloc);
  const file = Buffer.concat([record, record]);
  expect(RECORD_V2.endOf(file, position)).toBe(record.length);
  for (const other of [{ at: record.length }, { salt: 78 }, { first: 9 }])
    expect(RECORD_V2.endOf(file, { ...position, ...other })).toBeUndefined();
});

test.each([0, 127, 128, 2 ** 31, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER])("a short head keeps %d", (value) => {
  const head = { timestamp: value, records: value, digest: value, bytes: value };
  const record = encodeShortHead(HEAD_KEY, head);
  expect(decodeHead(record)).toEqual(head);
  expect(decodeHead(record.subarray(0, -1))).toBeUndefined();
  expect(decodeHead(Buffer.concat([record, Buffer.of(0)]))).toBeUndefined();
});
