/**
 * Counts and sums all flights while other transactions move them, and yields to them in between. A read-only
 * transaction sees one snapshot, so its totals are correct however long it takes.
 */
import type { IsolationLevel, Khonsu } from "@khonsu/core";
import {
  addFlights,
  areEqual,
  FLIGHTS_PREFIX,
  NO_FLIGHTS,
  SLOT_COUNT,
  slotKey,
  type Totals,
} from "./flights.ts";
import { turn } from "./workers.ts";

const SLOTS_PER_SLICE = 8;

export interface AuditCounts {
  readonly audits: number;
  /** How many audits saw wrong totals. */
  readonly wrong: number;
}

/** Audits in a safe snapshot. The store does not track its reads, and it cannot fail. */
export function auditByScan(db: Khonsu): Promise<Totals> {
  return db.transact(
    async (tx) => {
      let totals = NO_FLIGHTS;
      let slots = 0;
      for (const [, batch] of tx.scan({ prefix: FLIGHTS_PREFIX })) {
        totals = addFlights(totals, batch);
        if (++slots % SLOTS_PER_SLICE === 0) await turn();
      }
      return totals;
    },
    { readOnly: true, deferrable: true },
  );
}

/**
 * Audits key by key, at any isolation level. Under `read-committed` each read sees the newest commit, so the
 * totals may be wrong.
 */
export function auditByKey(db: Khonsu, isolation: IsolationLevel): Promise<Totals> {
  return db.transact(
    async (tx) => {
      let totals = NO_FLIGHTS;
      for (let slot = 0; slot < SLOT_COUNT; slot++) {
        const batch = tx.read(slotKey(slot));
        if (batch !== undefined) totals = addFlights(totals, batch);
        if (slot % SLOTS_PER_SLICE === 0) await turn();
      }
      return totals;
    },
    { readOnly: true, isolation },
  );
}

/** Runs audits sequentially until `isOver` returns true, at least one. */
export async function auditUntil(
  isOver: () => boolean,
  expected: Totals,
  audit: () => Promise<Totals>,
): Promise<AuditCounts> {
  let audits = 0;
  let wrong = 0;
  do {
    if (!areEqual(await audit(), expected)) wrong++;
    audits++;
  } while (!isOver());
  return { audits, wrong };
}
