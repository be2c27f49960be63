/** Reads the flights of the data file, and loads them into a store with one table per slot. */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { isKhonsuError, type TransactionContext } from "@khonsu/core";
import { tableFromIPC } from "@khonsu/core/apache-arrow";
import {
  addFlights,
  Flight,
  type FlightColumns,
  flightBatch,
  flightColumns,
  NO_FLIGHTS,
  SLOT_COUNT,
  slotKey,
  slotOf,
  type Totals,
} from "./flights.ts";
import type { DemoOptions } from "./options.ts";

const DATA = new URL("../../data/flights-200k.arrow.br", import.meta.url);
const SLOTS_PER_COMMIT = 8;

export interface LoadResult {
  /** The totals that the store must hold from now on. */
  readonly totals: Totals;
  readonly milliseconds: number;
}

/** @param transact runs an idempotent transaction */
export async function loadFlights(
  transact: (body: (tx: TransactionContext) => Promise<void>) => Promise<void>,
  { rows, progress }: DemoOptions,
): Promise<LoadResult> {
  const loading = progress.begin("Loading flights", rows);
  const slots = readFlights(rows).map(flightBatch);
  const started = performance.now();
  let totals = NO_FLIGHTS;
  for (let first = 0; first < SLOT_COUNT; first += SLOTS_PER_COMMIT) {
    const batches = slots.slice(first, first + SLOTS_PER_COMMIT);
    await transact(async (tx) => {
      for (const [i, batch] of batches.entries()) {
        tx.write(slotKey(first + i), batch);
        await declare(tx, slotKey(first + i));
      }
    });
    totals = batches.reduce(addFlights, totals);
    loading.update(totals.flights);
  }
  loading.end();
  return { totals, milliseconds: performance.now() - started };
}

/** A storage from `--storage` may not support definitions. The demo also runs on undeclared tables. */
async function declare(tx: TransactionContext, key: string): Promise<void> {
  try {
    await tx.defineTable(key, Flight);
  } catch (error) {
    if (!isKhonsuError(error, "KHONSU_STORAGE_FORMAT")) throw error;
  }
}

/** Reads `rows` flights, spread evenly over the data set, grouped by slot. */
export function readFlights(rows: number): readonly FlightColumns[] {
  const table = tableFromIPC(brotliDecompressSync(readFileSync(DATA)));
  const all = flightColumns(table.batches[0]!);
  const rowsOfSlot = Array.from({ length: SLOT_COUNT }, (): number[] => []);
  for (let i = 0; i < rows; i++) {
    const row = Math.floor((i * table.numRows) / rows);
    rowsOfSlot[slotOf(all.time[row]!)]!.push(row);
  }
  return rowsOfSlot.map((chosen) => ({
    delay: Int16Array.from(chosen, (row) => all.delay[row]!),
    distance: Int16Array.from(chosen, (row) => all.distance[row]!),
    time: Float32Array.from(chosen, (row) => all.time[row]!),
  }));
}
