/**
 * Single rows of a table, read and changed by key in transactions, beside row stores; whole reads of the
 * table after changes, beside unchanged Arrow data; and the memory that a table takes.
 */
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Float64, Int32, type RecordBatch, Table, Utf8 } from "apache-arrow";
import { type BenchCase, compare, type Prepared, type Subject } from "../compare.ts";
import {
  duckDbSum,
  type FlightOptions,
  flightOf,
  lmdbFlights,
  mapFlights,
  perspectiveFlights,
  sqliteFlights,
} from "../peers/flights.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { pickRows } from "../workload.ts";
import { indexBuilds, indexCases } from "./indexes.ts";
import { garbageCollector } from "./memory.ts";
import type { SuiteOptions } from "./suite.ts";

const Flight = rowType(
  { id: new Int32(), price: new Float64(), name: new Utf8(), stock: optional(new Int32()) },
  { key: "id" },
);
const KEY = "flights";

function batchOf(rows: number): RecordBatch {
  return Flight.toBatch(Array.from({ length: rows }, (_, id) => flightOf(id)));
}

async function openTable(rows: number): Promise<Khonsu> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => tx.write(KEY, batchOf(rows)));
  // The first change by key makes the index.
  await db.transact((tx) => tx.table(KEY, Flight).upsert(flightOf(0)));
  return db;
}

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

/** The same rows under a key each, as batches of `RowCodec`. */
function byKeys({ rows, changes, pick }: FlightOptions): Subject {
  return {
    name: "khonsu serializable",
    prepare: async (): Promise<Prepared> => {
      const db = await Khonsu.open({ detectLeaks: false });
      const keys = Array.from({ length: rows }, (_, id) => `${KEY}/${id}`);
      for (const [id, key] of keys.entries())
        await db.transact((tx) => tx.write(key, Flight.toBatch([flightOf(id)])));
      const next = pick();
      const once = () =>
        db.transact((tx) => {
          for (let change = 0; change < changes; change++) {
            const key = keys[next()]!;
            const flight = Flight.row(tx.read(key)!);
            flight.price++;
            tx.write(key, Flight.toBatch([flight]));
          }
        });
      const run = async (operations: number) => {
        for (let i = 0; i < operations; i++) await once();
      };
      return { run, close: () => db.close() };
    },
  };
}

/** Transactions that wait between a read and a write, with the given number open at a time. */
function waiting(rows: number, open: number): Subject {
  return {
    name: `khonsu serializable, ${open} open at a time`,
    prepare: async (): Promise<Prepared> => {
      const db = await openTable(rows);
      const next = pickRows(rows);
      const once = () =>
        db.transact(async (tx) => {
          const flights = tx.table(KEY, Flight);
          const flight = flights.get(next())!;
          await Promise.resolve();
          flight.price++;
          flights.upsert(flight);
        });
      const run = async (operations: number) => {
        for (let i = 0; i < operations; i += open) {
          await Promise.all(Array.from({ length: Math.min(open, operations - i) }, once));
        }
      };
      return { run, close: () => db.close() };
    },
  };
}

function sum(table: Table): number {
  let total = 0;
  for (const { data } of table.batches) {
    const { values } = data.children[1]!;
    for (let row = 0; row < values.length; row++) total += values[row]!;
  }
  return total;
}

function untouched(rows: number): Subject {
  return {
    name: "untouched Arrow",
    prepare: () => {
      const table = new Table([batchOf(rows)]);
      return {
        run: (operations) => {
          for (let i = 0; i < operations; i++) sum(table);
        },
      };
    },
  };
}

/** Sums a column after one row in a hundred was changed. */
function wholeReads(rows: number): Subject {
  return {
    name: "khonsu, after 1 % of the rows changed",
    prepare: async () => {
      const db = await openTable(rows);
      const next = pickRows(rows);
      for (let i = 0; i < rows / 100; i++) {
        await db.transact((tx) => tx.table(KEY, Flight).update(next(), { price: i }));
      }
      return {
        run: async (operations) => {
          for (let i = 0; i < operations; i++)
            await db.transact((tx) => sum(tx.readTable(KEY)!), { readOnly: true });
        },
        close: () => db.close(),
      };
    },
  };
}

const spoken = (rows: number) => rows.toLocaleString("en-US");

export function rowsCases(sizes: readonly number[], scale: number): BenchCase[] {
  const many = Math.ceil(50_000 * scale);
  const largest = sizes[sizes.length - 1]!;
  return [
    ...[1, 2].flatMap((changes) =>
      sizes.map((rows): BenchCase => {
        const options = { rows, changes, pick: () => pickRows(rows) };
        const what = changes === 1 ? "a row" : "two rows";
        return {
          name: `read and change ${what} of ${spoken(rows)}`,
          operations: many,
          subjects: [
            khonsu(options),
            sqliteFlights(options),
            lmdbFlights(options),
            ...(changes === 1 ? perspectiveFlights(options) : []),
            mapFlights(options),
          ],
        };
      }),
    ),
    {
      name: "read and change a row, alone and beside others",
      operations: many,
      subjects: [1, 16].map((open) => waiting(sizes[0]!, open)),
    },
    {
      name: `read and change two rows of ${spoken(sizes[0]!)}, a key each`,
      operations: many,
      subjects: [byKeys, sqliteFlights, lmdbFlights].map((subject) =>
        subject({ rows: sizes[0]!, changes: 2, pick: () => pickRows(sizes[0]!) }),
      ),
    },
    {
      name: `sum of a column of ${spoken(largest)} rows`,
      operations: Math.ceil(100 * scale),
      slice: 1,
      subjects: [wholeReads(largest), untouched(largest), duckDbSum(largest)],
    },
  ];
}

async function used(): Promise<number> {
  const collectGarbage = garbageCollector();
  for (let i = 0; i < 3; i++) {
    collectGarbage();
    await new Promise((resolve) => setImmediate(resolve));
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** The memory of a table compared with its plain columns. */
export async function memoryOfRows(rows: number): Promise<Detail[]> {
  const empty = await used();
  const batches = [batchOf(rows)];
  const plain = (await used()) - empty;
  batches.length = 0;
  await using db = await openTable(rows);
  const details: Detail[] = [];
  const note = async (changed: string) => {
    const ratio = ((await used()) - empty) / plain;
    details.push({ rows, changed, "× plain columns": Number(ratio.toPrecision(3)) });
  };
  await note("none");
  const next = pickRows(rows);
  for (let i = 0; i < rows; i++)
    await db.transact((tx) => tx.table(KEY, Flight).update(next(), { price: i }));
  await note("as many rows as there are");
  return details;
}

export async function rows({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const sizes = [1_000, 100_000, 1_000_000];
  const rounds = quick ? 3 : 7;
  // The garbage of the other cases would count as memory of the table.
  const memory = await memoryOfRows(1_000_000);
  const details = [...(await indexBuilds(1_000_000, used)), ...memory];
  const cases = [
    ...rowsCases(sizes, quick ? 0.4 : 1),
    ...indexCases(sizes.slice(1), quick ? 10_000 : 30_000),
  ];
  const measured = await compare(cases, { suite: "rows", rounds, progress });
  return {
    rows: measured,
    details,
    notes: ["Rows have an integer key, a float, text and a nullable integer, 31 bytes together."],
  };
}
