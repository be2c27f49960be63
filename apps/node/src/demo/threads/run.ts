/**
 * The demo on worker threads. One thread reschedules flights, then several do, and its fault is a thread that
 * is terminated. All flights are one table here, which the main thread also analyses in between.
 */
import { setTimeout as sleep, setImmediate as yieldToEvents } from "node:timers/promises";
import { SharedKhonsu } from "@khonsu/threads";
import { type Check, check } from "../check.ts";
import { Flight, flightBatch } from "../flights.ts";
import { readFlights } from "../load.ts";
import type { DemoOptions } from "../options.ts";
import { Random } from "../random.ts";
import { Reschedulers } from "./reschedulers.ts";
import { type Analysis, analyse, COUNTERS, Counter, reschedule, TIMETABLE } from "./timetable.ts";

export interface ThreadsResults {
  readonly kind: "threads";
  readonly checks: readonly Check[];
  readonly commitsPerSecond: { readonly oneThread: number; readonly allThreads: number };
  readonly commits: number;
  readonly analyses: { readonly count: number; readonly wrong: number; readonly last: Analysis };
  readonly terminated: {
    readonly acknowledged: number;
    readonly committed: number;
    /** The commits of the other threads afterwards. */
    readonly commitsAfter: number;
  };
}

const ANALYSIS_PAUSE_MS = 100;
/** The shares of the run time. Each rate is measured after a warm-up. */
const SHARE = { warmUp: 0.15, measurement: 0.225, afterTermination: 0.1 };

export async function run({ workers, seconds, rows, seed, progress }: DemoOptions): Promise<ThreadsResults> {
  await using db = await SharedKhonsu.open({ maxThreads: workers });
  progress.begin("Loading flights");
  await load(db, rows, workers);
  const { departures } = await db.transact(analyse);
  await using threads = new Reschedulers(workers, { handle: db.handle, flights: rows, seed });
  let [count, wrong] = [0, 0];
  const own = {
    thread: 0,
    flights: rows,
    random: new Random(seed).split(0),
    acknowledged: threads.acknowledged,
  };
  const work = async (milliseconds: number) => {
    const end = performance.now() + milliseconds;
    await reschedule(db, own, () => performance.now() < end);
    await yieldToEvents();
  };

  /** Runs for a share of the run time and until a commit. Returns the commits per second. */
  const observe = async (share: number, between: (milliseconds: number) => Promise<void> = work) => {
    const [from, before] = [performance.now(), threads.commits];
    do {
      await between(ANALYSIS_PAUSE_MS);
      const seen = await db.transact(analyse, { readOnly: true });
      count++;
      if (seen.departures !== departures || !seen.isWhole) wrong++;
    } while (performance.now() - from < 1000 * share * seconds || threads.commits === before);
    return (1000 * (threads.commits - before)) / (performance.now() - from);
  };
  const measure = () => observe(SHARE.warmUp).then(() => observe(SHARE.measurement));

  progress.begin("Rescheduling in one thread");
  const oneThread = await measure();
  progress.begin(`Rescheduling in ${workers} threads, then terminating one`);
  await threads.growTo(workers);
  const { allThreads, victim, commitsBefore } = await threads.runDuring(async () => {
    // The main thread pauses, which leaves a core for compiling the code of the new threads.
    await observe(SHARE.warmUp, sleep);
    while (threads.acknowledged.includes(0)) await observe(0, sleep);
    const result = { allThreads: await measure(), victim: await threads.terminateLast() };
    const commitsBefore = threads.commits;
    await observe(SHARE.afterTermination);
    return { ...result, commitsBefore };
  });

  const last = await db.transact(analyse, { readOnly: true });
  const { acknowledged, commits } = threads;
  const commitsAfter = commits - commitsBefore;
  const checks = [
    check("Every analysis saw a consistent timetable", wrong === 0, `${wrong} of ${count} were wrong`),
    check("The other threads continued after the termination", commitsAfter > 0, "no commit followed"),
    ...finalChecks(last, departures, acknowledged, victim),
  ];
  return {
    kind: "threads",
    checks,
    commitsPerSecond: { oneThread, allThreads },
    commits,
    analyses: { count, wrong, last },
    terminated: { acknowledged: acknowledged[victim]!, committed: last.movesByThread[victim]!, commitsAfter },
  };
}

function load(db: SharedKhonsu, rows: number, threads: number): Promise<void> {
  const slots = readFlights(rows);
  const flights = flightBatch({
    delay: Int16Array.from(slots.flatMap(({ delay }) => [...delay])),
    distance: Int16Array.from(slots.flatMap(({ distance }) => [...distance])),
    time: Float32Array.from(slots.flatMap(({ time }) => [...time])),
  });
  return db.transact((tx) => {
    tx.write(TIMETABLE, flights);
    tx.defineTable(TIMETABLE, Flight);
    for (let thread = 0; thread < threads; thread++) tx.table(COUNTERS, Counter).upsert({ thread, moves: 0 });
  });
}

function finalChecks(last: Analysis, departures: string, acknowledged: Int32Array, victim: number): Check[] {
  // The terminated thread may have committed once more than it could count.
  const isRight = (moves: number, thread: number) =>
    moves === acknowledged[thread] || (thread === victim && moves === acknowledged[thread]! + 1);
  const found = `committed ${last.movesByThread.join(", ")}; acknowledged ${acknowledged.join(", ")}`;
  return [
    check("Every acknowledged move is present once", last.movesByThread.every(isRight), found),
    check("No move is partially applied", last.isWhole, "the flights and the counters disagree"),
    check("Every slot has as many departures as before", last.departures === departures, last.departures),
  ];
}
