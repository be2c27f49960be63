/** What checkpoints write and keep (SF-11, SF-20), and what damage or a full disk does to them. */
import { cp, mkdtempDisposable, readdir, rm, stat, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { Khonsu, type LoadProgress, optional, rowType, type Storage, type Transaction } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { Dictionary, Field, Int32, Int64, Schema, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { FreeSpace } from "../src/internal.ts";
import { TAG } from "../src/key-codec.ts";
import { Account, accountsFrom, changesOfAccounts, createAccounts, digestOf, idOf } from "./accounts.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import { checkingIndexes } from "./stored-indexes.ts";

const MIB = 2 ** 20;

/** A store with a table that has an image with its indexes, and no log. */
async function loaded(rows: number, options: Parameters<SimulatedDisk["open"]>[0] = {}) {
  const disk = new SimulatedDisk();
  const storage = await disk.open(options);
  const db = await Khonsu.open({ storage });
  await createAccounts(db, rows);
  await storage.settle();
  return { disk, storage, db };
}

/** The digest of a copy of the store, and how many of its indexes did not have to be built. */
async function reopened(disk: SimulatedDisk, options: Parameters<SimulatedDisk["open"]>[0] = {}) {
  const counts = { indexes: 0 };
  await using db = await Khonsu.open({ storage: checkingIndexes(await disk.copy().open(options), counts) });
  return { digest: await digestOf(db), ...counts };
}

const setNotes = (db: Khonsu, numbers: readonly number[], note: string) =>
  db.transact((tx) => numbers.map((number) => tx.table("accounts", Account).update(idOf(number), { note })));

const range = (count: number, step = 1) => Array.from({ length: count }, (_, i) => i * step);

test("a checkpoint writes only the blocks that have changed, also after whole reads and a restart", async () => {
  const { disk, db: first } = await loaded(100_000);
  const { bytes } = disk;
  await digestOf(first);
  await first.close();
  const storage = await disk.open();
  await using db = await Khonsu.open({ storage });
  const before = disk.writtenBytes;
  await digestOf(db);
  for (let round = 0; round < 16; round++) await setNotes(db, range(300), `${round}`.repeat(30));
  await storage.settle();
  expect(disk.withTag(TAG.log).length).toBeLessThan(16);
  expect(disk.writtenBytes - before).toBeLessThan(bytes / 20);
  expect(await reopened(disk)).toEqual({ digest: await digestOf(db), indexes: 3 });
});

test("a commit that changes one column of all rows, or adds one, writes only that column", async () => {
  const { disk, storage, db } = await loaded(50_000);
  const { bytes } = disk;
  const bytesOf = async (change: Parameters<Khonsu["transact"]>[0]) => {
    const before = disk.writtenBytes;
    const release = Promise.withResolvers<void>();
    // The files of checkpoints are not counted.
    const committed = db.transact(change).then(() => (disk.beforeFile = () => release.promise));
    await committed;
    const written = disk.writtenBytes - before;
    release.resolve();
    await storage.settle();
    return written;
  };
  const all = range(50_000);
  const table = (tx: Transaction) => tx.table("accounts", Account);
  expect(await bytesOf((tx) => all.map((n) => table(tx).update(idOf(n), { balance: 1 })))).toBeLessThan(
    bytes / 10,
  );
  const schema = new Schema([...Account.schema.fields, new Field("extra", new Int32(), true)]);
  expect(await bytesOf((tx) => tx.defineTable("accounts", { schema, key: "id" }))).toBeLessThan(bytes / 10);
  expect((await reopened(disk)).digest).toBe(await digestOf(db));
  await db.close();
});

test("commits continue while the file of a checkpoint is being written, and it has the rows of its beginning", async () => {
  const { disk, storage, db } = await loaded(20_000);
  const [begun, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  disk.beforeFile = () => {
    begun.resolve();
    return release.promise;
  };
  await setNotes(db, range(400, 50), "x".repeat(400));
  await begun.promise;
  for (const row of accountsFrom(20_000, 200))
    await db.transact((tx) => {
      tx.table("accounts", Account).insert(row);
      tx.table("accounts", Account).delete(idOf(-row.code - 20_000));
    });
  expect(disk.withTag(TAG.log)).toHaveLength(201);
  const expected = { digest: await digestOf(db), indexes: 3 };
  expect(await reopened(disk)).toEqual(expected);
  const states: SimulatedDisk[] = [];
  disk.onStep = () => states.push(disk.copy());
  release.resolve();
  await storage.settle();
  for (const state of states) expect(await reopened(state)).toEqual(expected);
  expect(disk.withTag(TAG.log).length).toBeLessThanOrEqual(200);
  await db.close();
});

test.each([true, false])(
  "the size on disk and the bytes written stay in proportion, files: %s",
  async (hasFiles) => {
    const { disk, storage, db } = await loaded(60_000, { hasFiles });
    const { bytes, writtenBytes } = disk;
    const random = new Prng("proportion");
    let [largest, logged] = [0, 0];
    for (let round = 0; round < 300; round++) {
      // The changed chunks become fewer, so each checkpoint leaves some blocks behind in its files.
      const numbers = range(200).map(() => random.integer(0, 60_000 - 180 * round));
      await setNotes(db, numbers, `${round}`.padEnd(60));
      logged += 200 * 60;
      if (round % 3 === 0) await storage.settle();
      largest = Math.max(largest, disk.bytes);
    }
    await db.close();
    expect(largest).toBeLessThan(3 * bytes);
    expect(disk.bytes).toBeLessThan(2 * bytes);
    expect(disk.writtenBytes - writtenBytes).toBeLessThan(12 * logged + 2 * bytes);
    expect(Math.max(...disk.written.batches.slice(2))).toBeLessThan(1.5 * MIB);
  },
);

test("deleted rows and tables free their files", async () => {
  const { disk, storage, db } = await loaded(40_000);
  const { bytes } = disk;
  await db.transact((tx) =>
    range(40_000).map((n) => n % 10 > 0 && tx.table("accounts", Account).delete(idOf(n))),
  );
  await storage.settle();
  expect(disk.bytes).toBeLessThan(bytes / 2);
  await db.transact((tx) => tx.delete("accounts"));
  await db.close();
  expect([disk.packs.size, disk.records.size]).toEqual([0, 2]);
});

test("a table that is deleted or replaced during its checkpoint leaves no file", async () => {
  for (const isDeleted of [true, false]) {
    const { disk, storage, db } = await loaded(20_000);
    const [begun, release] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    disk.beforeFile = () => {
      begun.resolve();
      return release.promise;
    };
    await setNotes(db, range(400, 50), "x".repeat(400));
    await begun.promise;
    await db.transact((tx) =>
      isDeleted ? tx.delete("accounts") : tx.write("accounts", Account.toBatch(accountsFrom(0, 5))),
    );
    release.resolve();
    await storage.settle();
    expect(disk.packs.size).toBe(0);
    expect((await reopened(disk)).digest).toBe(await digestOf(db));
    await db.close();
  }
});

test("a checkpoint that finds the disk full leaves no file, stops no commit, and is taken later", async () => {
  const { disk, storage, db } = await loaded(20_000);
  const files = [...disk.packs.keys()];
  let attempts = 0;
  disk.beforeFile = () => {
    attempts++;
    throw new Error("ENOSPC: no space left on device");
  };
  for (let round = 0; round < 16; round++) {
    await setNotes(db, range(400, 50), `${round}`.repeat(50));
    await storage.settle();
  }
  expect([...disk.packs.keys()]).toEqual(files);
  expect(attempts).toBeGreaterThan(1);
  expect(attempts).toBeLessThan(6);
  const expected = { digest: await digestOf(db), indexes: 3 };
  expect(await reopened(disk)).toEqual(expected);
  disk.beforeFile = () => {};
  await db.close();
  expect(disk.withTag(TAG.log)).toEqual([]);
  expect(await reopened(disk)).toEqual(expected);
});

test("a commit whose own file does not fit stops the store, and leaves no file", async () => {
  const { disk, db } = await loaded(5000);
  const [files, digest] = [[...disk.packs.keys()], await digestOf(db)];
  disk.beforeFile = () => Promise.reject(new Error("ENOSPC: no space left on device"));
  const adding = db.transact((tx) => tx.append("accounts", Account.toBatch(accountsFrom(5000, 20_000))));
  await expect(adding).rejects.toMatchObject({ code: "KHONSU_STORAGE_FAILED" });
  await db.close();
  expect([...disk.packs.keys()]).toEqual(files);
  expect((await reopened(disk)).digest).toBe(digest);
});

test("on a full disk, checkpoints free the space of deleted rows, and keep half of the reserve", async () => {
  let size = 1000 * MIB;
  let now = 0;
  const look = () => ({ bavail: size - (disk?.bytes ?? 0), blocks: 1000 * MIB, bsize: 1 });
  const space = new FreeSpace("/data", { look, now: () => (now += 1000), reserveBytes: 8 * MIB });
  let disk: SimulatedDisk | undefined;
  const store = await loaded(40_000, { space });
  const { db, storage } = store;
  disk = store.disk;
  size = disk.bytes + 7.9 * MIB;
  let least = Number.POSITIVE_INFINITY;
  disk.onStep = () => (least = Math.min(least, look().bavail));
  await expect(setNotes(db, [1], "more")).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
  await db.transact((tx) => range(20_000).map((n) => tx.table("accounts", Account).delete(idOf(n))));
  await storage.settle();
  await setNotes(db, [30_000], "more");
  expect(least).toBeGreaterThanOrEqual(4 * MIB);
  size += 10 * MIB;
  await db.close();
  expect((await reopened(disk)).indexes).toBe(3);
});

test("a changed byte in a file is reported or only costs an index, and a salvage skips the table", async () => {
  const { disk, db } = await loaded(9000);
  const next = changesOfAccounts(new Prng("damage"), 9000);
  for (let i = 0; i < 6; i++) await db.transact(next());
  await db.transact((tx) => tx.write("other", Account.toBatch([])));
  const digest = await digestOf(db);
  await db.close();
  const outcomes = new Set<string>();
  for (const [number, bytes] of disk.packs) {
    for (let at = 0; at < bytes.length; at += Math.ceil(bytes.length / 25)) {
      const damaged = disk.copy();
      damaged.packs.set(number, Uint8Array.from(bytes).with(at, bytes[at]! ^ 16));
      const found = await reopened(damaged).catch((error) => error);
      if (found instanceof Error) {
        expect(found).toMatchObject({
          code: "KHONSU_STORAGE_CORRUPT",
          message: expect.stringMatching(`checksum of the block .* pack ${number} of table "accounts"`),
        });
        const skipped: string[] = [];
        const storage = await damaged.open({ salvage: { onUnreadable: (key) => skipped.push(key) } });
        await using rest = await Khonsu.open({ storage });
        expect([skipped, await rest.transact((tx) => tx.has("other"))]).toEqual([["accounts"], true]);
      } else expect(found.digest).toBe(digest);
      outcomes.add(found instanceof Error ? "refused" : `${found.indexes} indexes`);
    }
  }
  expect([...outcomes]).toEqual(expect.arrayContaining(["refused", "2 indexes"]));
  expect(await reopened(disk, { salvage: {} })).toEqual({ digest, indexes: 0 });
});

test("in a directory, the files are private, opening reports progress, and a lost or short file is named", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "khonsu-images-"));
  const open = async (onLoadProgress?: (progress: LoadProgress) => void) => {
    const storage = await LevelStorage.open(directory.path);
    return Khonsu.open({ storage, onLoadProgress }).catch((error) =>
      storage.close().then(() => Promise.reject(error)),
    );
  };
  const first = await open();
  await createAccounts(first, 80_000);
  const digest = await digestOf(first);
  await first.close();
  const reports: LoadProgress[] = [];
  {
    await using db = await open((progress) => reports.push(progress));
    expect(await digestOf(db)).toBe(digest);
  }
  const { totalBytes } = reports.at(-1)!;
  expect(reports.at(-1)).toEqual({ keys: 1, bytes: totalBytes, totalBytes });
  expect(totalBytes).toBeGreaterThan(8 * MIB);
  expect(reports.filter(({ bytes }) => bytes < totalBytes!).length).toBeGreaterThan(2);
  const path = join(
    directory.path,
    (await readdir(directory.path)).filter((name) => name.endsWith(".pack")).sort()[0]!,
  );
  if (process.platform !== "win32") expect((await stat(path)).mode & 0o077).toBe(0);
  const alone = join(directory.path, "alone");
  await cp(path, join(alone, basename(path)));
  await expect(LevelStorage.open(alone)).rejects.toThrow(/pack but not the file CURRENT/);
  await truncate(path, 1000);
  await expect(open()).rejects.toThrow(/pack 1 of table "accounts" ends before/);
  await rm(path);
  await expect(open()).rejects.toMatchObject({
    code: "KHONSU_STORAGE_CORRUPT",
    message: expect.stringContaining(path),
  });
});

test.each([true, false])(
  "a key that moves between a replaced chunk and the log is replayed, into the chunk: %s",
  async (isIntoChunk) => {
    const { disk, db } = await loaded(40_000);
    const table = (tx: Transaction) => tx.table("accounts", Account);
    // These rows are neighbours in an index, so a leaf would split between the two entries of a key.
    const inRegions = (count: number) => accountsFrom(0, 4096).filter(({ region }) => region < count);
    const [removed, added] = isIntoChunk
      ? [inRegions(2), [...inRegions(2), ...accountsFrom(40_000, 500)]]
      : [inRegions(8), inRegions(2)];
    let left: SimulatedDisk | undefined;
    disk.onStep = (step) => (left ??= step === "a batch" ? disk.copy() : undefined);
    await Promise.all([
      db.transact((tx) => removed.map(({ id }) => table(tx).delete(id))),
      db.transact((tx) => added.map((row) => table(tx).insert(row))),
    ]);
    expect([left!.withTag(TAG.log).length, left!.withTag(TAG.logWithChunks).length]).toEqual([0, 1]);
    expect(await reopened(left!)).toEqual({ digest: await digestOf(db), indexes: 3 });
    await db.close();
  },
);

test("two storages that get the same commits each save the indexes as they were", async () => {
  const disks = [new SimulatedDisk(), new SimulatedDisk()];
  const storages = await Promise.all(disks.map((disk) => disk.open()));
  const mirror: Storage = {
    takesRows: true,
    takesDefinitions: true,
    write: async (commits) => void (await Promise.all(storages.map((storage) => storage.write(commits)))),
    close: async () => void (await Promise.all(storages.map((storage) => storage.close()))),
  };
  const db = await Khonsu.open({ storage: mirror });
  await createAccounts(db, 90_000);
  for (const number of range(20))
    await db.transact((tx) => tx.table("accounts", Account).delete(idOf(number)));
  const digest = await digestOf(db);
  await db.close();
  for (const disk of disks) expect(await reopened(disk)).toEqual({ digest, indexes: 3 });
});

test("a new value of an ordered dictionary keeps the stored indexes", async () => {
  const level = new Dictionary(new Utf8(), new Int32(), undefined, true);
  const Leveled = rowType(
    { id: new Utf8(), level },
    { key: "id", indexes: { both: { on: ["id", "level"], unique: true } } },
  );
  const disk = new SimulatedDisk();
  const storage = await disk.open();
  await using db = await Khonsu.open({ storage });
  await db.transact((tx) => {
    tx.defineTable("t", Leveled);
    tx.append("t", Leveled.toBatch(range(200_000).map((number) => ({ id: idOf(number), level: "low" }))));
  });
  await storage.settle();
  const before = disk.writtenBytes;
  for (const number of range(5)) {
    await db.transact((tx) => tx.table("t", Leveled).update(idOf(number), { level: `${number}` }));
    await storage.settle();
  }
  expect((disk.writtenBytes - before) / 5).toBeLessThan(MIB / 2);
  expect((await reopened(disk)).indexes).toBe(2);
});

test("clearing wide cells frees their space, and changing narrow ones beside them takes no checkpoint", async () => {
  const Page = rowType({ id: new Int32(), state: new Utf8(), body: optional(new Utf8()) }, { key: "id" });
  const disk = new SimulatedDisk();
  const storage = await disk.open();
  await using db = await Khonsu.open({ storage });
  const change = async (values: object) => {
    for (const id of range(40)) await db.transact((tx) => tx.table("t", Page).update(id, values));
    await storage.settle();
  };
  await db.transact((tx) =>
    range(40).map((id) => tx.table("t", Page).insert({ id, state: "", body: "x".repeat(100_000) })),
  );
  await change({ state: "read" });
  expect(disk.withTag(TAG.log)).toHaveLength(40);
  await change({ body: null });
  expect(disk.bytes).toBeLessThan(MIB / 2);
});

test("a dictionary keeps 64-bit indices", async () => {
  const type = new Dictionary(new Utf8(), new Int64() as never);
  const Tagged = rowType({ id: new Int32(), tag: optional(type) }, { key: "id" });
  const rows = range(5000).map((id) => ({ id, tag: id % 5 === 0 ? null : `tag ${id % 300}` }));
  const disk = new SimulatedDisk();
  {
    await using db = await Khonsu.open({ storage: await disk.open() });
    await db.transact((tx) => rows.map((row) => tx.table("t", Tagged).insert(row)));
  }
  await using db = await Khonsu.open({ storage: await disk.open() });
  expect(await db.transact((tx) => [...tx.table("t", Tagged).rows()])).toEqual(rows);
  expect(await db.transact((tx) => String(tx.read("t")!.schema.fields[1]!.type))).toBe(String(type));
});
