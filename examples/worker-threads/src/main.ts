/** Creates jobs, starts two workers, and waits inside a transaction until all results are there. */
import { Worker } from "node:worker_threads";
import { check } from "@khonsu/core";
import { SharedKhonsu } from "@khonsu/threads";
import { JOBS, Job, Result } from "./jobs.ts";

const SIZE = 25_000;

// The store is in memory and is never closed: closing it would also end it for the workers.
const db = await SharedKhonsu.open();
await db.transact((tx) => {
  tx.defineTable("results", Result);
  for (let job = 0; job < JOBS; job++)
    tx.table("jobs", Job).insert({ from: job * SIZE, to: (job + 1) * SIZE });
});

for (let i = 0; i < 2; i++) new Worker(new URL("./worker.ts", import.meta.url), { workerData: db.handle });

const primes = await db.transact((tx) => {
  const results = [...tx.table("results", Result).rows()];
  check(tx, results.length === JOBS);
  return results.reduce((sum, result) => sum + result.primes, 0);
});
console.log(`${primes} primes below ${JOBS * SIZE}`);
