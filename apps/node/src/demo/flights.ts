/**
 * The columns and keys of the flights. A day has 96 slots of a quarter of an hour. The flights that depart in
 * one slot are the table of one key, and each has its own gate in that slot.
 */
import { rowType } from "@khonsu/core";
import { Float32, Int16, Int32, makeData, RecordBatch, Struct } from "@khonsu/core/apache-arrow";

export const SLOT_COUNT = 96;
export const FLIGHTS_PREFIX = "flights/";

/** The key of a slot, such as `flights/07:45`. */
export function slotKey(slot: number): string {
  const hour = String(Math.floor(slot / 4)).padStart(2, "0");
  const minute = String((slot % 4) * 15).padStart(2, "0");
  return `${FLIGHTS_PREFIX}${hour}:${minute}`;
}

/** @param time hours since midnight, at least 0 and below 24 */
export function slotOf(time: number): number {
  return Math.floor(time * 4);
}

export interface FlightColumns {
  /** The delay in minutes. */
  readonly delay: Int16Array;
  /** The distance in miles. */
  readonly distance: Int16Array;
  /** The departure in hours since midnight. */
  readonly time: Float32Array;
}

/** `moves` counts how often a flight came to the gate from another slot. */
export const Flight = rowType(
  { gate: new Int32(), time: new Float32(), delay: new Int16(), distance: new Int16(), moves: new Int32() },
  { key: "gate" },
);

/** The flights of a slot, with gates numbered from 0. */
export function flightBatch({ delay, distance, time }: FlightColumns): RecordBatch {
  const { length } = delay;
  const { schema } = Flight;
  const children = [
    makeData({ type: new Int32(), data: Int32Array.from(delay, (_, gate) => gate) }),
    makeData({ type: new Float32(), data: time }),
    makeData({ type: new Int16(), data: delay }),
    makeData({ type: new Int16(), data: distance }),
    makeData({ type: new Int32(), data: new Int32Array(length) }),
  ];
  return new RecordBatch(schema, makeData({ type: new Struct(schema.fields), length, children }));
}

/** The columns of a batch of flights. They are not copied and must not be changed. */
export function flightColumns(batch: RecordBatch): FlightColumns {
  const column = (name: string) => batch.getChild(name)?.toArray();
  return { delay: column("delay"), distance: column("distance"), time: column("time") };
}

/** How often flights came to the slot with this batch. */
export function movesTo(batch: RecordBatch): number {
  return sum(batch.getChild("moves")!.toArray());
}

/**
 * The values that rescheduling must not change: the number of flights, and two checksums over their columns.
 */
export interface Totals {
  readonly flights: number;
  readonly distance: number;
  readonly delay: number;
}

export const NO_FLIGHTS: Totals = { flights: 0, distance: 0, delay: 0 };

export function addFlights(totals: Totals, batch: RecordBatch): Totals {
  const { delay, distance } = flightColumns(batch);
  return {
    flights: totals.flights + batch.numRows,
    distance: totals.distance + sum(distance),
    delay: totals.delay + sum(delay),
  };
}

export function areEqual(a: Totals, b: Totals): boolean {
  return a.flights === b.flights && a.distance === b.distance && a.delay === b.delay;
}

export function describeTotals({ flights, distance, delay }: Totals): string {
  return `${flights} flights, ${distance} miles, ${delay} minutes of delay`;
}

function sum(values: Int16Array | Int32Array): number {
  let total = 0;
  for (let row = 0; row < values.length; row++) total += values[row]!;
  return total;
}
