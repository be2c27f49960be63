/**
 * Tests the logs of several groups in one database: they share synced batches and stay separate otherwise.
 * Lost records must be detected when the database is opened.
 */
import type { DurableRecord, Slot, WriteId } from "@khonsu/paxos";
import { recover, replicaId } from "@khonsu/paxos";
import { withoutCommand } from "@khonsu/paxos/internal";
import { expect, test, vi } from "vitest";
import {
  ballotOf,
  checkpointDataAt,
  commandAt,
  randomStream,
} from "../../paxos/src/testing/record-stream.ts";
import { type BatchOperation, LevelAcceptorLog, type LevelDatabase } from "../src/acceptor/index.ts";
import { LOG_TAG, rangeOf } from "../src/acceptor/log-keys.ts";
import { LevelStorage } from "../src/index.ts";
import { memoryDatabase } from "./media.ts";

/** A database that keeps the operations of each batch, in order. */
function recordingDatabase(): LevelDatabase & { readonly batches: BatchOperation[][] } {
  const database = memoryDatabase();
  const batches: BatchOperation[][] = [];
  return {
    ...database,
    batches,
    batch: async (operations, options) => {
      batches.push([...operations]);
      await database.batch(operations, options);
    },
  };
}

const batchOf = (...records: DurableRecord[]) => ({ write: 1 as WriteId, settled: 0 as WriteId, records });
const promised = (round: number): DurableRecord => ({ kind: "promised", ballot: ballotOf(round) });
const identity: DurableRecord = { kind: "identity", replica: replicaId(1), genesis: undefined, run: 1 };
const accepted = (first: number, count: number): DurableRecord => ({
  kind: "accepted",
  ballot: ballotOf(1),
  first: first as Slot,
  entries: Array.from({ length: count }, (_, index) => commandAt(first + index)),
});

async function opened(log: LevelAcceptorLog, group: string) {
  const storage = log.group(group);
  const recovered = await storage.recover();
  return { storage, recovered };
}

async function recordsOf(
  database: LevelDatabase,
  tag: number,
  group: string,
): Promise<[Uint8Array, Uint8Array][]> {
  const records: [Uint8Array, Uint8Array][] = [];
  for await (const record of database.iterator(rangeOf(tag, group))) records.push(record);
  return records;
}

test("the writes of 64 groups in one turn form one synced batch", async () => {
  const database = recordingDatabase();
  const syncs: number[] = [];
  const log = await LevelAcceptorLog.over(database, { onSync: (milliseconds) => syncs.push(milliseconds) });
  const groups = await Promise.all(Array.from({ length: 64 }, (_, index) => opened(log, `shard ${index}`)));
  database.batches.length = 0;
  await Promise.all(
    groups.map(({ storage }) => storage.write(batchOf(identity, promised(1), accepted(1, 2)))),
  );
  expect(database.batches.map((operations) => operations.length)).toEqual([65]);
  expect(syncs).toEqual([expect.any(Number)]);
});

test("writes that arrive while a batch is in progress form the next batch", async () => {
  const database = recordingDatabase();
  const log = await LevelAcceptorLog.over(database);
  const { storage } = await opened(log, "g");
  const other = await opened(log, "h");
  const first = storage.write(batchOf(identity, promised(1)));
  await new Promise((resolve) => setImmediate(resolve));
  const rest = [
    storage.write(batchOf(accepted(1, 1))),
    other.storage.write(batchOf(identity)),
    storage.write(batchOf(promised(2))),
  ];
  await Promise.all([first, ...rest]);
  // One record per group, and the head.
  expect(database.batches.slice(1).map((operations) => operations.length)).toEqual([2, 3]);
});

test("an urgent write starts synchronously, but never while another is in progress", async () => {
  const database = recordingDatabase();
  const { storage } = await opened(await LevelAcceptorLog.over(database), "g");
  database.batches.length = 0;
  const first = storage.write(batchOf(identity, promised(1)));
  storage.hurry!();
  expect(database.batches).toHaveLength(1);
  const second = storage.write(batchOf(accepted(1, 1)));
  storage.hurry!();
  expect(database.batches).toHaveLength(1);
  await Promise.all([first, second]);
  expect(database.batches).toHaveLength(2);
});

test("a barrier waits for earlier writes and writes nothing", async () => {
  const database = recordingDatabase();
  const log = await LevelAcceptorLog.over(database);
  const { storage } = await opened(log, "g");
  await storage.write(batchOf());
  expect(database.batches).toHaveLength(1);
  const order: string[] = [];
  await Promise.all([
    storage.write(batchOf(identity, promised(1))).then(() => order.push("write")),
    storage.write(batchOf()).then(() => order.push("barrier")),
  ]);
  expect(order).toEqual(["write", "barrier"]);
});

test("groups are isolated from each other for any names", async () => {
  const database = memoryDatabase();
  const log = await LevelAcceptorLog.over(database);
  const names = ["", "a", "a\u0000", "a\u0000\u0001", "ab", "\u{1f319}"];
  for (const [index, name] of names.entries()) {
    const { storage } = await opened(log, name);
    await storage.write(batchOf(identity, promised(1), accepted(index + 1, 1)));
  }
  const again = await LevelAcceptorLog.over(database);
  for (const [index, name] of names.entries()) {
    const { recovered } = await opened(again, name);
    expect(recovered.entries.map(({ slot }) => slot)).toEqual([index + 1]);
  }
});

test("trimming deletes the beginning of the stream, and does not change the recovered state", async () => {
  const database = memoryDatabase();
  let log = await LevelAcceptorLog.over(database);
  let { storage } = await opened(log, "g");
  const all: DurableRecord[] = [identity, promised(1)];
  await storage.write(batchOf(...all));
  for (let slot = 1; slot <= 100; slot++) {
    const records: DurableRecord[] = [
      accepted(slot, 1),
      { kind: "decided", slot: slot as Slot, chain: slot },
    ];
    if (slot % 10 === 0) {
      const { checkpoint, checkpointData } = checkpointDataAt(slot, 50);
      await storage.saveImage(checkpoint.slot, checkpointData);
      records.push({ kind: "checkpoint", checkpoint, trimmed: (slot - 5) as Slot });
    }
    all.push(...records);
    await storage.write(batchOf(...records));
  }
  expect(await recordsOf(database, LOG_TAG.log, "g")).toHaveLength(5);
  expect(await recordsOf(database, LOG_TAG.checkpointData, "g")).toHaveLength(1);
  log = await LevelAcceptorLog.over(database);
  const reopened = await opened(log, "g");
  storage = reopened.storage;
  expect(reopened.recovered).toEqual(
    recover(all, () => checkpointDataAt(100, 50).checkpointData.slice(0, 8)),
  );
});

test("a lost write, at the end or in the middle, and a modified write are detected", async () => {
  const database = memoryDatabase();
  const log = await LevelAcceptorLog.over(database);
  for (const group of ["g", "h"]) {
    const { storage } = await opened(log, group);
    for (const { checkpointData, records } of randomStream(5, 30)) {
      if (checkpointData !== undefined) await storage.saveImage(checkpointData.slot, checkpointData.bytes);
      await storage.write(batchOf(...records));
    }
  }
  for (const tag of Object.values(LOG_TAG)) {
    const records = await recordsOf(database, tag, "g");
    expect(records.length).toBeGreaterThan(0);
    for (const [key, value] of records) {
      const changed = Uint8Array.from(value);
      changed[9]! ^= 1;
      for (const damage of [{ type: "del", key } as const, { type: "put", key, value: changed } as const]) {
        await database.batch([damage], { sync: true });
        await expect(LevelAcceptorLog.over(database)).rejects.toMatchObject({
          code: "KHONSU_STORAGE_CORRUPT",
        });
        await database.batch([{ type: "put", key, value }], { sync: true });
      }
    }
  }
  await (await LevelAcceptorLog.over(database)).close();
});

test("a checkpoint stops being written when a newer one replaces it, and the newer one is complete", async () => {
  const log = await LevelAcceptorLog.over(memoryDatabase());
  const { storage } = await opened(log, "g");
  const { checkpoint, checkpointData } = checkpointDataAt(9, 5000);
  const pieces = async function* () {
    yield new Uint8Array(2 ** 20);
    await storage.saveImage(checkpoint.slot, checkpointData);
    await storage.write(batchOf(identity, { kind: "checkpoint", checkpoint, trimmed: 9 as Slot }));
    yield new Uint8Array(2 ** 20);
  };
  await storage.saveImageFrom!(5 as Slot, pieces());
  await storage.write(batchOf(promised(3)));
  expect(await storage.readImage(9 as Slot, 0, 100)).toEqual(checkpointData.subarray(0, 100));
  await storage.close();
  expect((await opened(log, "g")).recovered.checkpoint).toEqual(checkpoint);
});

test("a group is removed with all its records, and can start again empty", async () => {
  const database = memoryDatabase();
  const log = await LevelAcceptorLog.over(database);
  for (const group of ["g", "h"]) {
    const { storage } = await opened(log, group);
    await storage.write(batchOf(identity, promised(3)));
    await storage.saveImage(5 as Slot, new Uint8Array(100));
    expect(() => log.group(group)).toThrow(/is open/);
    await storage.close();
  }
  await log.remove("g");
  await log.close();
  const again = await LevelAcceptorLog.over(database);
  expect((await opened(again, "g")).recovered.replica).toBeUndefined();
  expect((await opened(again, "h")).recovered.promised).toEqual(ballotOf(3));
});

test("a store is not mistaken for a log, nor a log for a store", async () => {
  const store = memoryDatabase();
  await (await LevelStorage.over(store)).close();
  await expect(LevelAcceptorLog.over(store)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  const log = memoryDatabase();
  await (await LevelAcceptorLog.over(log)).close();
  await expect(LevelStorage.over(log)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
});

test("startup reads the database once, and a reopened or removed group shows its current state", async () => {
  const database = memoryDatabase();
  const first = await LevelAcceptorLog.over(database);
  for (const group of ["g", "h"])
    await (await opened(first, group)).storage.write(batchOf(identity, promised(1)));
  const iterator = vi.fn(database.iterator);
  const log = await LevelAcceptorLog.over({ ...database, iterator });
  const storage = log.group("g");
  await storage.recover({ omitsCommands: true });
  expect(iterator).toHaveBeenCalledTimes(1);
  await storage.write(batchOf(promised(2)));
  await storage.close();
  expect((await opened(log, "g")).recovered.promised).toEqual(ballotOf(2));
  await log.remove("h");
  expect((await opened(log, "h")).recovered.replica).toBeUndefined();
});

test("AL-3 a log is intact after a crash while a checkpoint replaces a partial one at the same slot", async () => {
  const database = memoryDatabase();
  const { storage } = await opened(await LevelAcceptorLog.over(database), "g");
  await storage.saveImage(5 as Slot, Uint8Array.of(1));
  async function* pieces() {
    await storage.write(batchOf(identity, promised(1)));
    const { recovered } = await opened(await LevelAcceptorLog.over(database), "g");
    expect(recovered.promised.round).toBe(1);
    yield Uint8Array.of(2);
  }
  await storage.saveImageFrom!(5 as Slot, pieces());
});

test("reading entries reads only their writes, although each write of a catch-up spans the others", async () => {
  const database = memoryDatabase();
  const getMany = vi.fn((keys: Uint8Array[]) => database.getMany(keys));
  const log = await LevelAcceptorLog.over({ ...database, getMany });
  const { storage } = await opened(log, "g");
  await storage.write(batchOf(identity, promised(1), accepted(1030, 1)));
  for (let at = 1000; at < 1050; at++) {
    const learned: DurableRecord = { kind: "learned", first: at as Slot, entries: [commandAt(at)] };
    await storage.write(batchOf(learned, accepted(2 ** 40 + at, 1)));
  }
  getMany.mockClear();
  const read = await storage.readEntries!(1020 as Slot, 1030 as Slot);
  expect(read.map(({ checksum }) => checksum)).toEqual(read.map((_, i) => commandAt(1020 + i).checksum));
  expect([read.length, getMany.mock.calls.flatMap(([keys]) => keys).length]).toEqual([11, 11]);
});

test("PX-25: recovery leaves the commands on the disk only if it is asked to", async () => {
  const database = memoryDatabase();
  const first = await LevelAcceptorLog.over(database);
  for (const group of ["whole", "omitted"])
    await (await opened(first, group)).storage.write(batchOf(identity, promised(1), accepted(1, 2)));
  const log = await LevelAcceptorLog.over(database);
  const { entries } = (await opened(log, "whole")).recovered;
  expect(entries.filter(({ entry }) => entry?.kind === "command" && entry.command.length > 0)).toHaveLength(
    2,
  );
  const storage = log.group("omitted");
  const outlines = entries.map((each) => ({ ...each, entry: withoutCommand(each.entry!, each.slot) }));
  expect((await storage.recover({ omitsCommands: true })).entries).toEqual(outlines);
  expect(outlines[0]!.entry).toMatchObject({ command: { length: 0 } });
  expect(await storage.readEntries!(1 as Slot, 2 as Slot)).toEqual(entries.map(({ entry }) => entry));
});
