/** All flights as one table. Rescheduling exchanges departure times, so the other columns stay shared. */
import { type Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Int32, type RecordBatch } from "@khonsu/core/apache-arrow";
import { Flight, flightColumns, movesTo, SLOT_COUNT, slotOf } from "../flights.ts";
import type { Random } from "../random.ts";

export const TIMETABLE = "flights";
export const COUNTERS = "counters";
/** The moves that a thread has committed. */
export const Counter = rowType({ thread: new Int32(), moves: new Int32() }, { key: "thread" });
export const CANDIDATES = 24;

/** The transactions of one thread. */
export interface ThreadWork {
  readonly thread: number;
  readonly flights: number;
  readonly random: Random;
  /** The acknowledged commits of each thread. Shared memory keeps the count of a terminated one. */
  readonly acknowledged: Int32Array;
}

/** Reschedules random flights, one transaction at a time, for as long as `isRunning` returns true. */
export async function reschedule(db: Khonsu, work: ThreadWork, isRunning: () => boolean): Promise<void> {
  const { thread, flights, random, acknowledged } = work;
  do {
    const gate = random.integer(0, flights - 1);
    const first = random.integer(0, flights - CANDIDATES);
    if (gate >= first && gate < first + CANDIDATES) continue;
    await db.transact((tx) => exchangeDepartures(tx, thread, gate, first));
    Atomics.add(acknowledged, thread, 1);
  } while (isRunning());
}

/** Swaps the departure of a flight with that of the candidate with the most similar distance. */
function exchangeDepartures(tx: Transaction, thread: number, gate: number, firstCandidate: number): void {
  const flights = tx.table(TIMETABLE, Flight);
  const flight = flights.get(gate)!;
  let best = flights.get(firstCandidate)!;
  for (let i = 1; i < CANDIDATES; i++) {
    const other = flights.get(firstCandidate + i)!;
    if (Math.abs(other.distance - flight.distance) < Math.abs(best.distance - flight.distance)) best = other;
  }
  [flight.time, best.time] = [best.time, flight.time];
  flight.moves++;
  best.moves++;
  flights.upsert(flight);
  flights.upsert(best);
  const counters = tx.table(COUNTERS, Counter);
  const counter = counters.get(thread)!;
  counter.moves++;
  counters.upsert(counter);
}

export interface Analysis {
  /** The number of departures in each slot, which no exchange changes. */
  readonly departures: string;
  readonly worstSlot: number;
  /** Whether the flights have moved as often as the counters say. */
  readonly isWhole: boolean;
  readonly movesByThread: readonly number[];
  readonly areColumnsShared: boolean;
}

export function analyse(tx: Transaction): Analysis {
  const flights: RecordBatch = tx.read(TIMETABLE)!;
  const { delay, time } = flightColumns(flights);
  const departures = new Int32Array(SLOT_COUNT);
  const delays = new Float64Array(SLOT_COUNT);
  for (let row = 0; row < time.length; row++) {
    const slot = slotOf(time[row]!);
    departures[slot]!++;
    delays[slot]! += delay[row]!;
  }
  const counters = tx.read(COUNTERS)!;
  return {
    departures: departures.join(),
    worstSlot: delays.indexOf(Math.max(...delays)),
    isWhole: movesTo(flights) === 2 * movesTo(counters),
    movesByThread: [...counters.getChild("moves")!],
    areColumnsShared: delay.buffer instanceof SharedArrayBuffer,
  };
}
