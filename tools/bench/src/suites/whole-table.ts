/** Whole reads of a table after changes, beside unchanged Arrow data, and the memory that a table takes. */
import { Khonsu, optional, rowType } from "@khonsu/core";
import { Float64, Int32, type RecordBatch, Table, Utf8 } from "apache-arrow";
import type { BenchCase, Subject } from "../compare.ts";
import { duckDbSum, flightOf } from "../peers/flights.ts";
import type { Detail } from "../report/row.ts";
import { usedBytes } from "../used-bytes.ts";
import { pickRows } from "../workload.ts";

export const Flight = rowType(
  { id: new Int32(), price: new Float64(), name: new Utf8(), stock: optional(new Int32()) },
  { key: "id" },
);
export const KEY = "flights";

function batchOf(rows: number): RecordBatch {
  return Flight.toBatch(Array.from({ length: rows }, (_, id) => flightOf(id)));
}

export async function openTable(rows: number): Promise<Khonsu> {
  const db = await Khonsu.open({ detectLeaks: false });
  await db.transact((tx) => tx.write(KEY, batchOf(rows)));
  // The first change by key makes the index.
  await db.transact((tx) => tx.table(KEY, Flight).upsert(flightOf(0)));
  return db;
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

export function sumCase(rows: number, operations: number): BenchCase {
  return {
    name: `sum of a column of ${rows.toLocaleString("en-US")} rows`,
    operations,
    slice: 1,
    subjects: [wholeReads(rows), untouched(rows), duckDbSum(rows)],
  };
}

/** The memory of a table compared with its plain columns. */
export async function memoryOfRows(rows: number): Promise<Detail[]> {
  const empty = await usedBytes();
  const batches = [batchOf(rows)];
  const plain = (await usedBytes()) - empty;
  batches.length = 0;
  await using db = await openTable(rows);
  const details: Detail[] = [];
  const note = async (changed: string) => {
    const ratio = ((await usedBytes()) - empty) / plain;
    details.push({ rows, changed, "× plain columns": Number(ratio.toPrecision(3)) });
  };
  await note("none");
  const next = pickRows(rows);
  for (let i = 0; i < rows; i++)
    await db.transact((tx) => tx.table(KEY, Flight).update(next(), { price: i }));
  await note("as many rows as there are");
  return details;
}
