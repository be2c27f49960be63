/** Takes jobs until none is left. */
import { workerData } from "node:worker_threads";
import { SharedKhonsu } from "@khonsu/threads";
import { Job, Result } from "./jobs.ts";

function isPrime(number: number): boolean {
  for (let divisor = 2; divisor * divisor <= number; divisor++) if (number % divisor === 0) return false;
  return number > 1;
}

await using db = await SharedKhonsu.join(workerData);

for (;;) {
  const open = await db.transact((tx) => [...tx.table("jobs", Job).rows()], { readOnly: true });
  const job = open[Math.floor(Math.random() * open.length)];
  if (job === undefined) break;
  // One transaction removes the job and stores its result. If this thread dies first, the job is still there.
  // If two threads pick the same job, one conflicts, runs its body again, and finds the job gone.
  await db.transact((tx) => {
    const jobs = tx.table("jobs", Job);
    if (jobs.get(job.from) === undefined) return;
    jobs.delete(job.from);
    let primes = 0;
    for (let number = job.from; number < job.to; number++) if (isPrime(number)) primes++;
    tx.table("results", Result).insert({ from: job.from, primes });
  });
}
