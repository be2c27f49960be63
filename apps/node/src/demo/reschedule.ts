/**
 * Reschedules flights. A transaction swaps two flights of different slots, and logs the move. It reads two
 * rows and writes three, in three tables. The same code runs on an embedded store and on a cluster.
 */

import { setImmediate as yieldToOthers } from "node:timers/promises";
import type { TransactionContext } from "@khonsu/core";
import { Flight, SLOT_COUNT, slotKey } from "./flights.ts";
import { Move, type Slot } from "./move-log.ts";
import type { Random } from "./random.ts";

/** The position of a flight. */
interface Position {
  readonly slot: number;
  readonly gate: number;
}

/** The plan of one transaction. It is generated before the transaction, whose body may run more than once. */
export interface Plan {
  readonly id: number;
  readonly positions: readonly [Position, Position];
}

/** @param slots the slots of the store; at least two have flights */
export function drawPlan(random: Random, id: number, slots: readonly Slot[]): Plan {
  const first = drawPosition(random, slots);
  let second = drawPosition(random, slots);
  while (second.slot === first.slot) second = drawPosition(random, slots);
  return { id, positions: [first, second] };
}

function drawPosition(random: Random, slots: readonly Slot[]): Position {
  for (;;) {
    const slot = random.integer(0, SLOT_COUNT - 1);
    const { flights } = slots[slot]!;
    if (flights > 0) return { slot, gate: random.integer(0, flights - 1) };
  }
}

/** @param logKey the key of the log that records the move */
export async function moveFlights(
  tx: TransactionContext,
  { id, positions: [from, to] }: Plan,
  logKey: string,
): Promise<Move> {
  const here = tx.table(slotKey(from.slot), Flight);
  const there = tx.table(slotKey(to.slot), Flight);
  const [one, other] = await Promise.all([here.get(from.gate), there.get(to.gate)]);
  if (one === undefined || other === undefined) throw new Error(`Cannot find the flights of move ${id}`);
  // The other workers run here, so that transactions overlap as much as possible.
  await yieldToOthers();
  here.upsert({ ...one, delay: other.delay, distance: other.distance, moves: one.moves + 1 });
  there.upsert({ ...other, delay: one.delay, distance: one.distance, moves: other.moves + 1 });
  const move = { id, from: from.slot, to: to.slot };
  tx.table(logKey, Move).upsert(move);
  return move;
}
