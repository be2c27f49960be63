/**
 * Opens each state that a kill or a power loss could leave while commits and checkpoints write: in the middle
 * of a file, between a file and its record, and between a record and the removal of files (SF-18).
 */
import { Khonsu, type Storage } from "@khonsu/core";
import { howMany } from "@khonsu/properties/how-many";
import { Prng } from "@khonsu/testkit/simulator";
import { expect, test } from "vitest";
import { TAG } from "../src/key-codec.ts";
import { changesOfAccounts, createAccounts, digestOf } from "./accounts.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import { checkingIndexes } from "./stored-indexes.ts";

const ROWS = 9000;

interface Setting {
  readonly hasFiles: boolean;
  readonly sync: boolean;
  /** Whether a storage in front passes each group on only after later commits were made. */
  readonly isLate?: boolean;
}

const SETTINGS: [string, Setting][] = [
  ["with files", { hasFiles: true, sync: true }],
  ["without syncs", { hasFiles: true, sync: false }],
  ["without files", { hasFiles: false, sync: true }],
  ["behind another storage", { hasFiles: true, sync: true, isLate: true }],
];

function late(storage: Storage): Storage {
  return {
    takesRows: true,
    takesDefinitions: true,
    load: (visit) => storage.load!(visit),
    write: async (commits) => {
      await new Promise((resolve) => setTimeout(resolve, 1));
      await storage.write(commits);
    },
    close: () => storage.close!(),
  };
}

const RUNS = Array.from({ length: howMany(1, 12) }, (_, run) => run);

test.each(RUNS.flatMap((run) => SETTINGS.map(([name, setting]) => [name, run, setting] as const)))(
  "each state of the disk opens with a prefix of the commits: %s, history %i",
  async (name, run, setting) => {
    const random = new Prng(`${process.env.KHONSU_SEED ?? ""} ${name} ${run}`);
    const next = changesOfAccounts(random, ROWS);
    const changes = Array.from({ length: 40 }, next);
    await using model = await Khonsu.open();
    const digests = [await digestOf(model)];
    await createAccounts(model, ROWS);
    digests.push(await digestOf(model));
    for (const change of changes) {
      await model.transact(change);
      digests.push(await digestOf(model));
    }

    const disk = new SimulatedDisk();
    const crashes: { disk: SimulatedDisk; step: string; durable: number }[] = [];
    let acknowledged = 0;
    disk.onStep = (step) =>
      crashes.push({ disk: disk.copy(!setting.sync), step, durable: setting.sync ? acknowledged : 0 });
    const open = async () => {
      const storage = await disk.open(setting);
      return Khonsu.open({ storage: setting.isLate ? late(storage) : storage });
    };
    let db = await open();
    await createAccounts(db, ROWS);
    const pending: Promise<unknown>[] = [];
    for (const [i, change] of changes.entries()) {
      pending.push(db.transact(change).then(() => (acknowledged = i + 2)));
      // The next commit comes in the same group, during this one, or after it.
      if (random.chance(0.5)) await Promise.all(pending);
      else if (random.chance(0.7)) await new Promise((resolve) => setImmediate(resolve));
      if (i % 17 !== 16) continue;
      await db.close();
      db = await open();
    }
    await Promise.all(pending);
    await db.close();

    const counts = { indexes: 0 };
    for (const [i, { disk: left, step, durable }] of crashes.entries()) {
      await using reopened = await Khonsu.open({
        storage: checkingIndexes(await left.open(setting), counts),
      });
      const { lastCommit } = reopened.stats();
      expect(lastCommit).toBeGreaterThanOrEqual(durable);
      expect(await digestOf(reopened), `after ${step}, step ${i}`).toBe(digests[lastCommit]);
      // No file is left that has no record.
      expect(left.packs.size).toBe(left.withTag(TAG.pack).filter((value) => value[4] === 1).length);
    }
    expect(counts.indexes).toBeGreaterThan(10);
    const steps = new Set(crashes.map(({ step }) => step));
    expect(steps.size).toBe(setting.hasFiles ? 4 : 1);
  },
  120_000,
);
