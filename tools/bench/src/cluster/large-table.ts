/** A large table in a cluster, and clients that keep changing its rows. */
import { setTimeout as sleep } from "node:timers/promises";
import { applyTableChange, KeyMap, toBatch } from "@khonsu/cluster/internal";
import { defineOf } from "@khonsu/core/tables";
import { fromChunks } from "@khonsu/core/values";
import type { ClusterClient } from "@khonsu/transport-connect";
import { Int64, makeVector, type RecordBatch } from "apache-arrow";
import { trips } from "../suites/files.ts";
import { usedBytes } from "../used-bytes.ts";
import { pickRows } from "../workload.ts";

const BATCH_ROWS = 50_000;
const WRITERS = 32;
const BUILD_TIMEOUT_MS = 600_000;
const INDEXED = { key: "id", indexes: { byCity: { on: ["city", "at"] } } };

/** In the upper half of the hashes, which a split moves. */
export const TABLE: string = Array.from({ length: 64 }, (_, i) => `trips${i}`).find(
  (name) => new KeyMap({ shardCount: 2 }).shardOf(name) === 1,
)!;

/** The batches share all columns but `id`, so that many rows take little memory here. */
export function tripsWithIds(rows: number): RecordBatch[] {
  const [model] = trips(Math.min(rows, BATCH_ROWS)) as [RecordBatch];
  return Array.from({ length: Math.ceil(rows / model.numRows) }, (_, batch) => {
    const data = BigInt64Array.from({ length: model.numRows }, (_, row) =>
      BigInt(batch * model.numRows + row),
    );
    return model.setChild("id", makeVector({ type: new Int64(), data }));
  });
}

/** Loads the table, and declares its primary key. */
export async function loadTable(client: ClusterClient, rows: number): Promise<void> {
  await using upload = await client.upload(TABLE, tripsWithIds(rows));
  await client.transact((tx) => tx.load(upload, { mode: "write" }), { timeout: BUILD_TIMEOUT_MS });
  await client.transact((tx) => tx.defineTable(TABLE, { key: "id" }), { timeout: BUILD_TIMEOUT_MS });
}

export async function buildIndex(client: ClusterClient): Promise<void> {
  await client.transact((tx) => tx.defineTable(TABLE, INDEXED), { timeout: BUILD_TIMEOUT_MS });
}

/** The memory of the primary and the secondary index, as a replica builds them. */
export async function indexBytesOf(rows: number): Promise<number> {
  const table = applyTableChange(toBatch(fromChunks(tripsWithIds(rows))), defineOf(INDEXED), TABLE);
  const before = await usedBytes();
  table.verify(TABLE);
  const bytes = (await usedBytes()) - before;
  // The table must live until it is measured.
  return table.isIndexed ? bytes : Number.NaN;
}

/** Returns a function that changes a number in a random row. */
export function updaterOf(client: ClusterClient, rows: number): () => Promise<unknown> {
  const next = pickRows(rows);
  return () => {
    const id = BigInt(next());
    return client.transact((tx) => tx.table(TABLE).update(id, { km: Math.random() }), { maxRetries: 1000 });
  };
}

/**
 * Calls `update` at a fixed rate, as far as the cluster keeps up. Resolves with the rate that was reached.
 */
export async function updateSteadily(
  update: () => Promise<unknown>,
  perSecond: number,
  seconds: number,
): Promise<number> {
  const begun = performance.now();
  const elapsedMs = () => performance.now() - begun;
  let count = 0;
  const writer = async () => {
    while (elapsedMs() < seconds * 1000) {
      const earlyMs = (count++ * 1000) / perSecond - elapsedMs();
      if (earlyMs > 0) await sleep(earlyMs);
      await update();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
  return (count * 1000) / elapsedMs();
}
