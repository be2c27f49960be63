/** The runs of jobs on this node, and the stored jobs in the shards that it leads. */
import { Counter, Gauge, type Registry } from "prom-client";

export interface JobCounts {
  /** Of the function. */
  readonly name: string;
  /** The jobs that have not ended, and those of them that are due. */
  readonly waiting: number;
  readonly due: number;
  readonly failed: number;
  /** 0 if no job is due. */
  readonly oldestDueMs: number;
}

type Result = "ok" | "error" | "failed";

export class JobMetrics {
  readonly #runs: Counter<"function" | "result">;
  readonly #stored: Gauge<"function" | "state">;
  readonly #oldestDue: Gauge<"function">;
  /** The runs since the last scrape, by function. Labels would cost as much as a small job. */
  readonly #unflushed = new Map<string, Record<Result, number>>();

  constructor(registers: Registry[]) {
    this.#runs = new Counter({
      name: "khonsu_job_runs_total",
      help: "Runs of jobs on this node, by function and result.",
      labelNames: ["function", "result"],
      registers,
    });
    this.#stored = new Gauge({
      name: "khonsu_jobs",
      help: "Stored jobs in the shards that this node leads, by function and state.",
      labelNames: ["function", "state"],
      registers,
    });
    this.#oldestDue = new Gauge({
      name: "khonsu_job_oldest_due_seconds",
      help: "How long the oldest due job of a function has been waiting, in the shards that this node leads.",
      labelNames: ["function"],
      registers,
    });
  }

  onRun(name: string, result: Result): void {
    if (!this.#unflushed.has(name)) this.#unflushed.set(name, { ok: 0, error: 0, failed: 0 });
    this.#unflushed.get(name)![result]++;
  }

  setCounts(all: readonly JobCounts[]): void {
    this.#stored.reset();
    this.#oldestDue.reset();
    for (const counts of all) {
      for (const state of ["waiting", "due", "failed"] as const)
        this.#stored.set({ function: counts.name, state }, counts[state]);
      this.#oldestDue.set({ function: counts.name }, counts.oldestDueMs / 1000);
    }
  }

  /** Must be called before the metrics are read. */
  flush(): void {
    for (const [name, results] of this.#unflushed)
      for (const [result, count] of Object.entries(results))
        this.#runs.inc({ function: name, result }, count);
    this.#unflushed.clear();
  }
}
