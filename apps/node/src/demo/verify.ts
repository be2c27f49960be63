/** Checks a store after traffic or a fault: no acknowledged move is lost, duplicated or partially applied. */
import type { TransactionContext } from "@khonsu/core";
import { type Check, check } from "./check.ts";
import {
  addFlights,
  areEqual,
  describeTotals,
  FLIGHTS_PREFIX,
  NO_FLIGHTS,
  SLOT_COUNT,
  slotKey,
  type Totals,
} from "./flights.ts";
import { LOGS_PREFIX, type Move, movesIn, type Slot, slotIn, tornSlots } from "./move-log.ts";

/** The whole content of a store, as of one snapshot. */
export interface Inspection {
  readonly totals: Totals;
  readonly slots: readonly Slot[];
  readonly moves: readonly Move[];
  /** An id that is greater than those of all moves. */
  readonly nextId: number;
}

export async function inspect(tx: TransactionContext): Promise<Inspection> {
  let totals = NO_FLIGHTS;
  const slots = new Map<string, Slot>();
  let moves: readonly Move[] = [];
  for await (const [key, batch] of tx.scan({ prefix: FLIGHTS_PREFIX })) {
    totals = addFlights(totals, batch);
    slots.set(key, slotIn(batch));
  }
  for await (const [, log] of tx.scan({ prefix: LOGS_PREFIX })) moves = moves.concat(movesIn(log));
  const slotAt = (slot: number) => slots.get(slotKey(slot)) ?? slotIn(undefined);
  const nextId = moves.reduce((next, { id }) => Math.max(next, id + 1), 0);
  return { totals, slots: Array.from({ length: SLOT_COUNT }, (_, slot) => slotAt(slot)), moves, nextId };
}

export interface Expected {
  /** The totals of the loaded flights. */
  readonly totals: Totals;
  /** The store before the moves. */
  readonly before: Inspection;
  readonly acknowledged: readonly number[];
  /** Whether a move that was not acknowledged may have committed. */
  readonly isInDoubt: (id: number) => boolean;
}

export interface Verified {
  readonly checks: readonly Check[];
  /** How many of the acknowledged moves are in the store. */
  readonly recovered: number;
  /** How many other moves are. */
  readonly unacknowledged: number;
}

/** @param when begins the name of each check */
export function verify(
  when: string,
  after: Inspection,
  { totals, before, acknowledged, isInDoubt }: Expected,
): Verified {
  const moves = after.moves.filter(({ id }) => id >= before.nextId);
  const present = new Set(moves.map(({ id }) => id));
  const known = new Set(acknowledged);
  const others = [...present].filter((id) => !known.has(id));
  const recovered = present.size - others.length;
  const lost = acknowledged.length - recovered;
  const twice = moves.length - present.size;
  const failed = others.filter((id) => !isInDoubt(id)).length;
  const torn = tornSlots(before.slots, after.slots, moves);
  const checks = [
    check(
      `${when}: all flights and both checksums are intact`,
      areEqual(after.totals, totals),
      describeTotals(after.totals),
    ),
    check(
      `${when}: every acknowledged move is present once`,
      lost === 0 && twice === 0,
      `${lost} of ${acknowledged.length} are lost, ${twice} are there twice`,
    ),
    check(`${when}: no move that was reported as failed is present`, failed === 0, `${failed} moves are`),
    check(`${when}: no move is partially applied`, torn === 0, `${torn} slots do not match the log of moves`),
  ];
  return { checks, recovered, unacknowledged: others.length };
}
