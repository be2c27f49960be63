/**
 * Tests which databases cannot be opened, such as locked ones and those of another format, and how a storage
 * behaves once it is closed or has failed.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { chmod, mkdtemp, readdir, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { assertContents, commit, loadAll, numbered, put } from "@khonsu/testkit/internal";
import { ClassicLevel as Level } from "classic-level";
import { afterEach, beforeEach, expect, test } from "vitest";
import { levelCodeOf } from "../src/failures.ts";
import { type LevelDatabase, LevelStorage } from "../src/index.ts";
import { makeDirectory } from "../src/journal/durable-file.ts";
import { openSynced } from "../src/node/open-database.ts";
import { memoryDatabase } from "./media.ts";

let location: string;
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), "khonsu-open-"));
});
afterEach(async () => rm(location, { recursive: true, force: true }));

test("a database that is open in this process is locked, and free again once closed", async () => {
  const storage = await LevelStorage.open(location);
  await expect(LevelStorage.open(location)).rejects.toMatchObject({
    code: "KHONSU_STORAGE_LOCKED",
    retryable: false,
  });
  await storage.close();
  await (await LevelStorage.open({ location })).close();
});

test("opening and loading read the records once, and a later load or one after a write reads them again", async () => {
  const database = memoryDatabase();
  const commits = [commit(1, put("a", numbered(1))), commit(2, put("b", numbered(2)))];
  await (await LevelStorage.over(database)).write(commits.slice(0, 1));
  let scans = 0;
  const counted: LevelDatabase = {
    ...database,
    iterator: (options) => {
      scans++;
      return database.iterator(options);
    },
  };
  const storage = await LevelStorage.over(counted);
  for (const expected of [1, 2]) {
    assertContents(await loadAll(storage), commits.slice(0, 1));
    expect(scans).toBe(expected);
  }
  const writing = await LevelStorage.over(counted);
  await writing.write(commits.slice(1));
  assertContents(await loadAll(writing), commits);
});

test("a directory that cannot be read is not taken for a damaged database", async () => {
  const loop = join(location, "loop");
  await symlink(loop, loop);
  const failure = { code: "KHONSU_STORAGE_FAILED", message: expect.stringContaining("ELOOP") };
  await expect(LevelStorage.open(loop)).rejects.toMatchObject(failure);
});

test("an error of the file system has its code also in another realm, as under Jest", () => {
  expect(levelCodeOf(runInNewContext('Object.assign(new Error("gone"), { code: "ENOENT" })'))).toBe("ENOENT");
});

test("a database that another process has open is locked", async () => {
  const holder = fork(new URL("./hold-open.ts", import.meta.url), [location], { execArgv: [] });
  await once(holder, "message");
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_LOCKED" });
  const gone = once(holder, "exit");
  holder.kill("SIGKILL");
  await gone;
  await (await LevelStorage.open(location)).close();
});

test("a LevelDB that is not Khonsu's is rejected and left unchanged", async () => {
  const level = new Level<string, string>(location);
  await level.put("somebody", "else's");
  await level.close();
  await expect(LevelStorage.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  expect((await readdir(location)).filter((file) => file.startsWith("JOURNAL"))).toEqual([]);
  await level.open();
  expect(await level.keys().all()).toEqual(["somebody"]);
  await level.close();
});

test("an unknown format version is rejected with its number", async () => {
  const database = memoryDatabase();
  await (await LevelStorage.over(database)).close();
  const { storeFormat, writeFormat } = await import("../src/format.ts");
  const { WriteBatch } = await import("../src/write-batch.ts");
  const batch = new WriteBatch();
  writeFormat({ ...storeFormat(false), version: 2 }, batch);
  await database.batch(batch.operations, { sync: true });
  const error = await LevelStorage.over(database).catch((reason: unknown) => reason);
  expect(error).toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  expect(String(error)).toContain("its format is khonsu-store 2, and this version");
});

test("a path that is not a directory fails with a clear error", async () => {
  const file = join(location, "file");
  await writeFile(file, "");
  await expect(LevelStorage.open(file)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FAILED" });
});

test("after a failed write nothing more is written, and acknowledged commits survive a reopen", async () => {
  const database = memoryDatabase();
  const full = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  let failing = false;
  const failable: LevelDatabase = {
    ...database,
    batch: async (operations, options) => {
      if (failing) throw full;
      await database.batch(operations, options);
    },
  };
  const storage = await LevelStorage.over(failable);
  const first = commit(1, put("a", numbered(1)));
  await storage.write([first]);
  failing = true;
  const refusal = {
    code: "KHONSU_STORAGE_FAILED",
    cause: full,
    message: expect.stringMatching(/no space left/),
  };
  await expect(storage.write([commit(2, put("a", numbered(2)))])).rejects.toMatchObject(refusal);
  failing = false;
  await expect(storage.write([commit(3, put("a", numbered(3)))])).rejects.toMatchObject(refusal);
  await storage.close();
  assertContents(await loadAll(await LevelStorage.over(database)), [first]);
});

test("a commit out of order, and an append to an absent key, stop the storage before anything is written", async () => {
  for (const wrong of [commit(1), commit(3, { kind: "append", key: "absent", chunks: [numbered(1)] })]) {
    const database = memoryDatabase();
    const storage = await LevelStorage.over(database);
    await storage.write([commit(2, put("a", numbered(1)))]);
    await expect(storage.write([wrong])).rejects.toMatchObject({ code: "KHONSU_STORAGE_FAILED" });
    assertContents(await loadAll(await LevelStorage.over(database)), [commit(2, put("a", numbered(1)))]);
  }
});

test("a closed storage rejects calls; closing it again is harmless", async () => {
  const storage = await LevelStorage.open(location);
  await storage.close();
  await storage.close();
  await expect(storage.write([commit(1)])).rejects.toMatchObject({ code: "KHONSU_STORE_CLOSED" });
  await expect(storage.load(() => {})).rejects.toMatchObject({ code: "KHONSU_STORE_CLOSED" });
});

test("the check at open reports its progress", async () => {
  const storage = await LevelStorage.open(location);
  await storage.write([commit(1, put("a", numbered(1, 500_000)), put("b", numbered(2)))]);
  await storage.close();
  const told: { bytes: number; totalBytes: number | undefined }[] = [];
  await (await LevelStorage.open({ location, onProgress: (progress) => told.push(progress) })).close();
  expect(told.length).toBeGreaterThan(1);
  expect(told.at(-1)).toMatchObject({ keys: 2, bytes: told.at(-1)!.totalBytes });
});

test("a new store may be in directories that do not exist yet", async () => {
  const deep = join(location, "a", "b", "store");
  const synced: string[] = [];
  await makeDirectory(deep, async (path) => void synced.push(path));
  expect(synced).toEqual([join(location, "a", "b"), join(location, "a"), location]);
  await makeDirectory(deep, async (path) => void synced.push(path));
  expect(synced).toHaveLength(3);
  await (await LevelStorage.open(join(location, "c", "store"))).close();
});

test.skipIf(process.platform === "win32")("only its owner can enter the directory of a store", async () => {
  const store = join(location, "new", "store");
  const modeAfterOpening = async () => {
    await (await LevelStorage.open(store)).close();
    return (await stat(store)).mode & 0o7777;
  };
  expect(await modeAfterOpening()).toBe(0o700);
  await chmod(store, 0o755);
  expect(await modeAfterOpening()).toBe(0o700);
  // A directory that accounts share is not taken from them.
  await chmod(store, 0o1777);
  expect(await modeAfterOpening()).toBe(0o1777);
});

test("synced writes also work with the extra flush for macOS", async () => {
  const platform = Object.getOwnPropertyDescriptor(process, "platform")!;
  Object.defineProperty(process, "platform", { ...platform, value: "darwin" });
  try {
    const storage = await LevelStorage.open(location);
    const large = commit(1, put("a", numbered(5, 200_000)));
    await storage.write([large]);
    await storage.close();
    const reopened = await LevelStorage.open(location);
    assertContents(await loadAll(reopened), [large]);
    await reopened.close();
  } finally {
    Object.defineProperty(process, "platform", platform);
  }
});

test("the database of an acceptor log reads the compressed blocks of earlier releases", async () => {
  const [key, value] = [Uint8Array.of(1), new Uint8Array(100_000).fill(7)];
  const earlier = new Level<Uint8Array, Uint8Array>(location, { keyEncoding: "view", valueEncoding: "view" });
  await earlier.put(key, value);
  await earlier.compactRange(Uint8Array.of(0), Uint8Array.of(2));
  await earlier.close();
  const database = await openSynced(location);
  expect(Buffer.from(value).equals((await database.getMany([key]))[0]!)).toBe(true);
  await database.close();
});
