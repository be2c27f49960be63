/**
 * Reads all flights and all logs of moves in one snapshot, through the node that a session is connected to.
 */
import type { ClusterSession } from "@khonsu/cluster";
import { addFlights, FLIGHTS_PREFIX, NO_FLIGHTS, SLOT_COUNT, slotKey, type Totals } from "../flights.ts";
import { type Move, movesIn, type Slot, slotIn } from "../move-log.ts";

export const LOGS_PREFIX = "log/moves/";

/** Each worker logs its moves under its own key, so that workers do not wait for each other. */
export function logKey(worker: number): string {
  return `${LOGS_PREFIX}${String(worker).padStart(4, "0")}`;
}

export interface Inspection {
  readonly totals: Totals;
  readonly slots: readonly Slot[];
  readonly moves: readonly Move[];
}

/**
 * Reads everything in one snapshot. It is serializable, includes everything that the session has seen, and
 * never restarts.
 */
export function inspect(session: ClusterSession): Promise<Inspection> {
  return session.transact(
    async (tx) => {
      let totals = NO_FLIGHTS;
      const slots = new Map<string, Slot>();
      const moves: Move[] = [];
      for await (const [key, batch] of tx.scan({ prefix: FLIGHTS_PREFIX })) {
        totals = addFlights(totals, batch);
        slots.set(key, slotIn(batch));
      }
      for await (const [, log] of tx.scan({ prefix: LOGS_PREFIX })) moves.push(...movesIn(log));
      const slotAt = (slot: number) => slots.get(slotKey(slot)) ?? slotIn(undefined);
      return { totals, slots: Array.from({ length: SLOT_COUNT }, (_, slot) => slotAt(slot)), moves };
    },
    { consistency: "snapshot" },
  );
}

/** Counts and sums all flights over all shards while they are being moved. */
export function audit(session: ClusterSession): Promise<Totals> {
  return session.transact(
    async (tx) => {
      let totals = NO_FLIGHTS;
      for await (const [, batch] of tx.scan({ prefix: FLIGHTS_PREFIX })) totals = addFlights(totals, batch);
      return totals;
    },
    { consistency: "snapshot" },
  );
}
