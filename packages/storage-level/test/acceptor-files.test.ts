/** Large values of an acceptor log in files of their own (AL-7). */

import { promises } from "node:fs";
import {
  type FileHandle,
  mkdtemp,
  open as openFile,
  readdir,
  readFile,
  rm,
  truncate,
  writeFile,
} from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DurableRecord, Slot, WriteId } from "@khonsu/paxos";
import { entryChecksum } from "@khonsu/paxos/internal";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ballotOf, checkpointDataAt, commandAt } from "../../paxos/src/testing/record-stream.ts";
import { type BatchOperation, LevelAcceptorLog } from "../src/acceptor/index.ts";
import { ValueFiles } from "../src/acceptor/value-files.ts";
import { openSynced } from "../src/node/open-database.ts";
import { unpacked } from "./earlier-stores.ts";
import { copyDatabase, memoryDatabase } from "./media.ts";

const LARGE = 2 ** 19;
const ENTRIES = [1, 2, 3].map((slot) => commandAt(slot, String(slot).repeat(slot === 2 ? 9 : LARGE)));
const { checkpoint, checkpointData } = checkpointDataAt(2, 2 ** 20 + 100);

let root: string;
let location: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-acceptor-files-"));
  location = join(root, "log");
});
afterEach(async () => rm(root, { recursive: true, force: true }));

const files = async () => (await readdir(location)).filter((name) => name.endsWith(".value")).sort();
const openWithoutJournal = async (at: string) => LevelAcceptorLog.over(await openSynced(at));

async function opened(group = "g") {
  const log = await LevelAcceptorLog.open(location);
  const storage = log.group(group);
  const recovered = await storage.recover();
  const write = (...records: DurableRecord[]) =>
    storage.write({ write: 1 as WriteId, settled: 0 as WriteId, records });
  /** Those with the right bytes. */
  const slots = recovered.entries.flatMap(({ slot, entry }) =>
    entry && entryChecksum(entry, slot) === ENTRIES[slot - 1]!.checksum ? slot : [],
  );
  return { log, storage, recovered, slots, write, [Symbol.asyncDispose]: () => log.close() };
}

async function filled(group = "g") {
  const open = await opened(group);
  await open.write({ kind: "promised", ballot: ballotOf(1) });
  for (const [i, entry] of ENTRIES.entries())
    await open.write({ kind: "accepted", ballot: ballotOf(1), first: (i + 1) as Slot, entries: [entry] });
  return open;
}

test("large entries and checkpoints are read from their files, also after a restart", async () => {
  {
    await using open = await filled();
    await open.storage.saveImage(checkpoint.slot, checkpointData);
    await open.write({ kind: "checkpoint", checkpoint, trimmed: 0 as Slot });
  }
  expect(await files()).toHaveLength(3);
  await using open = await opened();
  const entries = await open.storage.readEntries!(1 as Slot, 3 as Slot);
  const commands = (list: typeof entries) =>
    Buffer.concat(list.flatMap((e) => ("command" in e ? e.command : [])));
  expect(commands(entries).equals(commands(ENTRIES))).toBe(true);
  const read = await open.storage.readImage(checkpoint.slot, 0, checkpointData.length);
  expect(Buffer.compare(read!, checkpointData)).toBe(0);
});

test("files go with trimmed entries, replaced checkpoints and removed groups", async () => {
  await (await filled()).log.close();
  {
    await using open = await opened();
    // The second save has the keys of the first.
    for (let save = 0; save < 2; save++) await open.storage.saveImage(checkpoint.slot, checkpointData);
    await open.write({ kind: "checkpoint", checkpoint, trimmed: checkpoint.slot });
  }
  expect((await files()).map((name) => name.split("-")[1])).toEqual(["2.value", "4.value"]);
  {
    await using open = await opened();
    expect([open.slots, open.recovered.preface !== undefined]).toEqual([[3], true]);
    await open.storage.close();
    await open.log.remove("g");
  }
  expect(await files()).toEqual([]);
});

test("the log of a group whose name is too long for a file stays in LevelDB", async () => {
  const group = "g".repeat(200);
  await (await filled(group)).log.close();
  expect(await files()).toEqual([]);
  await using open = await opened(group);
  expect(open.slots).toEqual([1, 2, 3]);
});

test("a log with files has version 4 after a crash, after a stop, and after the next stop", async () => {
  const refusal = { code: "KHONSU_STORAGE_FORMAT", message: expect.stringContaining("acceptor-log 4") };
  const { log } = await filled();
  await copyDatabase(location, join(root, "crashed"));
  await log.close();
  await expect(openWithoutJournal(location)).rejects.toMatchObject(refusal);
  location = join(root, "crashed");
  for (let stop = 0; stop < 2; stop++) {
    await expect(openWithoutJournal(location)).rejects.toMatchObject(refusal);
    await using open = await opened();
    expect(open.slots).toEqual([1, 2, 3]);
  }
});

test("a stored log of version 4 opens whole", async () => {
  location = await unpacked("acceptor log 4", root);
  await using open = await opened();
  expect(open.slots).toEqual([1, 2, 3]);
});

test("files of unfinished writes are removed, and others' files are not", async () => {
  await (await filled()).log.close();
  const used = await files();
  for (const name of [used[0]!.replace("-1.", "-3."), "0699-4.value", "notes.value"])
    await writeFile(join(location, name), "unfinished");
  {
    await using open = await opened();
    expect(open.slots).toEqual([1, 2, 3]);
  }
  expect(await files()).toEqual([...used, "notes.value"]);
});

test.each<[string, (path: string) => Promise<void>, string]>([
  ["lost", (path) => rm(path), "-1.value is lost"],
  ["cut short", (path) => truncate(path, LARGE), "do not add up"],
])("a log is rejected, and keeps its other files, if one is %s", async (_, damage, cause) => {
  await (await filled()).log.close();
  await writeFile(join(location, "0699-4.value"), "");
  await damage(join(location, (await files())[0]!));
  const before = await files();
  await expect(opened()).rejects.toMatchObject({
    code: "KHONSU_STORAGE_CORRUPT",
    message: expect.stringContaining(cause),
  });
  expect(await files()).toEqual(before);
});

test("a changed byte in a file damages only its entry", async () => {
  await (await filled()).log.close();
  const path = join(location, (await files())[0]!);
  await writeFile(path, (await readFile(path)).fill(0, 1000, 1001));
  await using open = await opened();
  expect(open.slots).toEqual([2, 3]);
});

/** Makes the next sync of any file fail. */
async function failingSync(code: string) {
  await using handle = await openFile(import.meta.filename);
  return vi
    .spyOn(Object.getPrototypeOf(handle), "sync")
    .mockRejectedValueOnce(Object.assign(new Error(code), { code }));
}

test("a value goes to LevelDB while there are no file descriptors, and a full disk leaves no file", async () => {
  {
    await using open = await filled();
    const accept = (slot: number) =>
      open.write({
        kind: "accepted",
        ballot: ballotOf(1),
        first: slot as Slot,
        entries: [commandAt(slot, "x".repeat(LARGE))],
      });
    using _ = await failingSync("EMFILE");
    await accept(4);
    await failingSync("ENOSPC");
    await expect(accept(5)).rejects.toThrow("ENOSPC");
    await expect(open.storage.readEntries!(4 as Slot, 5 as Slot)).resolves.toHaveLength(1);
  }
  expect(await files()).toHaveLength(2);
});

test("a read waits for a file descriptor", async () => {
  await using open = await filled();
  const error = Object.assign(new Error("EMFILE"), { code: "EMFILE" });
  const reading = vi.spyOn(promises, "readFile").mockRejectedValueOnce(error);
  syncBuiltinESMExports();
  try {
    await expect(open.storage.readEntries!(1 as Slot, 1 as Slot)).resolves.toHaveLength(1);
    expect(reading).toHaveBeenCalledTimes(2);
  } finally {
    reading.mockRestore();
    syncBuiltinESMExports();
  }
});

test("a closed log creates no file", async () => {
  const { log, storage } = await filled();
  await log.close();
  await expect(storage.saveImage(checkpoint.slot, checkpointData)).rejects.toThrow("closed");
  expect(await files()).toHaveLength(2);
});

test("a file is durable before its batch, and outlives a batch that fails to replace it", async () => {
  location = root;
  const steps: string[] = [];
  await using handle = await openFile(import.meta.filename);
  using _ = vi.spyOn(Object.getPrototypeOf(handle), "sync").mockImplementation(async function (
    this: FileHandle,
  ) {
    steps.push((await this.stat()).isFile() ? "file" : "directory");
  });
  const disk = memoryDatabase();
  let isFailing = false;
  const batch = async (operations: BatchOperation[]) => {
    if (isFailing) throw new Error("no power");
    steps.push("batch");
    await disk.batch(operations, { sync: true });
  };
  const values = new ValueFiles(location, { ...disk, batch, close: async () => {} });
  const key = Uint8Array.of(9);
  const put = (byte: number) =>
    values.batch([{ type: "put", key, value: new Uint8Array(LARGE).fill(byte) }], { sync: true });
  await put(1);
  expect(steps).toEqual(["file", "directory", "batch"]);
  isFailing = true;
  await expect(put(2)).rejects.toThrow("no power");
  await values.close();
  expect((await values.getMany([key]))[0]![0]).toBe(1);
});
