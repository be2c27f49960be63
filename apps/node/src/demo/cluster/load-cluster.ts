/** Loads the flights into the cluster, one batch per slot. The keys spread the slots over the shards. */
import type { ClusterSession } from "@khonsu/cluster";
import type { TransactionContext } from "@khonsu/core";
import { addFlights, Flight, flightBatch, NO_FLIGHTS, SLOT_COUNT, slotKey, type Totals } from "../flights.ts";
import { readFlights } from "../load.ts";
import { persistently } from "./persistently.ts";

const SLOTS_PER_COMMIT = 8;

export interface ClusterLoad {
  /** The totals that the cluster must hold from now on. */
  readonly totals: Totals;
  readonly milliseconds: number;
}

/** @param onProgress receives the number of flights that a majority has on disk */
export async function loadCluster(
  session: ClusterSession,
  rows: number,
  onProgress: (flights: number) => void,
): Promise<ClusterLoad> {
  const slots = readFlights(rows).map(flightBatch);
  const started = performance.now();
  let totals = NO_FLIGHTS;
  for (let first = 0; first < SLOT_COUNT; first += SLOTS_PER_COMMIT) {
    const batches = slots.slice(first, first + SLOTS_PER_COMMIT);
    const write = async (tx: TransactionContext) => {
      for (const [i, batch] of batches.entries()) {
        tx.write(slotKey(first + i), batch);
        await tx.defineTable(slotKey(first + i), Flight);
      }
    };
    await persistently(() => session.transact(write));
    totals = batches.reduce(addFlights, totals);
    onProgress(totals.flights);
  }
  return { totals, milliseconds: performance.now() - started };
}
