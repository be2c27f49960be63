/**
 * Loads the flights into the store, with one batch per slot and one commit per hour of the day. The last
 * commit records the totals. A load without them was interrupted and is repeated.
 */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { isKhonsuError, type Khonsu, type Transaction } from "@khonsu/core";
import { tableFromArrays, tableFromIPC } from "apache-arrow";
import { CommandError } from "../failure.ts";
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

const DATA = new URL("../../data/flights-200k.arrow.br", import.meta.url);
/** Earlier versions kept flights without gates, and recorded that under "demo/loaded". */
const LOADED_KEY = "demo/loaded-by-gate";
const SLOTS_PER_COMMIT = 4;

export interface LoadResult {
  /** Whether the directory already held the flights of an earlier run. */
  readonly isReused: boolean;
  /** The totals that the store must hold from now on. */
  readonly totals: Totals;
  readonly milliseconds: number;
}

/** @param onProgress receives the number of flights that are on disk */
export async function loadFlights(
  db: Khonsu,
  rows: number,
  onProgress: (flights: number) => void,
): Promise<LoadResult> {
  const started = performance.now();
  const known = await db.transact((tx) => tx.read(LOADED_KEY)?.get(0)?.toJSON() as Totals | undefined);
  if (known !== undefined && known.flights !== rows) {
    throw new CommandError(`Cannot load ${rows} flights: the store holds ${known.flights} of an earlier run`);
  }
  const totals = known ?? (await writeFlights(db, readFlights(rows), onProgress));
  return { isReused: known !== undefined, totals, milliseconds: performance.now() - started };
}

async function writeFlights(
  db: Khonsu,
  slots: readonly FlightColumns[],
  onProgress: (flights: number) => void,
): Promise<Totals> {
  let totals = NO_FLIGHTS;
  for (let first = 0; first < SLOT_COUNT; first += SLOTS_PER_COMMIT) {
    const batches = slots.slice(first, first + SLOTS_PER_COMMIT).map(flightBatch);
    await db.transact((tx) => {
      for (const [i, batch] of batches.entries()) {
        tx.write(slotKey(first + i), batch);
        declare(tx, slotKey(first + i));
      }
    });
    totals = batches.reduce(addFlights, totals);
    onProgress(totals.flights);
  }
  const { flights, distance, delay } = totals;
  const row = tableFromArrays({ flights: [flights], distance: [distance], delay: [delay] });
  await db.transact((tx) => tx.write(LOADED_KEY, row));
  return totals;
}

/** A storage from `--storage` may not support definitions. The demo also runs on undeclared tables. */
function declare(tx: Transaction, key: string): void {
  try {
    tx.defineTable(key, Flight);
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
