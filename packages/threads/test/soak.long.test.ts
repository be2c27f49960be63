/** The memory of a store levels off while refreshes, appends, a queue and live queries keep running. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { Khonsu, rowType, type Transaction, vector } from "@khonsu/core";
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { LevelStorage } from "@khonsu/storage-level";
import { Dictionary, Float64, Int32, Utf8 } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Feature = rowType({ id: new Int32(), values: vector(256) }, { key: "id" });
const Visit = rowType(
  { id: new Int32(), page: new Dictionary(new Utf8(), new Int32()), at: new Float64() },
  { key: "id" },
);
const Sample = rowType({ id: new Int32(), value: new Float64() }, { key: "id" });
const Job = rowType(
  { id: new Int32(), name: new Utf8() },
  { key: "id", indexes: { byName: { on: ["name"] } } },
);

const ROUNDS = 400;
const JOBS_PER_ROUND = 40;
/** A round writes more than half a megabyte. */
const FEATURES = 256;
/** The logs start again after so many rounds, so that the live data stays the same. */
const LOG_ROUNDS = 100;

const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i);

async function runRound(db: Khonsu, round: number): Promise<void> {
  const features = () =>
    Feature.toBatch(range(0, FEATURES).map((id) => ({ id, values: new Float32Array(256).fill(round) })));
  await db.transact((tx) => tx.upsert("features", features()));
  await db.transact((tx) => tx.write("report", features()));
  const ids = range(round * 200, 200);
  await db.transact((tx) => {
    if (round % LOG_ROUNDS === 0) for (const key of ["visits", "samples"]) tx.delete(key);
    tx.append("visits", Visit.toBatch(ids.map((id) => ({ id, page: `/${id % 5000}`, at: id }))));
    tx.append("samples", Sample.toBatch(ids.map((id) => ({ id, value: id }))));
  });
  await db.transact((tx) => [
    tx.read("visits"),
    tx.read("samples"),
    tx.table("samples", Sample).get(ids[0]!),
  ]);
  await Promise.all(
    range(round * JOBS_PER_ROUND, JOBS_PER_ROUND).map((id) =>
      db.transact((tx) => tx.table("jobs", Job).insert({ id, name: `job ${id} `.repeat(10) })),
    ),
  );
  await db.transact((tx) => tx.check(tx.table("jobs", Job).count() === 0));
  await setImmediate();
}

/** Starts workers, live queries and a watch, which end with the store. Returns how often each has run. */
function startConsumers(db: Khonsu): number[] {
  const take = async (tx: Transaction) => {
    const [job] = (await tx.table("jobs", Job).by("byName").page({ limit: 1 })).rows;
    return job === undefined ? tx.retry() : tx.table("jobs", Job).delete(job.id);
  };
  async function* worker() {
    for (;;) yield await db.transact(take);
  }
  const consumers: AsyncIterable<unknown>[] = [
    worker(),
    worker(),
    db.live((tx) => tx.table("features", Feature).get(7)?.values[0]),
    db.live((tx) => tx.table("jobs", Job).page({ limit: 5 }).rows),
    db.live((tx) => tx.read("visits")?.numRows),
    db.watch({ prefix: "" }),
  ];
  const counts = consumers.map(() => 0);
  for (const [i, consumer] of consumers.entries()) {
    const consume = async () => {
      for await (const _ of consumer) counts[i]!++;
    };
    consume().catch((error) => expect(error.code).toBe("KHONSU_STORE_CLOSED"));
  }
  return counts;
}

async function usedMegabytes(): Promise<number> {
  // Buffers are freed after the collection, and shared ones only by a second one.
  for (let i = 0; i < 3; i++) {
    collectGarbage();
    await sleep(20);
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}

async function openDurable(): Promise<Khonsu> {
  const directory = mkdtempSync(join(tmpdir(), "khonsu-soak-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return Khonsu.open({ storage: await LevelStorage.open(directory) });
}

test.each([
  ["in memory", () => Khonsu.open()],
  ["on disk", openDurable],
  ["for threads", () => SharedKhonsu.open()],
])("the memory of a store %s levels off", { timeout: 1_200_000 }, async (_, open) => {
  const before = await usedMegabytes();
  await using db = await open();
  await db.transact((tx) => [tx.defineTable("features", Feature), tx.defineTable("jobs", Job)]);
  const counts = startConsumers(db);
  const used: number[] = [];
  for (let phase = 0; phase < 6; phase++) {
    for (let round = 0; round < ROUNDS; round++) await runRound(db, phase * ROUNDS + round);
    used.push(Math.round((await usedMegabytes()) - before));
  }
  expect(Math.min(...counts)).toBeGreaterThan(ROUNDS);
  // Each phase writes over 200 MB. Threads free shared buffers in steps, so a single phase may be higher.
  expect(Math.min(...used.slice(4)), `${used} MB`).toBeLessThan(Math.max(...used.slice(0, 3)) + 10);
  expect(Math.max(...used), `${used} MB`).toBeLessThan(300);
});
