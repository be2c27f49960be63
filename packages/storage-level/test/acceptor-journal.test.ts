/** The journal of an acceptor log (AL-6). The stored logs were copied while they were open. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Slot, WriteId } from "@khonsu/paxos";
import { Prng } from "@khonsu/testkit/simulator";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ballotOf, commandAt } from "../../paxos/src/testing/record-stream.ts";
import { type BatchOperation, LevelAcceptorLog, type LevelDatabase } from "../src/acceptor/index.ts";
import { withJournal } from "../src/acceptor/log-journal.ts";
import { openSynced } from "../src/node/open-database.ts";
import { unpacked } from "./earlier-stores.ts";
import { copyDatabase, memoryDatabase } from "./media.ts";

const SMALL = { fileBytesMax: 1500, batchBytesMax: 400, gatheredBytes: 600 };

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-acceptor-journal-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

/** Opens a log in the way that suits only one without a journal. */
const openWithoutJournal = async (location: string) => LevelAcceptorLog.over(await openSynced(location));

/** Checks that the log has all slots before `slot`, and accepts that one. */
async function accept(log: LevelAcceptorLog, slot: number) {
  const storage = log.group("g");
  const { entries } = await storage.recover();
  expect(entries.map(({ entry }) => entry?.checksum)).toEqual(
    Array.from({ length: slot - 1 }, (_, i) => commandAt(i + 1).checksum),
  );
  const record = {
    kind: "accepted",
    ballot: ballotOf(1),
    first: slot as Slot,
    entries: [commandAt(slot)],
  } as const;
  await storage.write({ write: 1 as WriteId, settled: 0 as WriteId, records: [record] });
  return log;
}

test.each([2, 3])(
  "a log of version %i opens without data loss, and has version 4 afterwards",
  async (version) => {
    const location = await unpacked(`acceptor log ${version}`, root);
    await (await accept(await LevelAcceptorLog.open(location), 6)).close();
    await expect(openWithoutJournal(location)).rejects.toThrow("acceptor-log 4");
    await (await accept(await LevelAcceptorLog.open(location), 7)).close();
  },
);

test("after a crash the log is rejected without its journal, and is complete with it", async () => {
  const location = await unpacked("acceptor log 2", root);
  const log = await accept(await LevelAcceptorLog.open(location), 6);
  const crashed = join(root, "crashed");
  await copyDatabase(location, crashed);
  await log.close();
  await expect(openWithoutJournal(crashed)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  await (await accept(await LevelAcceptorLog.open(crashed), 7)).close();
});

test.each<[string, (location: string) => Promise<unknown>]>([
  ["one file of the journal is lost", (at) => rm(join(at, "JOURNAL-1"))],
  ["both are lost", (at) => Promise.all([rm(join(at, "JOURNAL-0")), rm(join(at, "JOURNAL-1"))])],
  [
    "a record is damaged",
    async (at) => writeFile(join(at, "JOURNAL-1"), (await readFile(join(at, "JOURNAL-1"))).fill(7, 60, 64)),
  ],
  ["LevelDB's log is lost", (at) => rm(join(at, "000003.log"))],
])("a log is rejected on every open if %s", async (_, damage) => {
  const location = await unpacked("acceptor log 3", root);
  await damage(location);
  await expect(LevelAcceptorLog.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
  await expect(LevelAcceptorLog.open(location)).rejects.toMatchObject({ code: "KHONSU_STORAGE_CORRUPT" });
});

test("no acknowledged batch is lost or undone, whenever LevelDB stops accepting batches", async () => {
  const random = new Prng("journal");
  const disk = memoryDatabase();
  await (await LevelAcceptorLog.over(disk)).close();
  const keys = Array.from({ length: 20 }, (_, i) => Uint8Array.of(9, i));
  // The sizes that the value of each key may have. A batch that failed may still have been written.
  const possible = keys.map((): (number | undefined)[] => [undefined]);
  let [acknowledged, taken] = [0, 0];
  for (let run = 0; run < 30; run++) {
    let left = Number.POSITIVE_INFINITY;
    const failing: LevelDatabase = {
      ...disk,
      batch: async (operations, options) => {
        await new Promise((resolve) => setTimeout(resolve, 1));
        if (left-- <= 0) throw new Error("no power");
        taken++;
        if (options.sync) await disk.batch(operations, options);
      },
    };
    const database = (await withJournal(root, failing, SMALL))!;
    for (const [i, value] of (await database.getMany(keys)).entries()) {
      expect(possible[i]).toContain(value?.length);
      possible[i] = [value?.length];
    }
    left = random.integer(0, 6);
    for (;;) {
      const i = random.integer(0, keys.length - 1);
      const size = random.integer(0, 19) === 0 ? random.integer(400, 500) : random.integer(1, 99);
      const put: BatchOperation = { type: "put", key: keys[i]!, value: new Uint8Array(size) };
      possible[i]!.push(size);
      if (await database.batch([put], { sync: true }).catch(() => true)) break;
      possible[i] = [size];
      acknowledged++;
    }
    await database.close();
  }
  expect(acknowledged).toBeGreaterThan(2 * taken);
});

test("a batch in progress is in LevelDB after the close, and a later one is rejected", async () => {
  const disk = memoryDatabase();
  await (await LevelAcceptorLog.over(disk)).close();
  const database = (await withJournal(root, disk))!;
  const keys = [Uint8Array.of(9, 1), Uint8Array.of(9, 2)];
  const put = (key: Uint8Array) => database.batch([{ type: "put", key, value: key }], { sync: true });
  const results = await Promise.allSettled([put(keys[0]!), database.close(), put(keys[1]!)]);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected"]);
  expect((await disk.getMany(keys)).map((value) => value?.length)).toEqual([2, undefined]);
});
