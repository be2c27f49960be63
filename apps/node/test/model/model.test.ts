/**
 * Runs the same seeded programs on every kind of store and entry point, and compares them with SQLite.
 * `KHONSU_SEED` sets the first seed and `KHONSU_MODEL_SEEDS` their number.
 */

import { howMany } from "@khonsu/properties/how-many";
import { test } from "vitest";
import { runProgram } from "./run-program.ts";
import { inMemory, onDisk, oneNode, type Subject, sharedStore, simulatedCluster } from "./subjects.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

type Entry = [
  name: string,
  open: (seed: number) => Promise<Subject>,
  seeds: number,
  length: number,
  schemaChanges: number,
];

const SUBJECTS: readonly Readonly<Entry>[] = [
  ["the embedded store in memory", inMemory, howMany(2, 6), 80, howMany(2, 8)],
  ["the embedded store on disk", () => onDisk(false), howMany(1, 2), 80, howMany(2, 8)],
  [
    "a directory with the built command and a second Arrow",
    () => onDisk(true),
    1,
    howMany(30, 80),
    howMany(4, 8),
  ],
  ["a store shared by threads", sharedStore, howMany(1, 2), 80, howMany(2, 8)],
  ["a simulated cluster", simulatedCluster, howMany(1, 2), 80, howMany(1, 4)],
  ["one node", () => oneNode(false), 1, howMany(30, 80), howMany(0, 4)],
  ["one node with Flight and the command line", () => oneNode(true), 1, 30, howMany(1, 4)],
];

for (const [name, open, count, length, schemaChanges] of SUBJECTS) {
  const seeds = Array.from(
    { length: Number(process.env.KHONSU_MODEL_SEEDS ?? count) },
    (_, at) => FIRST_SEED + at,
  );
  test.each(seeds)(`${name} agrees with SQLite, seed %i`, { timeout: 300_000 }, async (seed) => {
    const subject = await open(seed);
    try {
      await runProgram(subject, seed, length, schemaChanges);
    } finally {
      await subject.close();
    }
  });
}

test("an update keeps the member of a union whose value is null", { timeout: 300_000 }, async () => {
  const subject = await inMemory();
  await runProgram(subject, 19, 80).finally(() => subject.close());
});
