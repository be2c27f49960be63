// Simulates a queue in the embedded store. Workers wait for jobs with `retry`, and each adds to one hot row.
// Some jobs are submitted twice, and the disk is slow and may fail. No worker may run out of retries (IS-15),
// and a job that was refused as a duplicate must be on the disk (IS-12).

import { isKhonsuError, Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Int32 } from "@khonsu/core/apache-arrow";
import { asFailure, ensure, type SimulationFailure } from "../failure.ts";
import { Prng } from "../prng.ts";
import { Scheduler } from "../scheduler.ts";
import { type Plan, profileOf, type RunObservation, type RunResult, type Target } from "../target.ts";
import { Trace } from "../trace.ts";
import { SlowDisk } from "./slow-disk.ts";
import { isStop, runClients, runtimeOf } from "./store-run.ts";

export const WORKER_PROFILES = {
  idle: "jobs arrive slowly, so that all workers wait and then race for each one",
  busy: "jobs arrive at once, and many slow workers keep conflicting",
} as const;

interface Submission {
  readonly id: number;
  readonly atUs: number;
}

interface WorkersPlan extends Plan<Submission> {
  readonly options: {
    readonly workers: number;
    /** The mean durations of a body and of a write to the disk, in microseconds. */
    readonly bodyUs: number;
    readonly writeUs: number;
    /** The write at which the disk fails permanently; 0 for never. */
    readonly failsAtWrite: number;
  };
}

const Item = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
const table = (tx: Transaction, name: "submitted" | "jobs" | "done" | "total") => tx.table(name, Item);

/** Far fewer than the rounds that the workers of a busy run would need without claims. */
const RETRIES_MAX = 30;

export const workersTarget: Target<Submission, WorkersPlan> = {
  name: "workers",
  description: "the embedded store: workers that wait for jobs and write one hot row, over a failing disk",
  profiles: WORKER_PROFILES,
  plan: planWorkers,
  run,
  describePart: ({ id, atUs }) => `job ${id} at ${atUs} µs`,
};

function planWorkers(seed: string): WorkersPlan {
  const random = new Prng(`workers/${seed}`);
  const profile = profileOf(seed, WORKER_PROFILES) ?? (random.chance(0.5) ? "idle" : "busy");
  const options = {
    workers: profile === "idle" ? random.integer(2, 6) : random.integer(40, 80),
    bodyUs: random.integer(10, 2000),
    writeUs: random.integer(1, 3000),
    failsAtWrite: random.chance(0.3) ? random.integer(1, 40) : 0,
  };
  const gapUs = profile === "idle" ? 50_000 : 10;
  const parts = Array.from({ length: random.integer(100, 200) }, (_, id) => ({ id, atUs: id * gapUs }));
  const repeated = parts.filter(() => random.chance(0.3));
  return { seed, options, parts: [...parts, ...repeated] };
}

/** What the clients were told. */
interface Outcomes {
  readonly submitted: Set<number>;
  readonly done: number[];
}

async function run(plan: WorkersPlan, observation: RunObservation): Promise<RunResult> {
  const scheduler = new Scheduler();
  const trace = new Trace({ linesMax: observation.traceLinesMax });
  const random = new Prng(`workers/${plan.seed}/run`);
  const disk = new SlowDisk(scheduler, random.split("disk"), plan.options.writeUs, plan.options.failsAtWrite);
  const outcomes: Outcomes = { submitted: new Set(), done: [] };
  let failure: SimulationFailure | undefined;
  try {
    const db = await Khonsu.open({
      storage: disk,
      runtime: runtimeOf(scheduler, random),
      detectLeaks: false,
    });
    const clients = clientsOf(db, plan, { scheduler, trace, random: random.split("bodies"), outcomes });
    await runClients(
      scheduler,
      clients.map((client) => client.catch((error) => isStop(error) || Promise.reject(error))),
    );
    await checkDisk(disk, outcomes);
  } catch (error) {
    failure = asFailure(error);
  }
  return {
    steps: scheduler.steps,
    simulatedUs: scheduler.nowUs,
    faults: disk.failed ? { "disk:failed": 1 } : {},
    counts: { ok: outcomes.done.length },
    failure,
    trace: { lines: trace.lines, droppedLines: trace.droppedLines, digest: trace.digest },
  };
}

interface World {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly random: Prng;
  readonly outcomes: Outcomes;
}

function clientsOf(db: Khonsu, { parts, options }: WorkersPlan, world: World): Promise<void>[] {
  const { scheduler, trace, random, outcomes } = world;
  const sleep = (us: number) => new Promise<void>((resolve) => scheduler.after(us, resolve));
  const jobs = new Set(parts.map(({ id }) => id)).size;

  const submit = async ({ id, atUs }: Submission): Promise<void> => {
    await sleep(atUs);
    const add = (tx: Transaction) => {
      for (const name of ["submitted", "jobs"] as const) table(tx, name).insert({ id, value: 0 });
    };
    await db.transact(add).catch((error) => {
      if (!isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) throw error;
    });
    outcomes.submitted.add(id);
  };

  /** Returns the job, or undefined once all are done. */
  const take = async (tx: Transaction): Promise<number | undefined> => {
    const total = table(tx, "total").get(0)?.value ?? 0;
    if (total === jobs) return undefined;
    const [job] = table(tx, "jobs").page({ limit: 1 }).rows;
    if (job === undefined) return tx.retry();
    await sleep(random.exponential(options.bodyUs));
    table(tx, "jobs").delete(job.id);
    table(tx, "done").insert(job);
    table(tx, "total").upsert({ id: 0, value: total + 1 });
    return job.id;
  };

  const work = async (worker: number): Promise<void> => {
    for (;;) {
      const id = await db.transact(take, { maxRetries: RETRIES_MAX });
      if (id === undefined) return;
      outcomes.done.push(id);
      trace.add(scheduler.nowUs, undefined, () => `worker ${worker} has done job ${id}`);
    }
  };

  return [...parts.map(submit), ...Array.from({ length: options.workers }, (_, worker) => work(worker))];
}

async function checkDisk(disk: SlowDisk, { submitted, done }: Outcomes): Promise<void> {
  await using db = await Khonsu.open({ storage: disk.contents, detectLeaks: false });
  using tx = db.begin({ readOnly: true });
  ensure(new Set(done).size === done.length, "taken-twice", () => `The workers have done ${done.join()}`);
  for (const [name, ids] of [
    ["submitted", submitted],
    ["done", done],
  ] as const)
    for (const id of ids)
      ensure(table(tx, name).get(id) !== undefined, "durability", () => `Job ${id} was ${name}, but is lost`);
  const [total, count] = [table(tx, "total").get(0)?.value ?? 0, table(tx, "done").count()];
  ensure(total === count, "lost-update", () => `The total is ${total} after ${count} jobs`);
}
