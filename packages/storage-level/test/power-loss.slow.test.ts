/**
 * Simulates many power losses. Each one removes parts of LevelDB's log that were not synced, at its end or in
 * the middle. The store must still have every acknowledged commit, because the journal has it (SF-9). The
 * journal files are small in this test, so that they alternate often.
 */
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, rowType } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { assertContents, loadAll, Random, randomGroups } from "@khonsu/testkit/internal";
import { Prng } from "@khonsu/testkit/simulator";
import { Int32 } from "apache-arrow";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import type { JournalLimits } from "../src/journal/journal.ts";
import { bytesOf } from "../src/journal/journal-record.ts";
import { openDatabase } from "../src/node/open-database.ts";
import { copyDatabase } from "./media.ts";

const SMALL: JournalLimits = { fileBytesMax: 3000, batchBytesMax: 1500 };
const PAGE_BYTES = 512;

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "khonsu-power-"));
});
afterEach(async () => rm(root, { recursive: true, force: true }));

/** An open database, and the length of each log that LevelDB's own synced writes have made durable. */
class Machine {
  readonly random: Prng;
  storage: LevelStorage | undefined;
  #location: string;
  #safe = new Map<string, number>();
  #boots = 0;

  constructor(seed: string) {
    this.random = new Prng(seed);
    this.#location = join(root, seed);
  }

  async boot(): Promise<LevelStorage> {
    const database = await openDatabase(this.#location, { journaled: true, limits: SMALL });
    this.storage = await LevelStorage.over({
      pristine: database.pristine ?? true,
      isJournaled: database.isJournaled ?? false,
      batch: async (operations, options) => {
        await database.batch(operations, options);
        if (bytesOf(operations) > SMALL.batchBytesMax) await this.#noteSynced();
      },
      getMany: (keys) => database.getMany(keys),
      iterator: (options) => database.iterator(options),
      close: () => database.close(),
    });
    return this.storage;
  }

  /** Simulates a power loss while no write is in progress, and reopens what remains on disk. */
  async losePower(): Promise<LevelStorage> {
    const rest = join(root, `${this.random.uint32()}-${this.#boots++}`);
    await copyDatabase(this.#location, rest);
    for (const log of await logsIn(rest)) await this.#lose(join(rest, log), this.#safe.get(log) ?? 0);
    await this.storage?.close();
    await rm(this.#location, { recursive: true });
    this.#location = rest;
    this.#safe = new Map();
    return this.boot();
  }

  async #noteSynced(): Promise<void> {
    for (const log of await logsIn(this.#location))
      this.#safe.set(log, (await stat(join(this.#location, log))).size);
  }

  async #lose(log: string, safe: number): Promise<void> {
    const bytes = await readFile(log);
    if (this.random.chance(0.5)) {
      await writeFile(log, bytes.subarray(0, this.random.integer(safe, bytes.byteLength)));
      return;
    }
    const from = this.random.integer(safe, bytes.byteLength);
    await writeFile(log, bytes.fill(0, from, Math.min(bytes.byteLength, from + PAGE_BYTES)));
  }
}

async function logsIn(location: string): Promise<string[]> {
  return (await readdir(location)).filter((file) => file.endsWith(".log"));
}

test("all acknowledged commits survive repeated losses of any part of LevelDB's log", async () => {
  let run = 0;
  const property = fc.property(fc.nat(), async (seed) => {
    const history = randomGroups(new Random(seed), { groups: 24, commits: 3 });
    const machine = new Machine(`${seed}-${run++}`);
    let storage = await machine.boot();
    for (const [index, group] of history.entries()) {
      await storage.write(group);
      if (!machine.random.chance(0.25)) continue;
      storage = await machine.losePower();
      assertContents(await loadAll(storage), history.slice(0, index + 1).flat());
    }
    await storage.close();
  });
  await fc.assert(property, { numRuns: 25 });
});

/** One in five ends with a loss. */
const ROUNDS = howMany(30, 300);
const Item = rowType({ id: new Int32(), round: new Int32() }, { key: "id" });

test("all rows match the last commit after losses of any part of LevelDB's log", async () => {
  const machine = new Machine("rows");
  const { random } = machine;
  const expected = new Map<number, number>();
  let db = await Khonsu.open({ storage: await machine.boot() });
  for (let round = 0; round < ROUNDS; round++) {
    await db.transact((tx) => {
      const table = tx.table("items", Item);
      for (let i = random.integer(1, 12); i > 0; i--) {
        const id = random.integer(0, 400);
        if (random.chance(0.2)) {
          table.delete(id);
          expected.delete(id);
        } else {
          table.upsert({ id, round });
          expected.set(id, round);
        }
      }
    });
    if (!random.chance(0.2)) continue;
    db = await Khonsu.open({ storage: await machine.losePower() });
    const found = await db.transact((tx) => Array.from(tx.table("items", Item).rows()));
    expect(new Map(found.map((row) => [row.id, row.round]))).toEqual(expected);
  }
  await db.close();
});
