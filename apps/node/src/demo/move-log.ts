/**
 * The log of moves: a table with one row for each transaction that reschedules flights. It shows how many
 * flights have moved to each slot, so a partial commit is detected.
 */
import { rowType } from "@khonsu/core";
import { Int16, Int32, type RecordBatch } from "@khonsu/core/apache-arrow";
import { movesTo } from "./flights.ts";

/** Every log's key begins with this. A store with a single log keeps it under the prefix itself. */
export const LOGS_PREFIX = "moves";

/** Two flights of different slots that were swapped. The id is unique in the store. */
export const Move = rowType({ id: new Int32(), from: new Int16(), to: new Int16() }, { key: "id" });
export type Move = { readonly id: number; readonly from: number; readonly to: number };

export const FLIGHTS_PER_MOVE = 2;

/** The moves in the rows of a log. */
export function movesIn(log: RecordBatch): readonly Move[] {
  return Array.from({ length: log.numRows }, (_, row) => Move.row(log, row));
}

/** The stored state of one slot. */
export interface Slot {
  /** The number of flights. */
  readonly flights: number;
  /** How many flights have moved to the slot. */
  readonly moves: number;
}

export function slotIn(batch: RecordBatch | undefined): Slot {
  return batch === undefined ? { flights: 0, moves: 0 } : { flights: batch.numRows, moves: movesTo(batch) };
}

/** The number of slots that do not match the moves since `before`. */
export function tornSlots(before: readonly Slot[], after: readonly Slot[], moves: readonly Move[]): number {
  const expected = before.map((slot) => slot.moves);
  for (const { from, to } of moves) {
    expected[from]!++;
    expected[to]!++;
  }
  return after.filter((slot, i) => slot.moves !== expected[i] || slot.flights !== before[i]!.flights).length;
}
