/** A journal that was cut is told from a torn one (AL-8), and its groups stay marked (AL-9). */
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Slot, WriteId } from "@khonsu/paxos";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ballotOf, commandAt } from "../../paxos/src/testing/record-stream.ts";
import { LevelAcceptorLog } from "../src/acceptor/index.ts";
import { ROOM_BYTES } from "../src/journal/durable-file.ts";
import { readJournal } from "../src/journal/read-journal.ts";
import { unpacked } from "./earlier-stores.ts";
import { copyDatabase } from "./media.ts";

const CORRUPT = { code: "KHONSU_STORAGE_CORRUPT" };
const IDS = { write: 1 as WriteId, settled: 0 as WriteId };

let root: string;
let copies = 0;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-acceptor-cut-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

/**
 * The directory that a crash leaves after `count` votes of 30 kB. `ends[n]` is the end of the journal after
 * `n` of them.
 */
async function crashed(count: number) {
  const [live, location] = [join(root, "live"), join(root, "crashed")];
  const log = await LevelAcceptorLog.open(live);
  const storage = log.group("g");
  await storage.recover();
  const ballot = ballotOf(1);
  await storage.write({ ...IDS, records: [{ kind: "promised", ballot }] });
  const ends = [(await readJournal(live))!.end];
  for (let slot = 1; slot <= count; slot++) {
    const entries = [{ ...commandAt(slot), command: new Uint8Array(30_000).fill(1) }];
    await storage.write({ ...IDS, records: [{ kind: "accepted", ballot, first: slot as Slot, entries }] });
    ends.push((await readJournal(live))!.end);
  }
  // A read passes the journal's batches to LevelDB, which could otherwise be writing during the copy.
  if (count * 30_000 > 2 ** 20) await storage.readEntries!(1 as Slot, 1 as Slot);
  const { next } = (await readJournal(live))!;
  await expect.poll(async () => (await readFile(join(live, "EXTENT"))).readUInt32LE(8)).toBe(next);
  await copyDatabase(live, location);
  await log.close();
  return { ends, location };
}

/** A copy of the directory with a changed journal. */
async function changed(location: string, change: (bytes: Buffer) => Buffer, hasExtent = true) {
  const copy = join(root, `copy-${copies++}`);
  await copyDatabase(location, copy);
  const path = join(copy, `JOURNAL-${(await readJournal(copy))!.newest}`);
  await writeFile(path, change(await readFile(path)));
  if (!hasExtent) await rm(join(copy, "EXTENT"), { force: true });
  return copy;
}

/** The number of entries that are left, and whether the group counts as cut. */
async function outcome(...given: Parameters<typeof changed>): Promise<string> {
  const log = await LevelAcceptorLog.open(await changed(...given), { readsCutGroups: true });
  const { entries } = await log.group("g").recover();
  await log.close();
  return `${log.isCut("g") ? "cut" : "whole"} ${entries.length}`;
}

const cutAt = (at: number) => (bytes: Buffer) => bytes.subarray(0, at);
const zeroedFrom = (at: number) => (bytes: Buffer) => bytes.fill(0, at);

test("a journal that lacks acknowledged records was cut, wherever it ends", async () => {
  const { ends, location } = await crashed(12);
  for (const hasExtent of [true, false]) {
    expect(await outcome(location, cutAt(ends[0]!), hasExtent)).toBe("cut 0");
    expect(await outcome(location, cutAt(ends[3]! + 9), hasExtent)).toBe("cut 3");
    expect(await outcome(location, cutAt(ends[11]!), hasExtent)).toBe("cut 11");
    expect(await outcome(location, cutAt(ends[12]! - 100), hasExtent)).toBe("cut 11");
  }
  expect(await outcome(location, cutAt(ROOM_BYTES))).toBe("cut 8");
  expect(await outcome(location, zeroedFrom(ends[5]! + 100))).toBe("cut 5");
});

test("a journal was cut if it lacks only the record for which it grew", async () => {
  const { location } = await crashed(9);
  expect(await outcome(location, cutAt(ROOM_BYTES))).toBe("cut 8");
  // Without a recorded size, a crash has interrupted the growth.
  expect(await outcome(location, cutAt(ROOM_BYTES), false)).toBe("whole 8");
  expect(await outcome(location, cutAt(ROOM_BYTES + 4096), false)).toBe("whole 8");
});

test("a growth that a crash has interrupted after its record is no cut", async () => {
  const extent = await readFile(join((await crashed(8)).location, "EXTENT"));
  await rm(root, { recursive: true });
  const { ends, location } = await crashed(9);
  await writeFile(join(location, "EXTENT"), extent);
  expect(await outcome(location, cutAt(ends[9]!))).toBe("whole 9");
});

test("a torn last record, and the loss of unused bytes, are no cut", async () => {
  const { ends, location } = await crashed(3);
  expect(await outcome(location, zeroedFrom(ends[3]! - 100))).toBe("whole 2");
  expect(await outcome(location, cutAt(ends[3]! + 100))).toBe("whole 3");
});

test("a journal that is behind LevelDB was cut, and does not undo its later batches", async () => {
  const { ends, location } = await crashed(40);
  expect(await outcome(location, zeroedFrom(ends[5]!), false)).toBe("cut 40");
});

test("the stored journal of an earlier release is whole, unless it was cut", async () => {
  const location = await unpacked("acceptor log 3", root);
  const { end } = (await readJournal(location))!;
  expect(await outcome(location, (bytes) => bytes)).toBe("whole 5");
  expect(await outcome(location, cutAt(end - 20))).toMatch(/^cut/);
});

test("a cut group is refused after every restart until it is removed, and new groups are not", async () => {
  const { ends, location: whole } = await crashed(3);
  const location = await changed(whole, cutAt(ends[1]!));
  for (let start = 0; start < 2; start++) {
    const log = await LevelAcceptorLog.open(location);
    expect(() => log.group("g")).toThrow(expect.objectContaining(CORRUPT));
    const added = log.group("added");
    await added.recover();
    await added.write({ ...IDS, records: [{ kind: "promised", ballot: ballotOf(1 + start) }] });
    await log.close();
  }
  const log = await LevelAcceptorLog.open(location);
  await log.remove("g");
  expect((await log.group("g").recover()).entries).toEqual([]);
  expect(await readdir(location)).not.toContain("CUT");
  const again = await changed(location, (bytes) => bytes);
  await log.close();
  const reopened = await LevelAcceptorLog.open(again);
  expect([reopened.isCut("g"), reopened.isCut("added")]).toEqual([false, false]);
  await reopened.close();
});
