/** Two rows read and changed in one thread, beside row stores: the baseline of the suite `threads`. */
import type { BenchCase, Prepared, Subject } from "../compare.ts";
import { type FlightOptions, lmdbFlights, mapFlights, sqliteFlights } from "../peers/flights.ts";
import { pickRows } from "../workload.ts";
import { Flight, KEY, openTable } from "./whole-table.ts";

function khonsu({ rows, changes, pick }: FlightOptions): Subject {
  return {
    name: "khonsu serializable",
    prepare: async (): Promise<Prepared> => {
      const db = await openTable(rows);
      const next = pick();
      const once = () =>
        db.transact((tx) => {
          const flights = tx.table(KEY, Flight);
          for (let change = 0; change < changes; change++) {
            const flight = flights.get(next())!;
            flight.price++;
            flights.upsert(flight);
          }
        });
      const run = async (operations: number) => {
        for (let i = 0; i < operations; i++) await once();
      };
      return { run, close: () => db.close() };
    },
  };
}

export function twoRowsCases(sizes: readonly number[], scale: number): BenchCase[] {
  return sizes.map((rows) => ({
    name: `read and change two rows of ${rows.toLocaleString("en-US")}`,
    operations: Math.ceil(50_000 * scale),
    subjects: [khonsu, sqliteFlights, lmdbFlights, mapFlights].map((subject) =>
      subject({ rows, changes: 2, pick: () => pickRows(rows) }),
    ),
  }));
}
