/**
 * The jobs of an app that `startApp` runs. Such an app learns of its own jobs when they commit. It finds
 * those of other threads and processes, which may have ended, by listing the store's tables now and then.
 */
import { isKhonsuError, type Runtime, systemRuntime } from "@khonsu/core";
import { isOutage } from "../execution/call.ts";
import { JobRunner } from "./job-runner.ts";
import type { JobSteps } from "./job-steps.ts";
import { routesWithJobs } from "./job-table.ts";
import type { AddedJob } from "./job-writer.ts";
import { partitionRoutesOf } from "./partition-jobs.ts";

/** The pause between two listings, in milliseconds. */
const LISTING_MS = 10_000;
/** In a store with very many keys the pause grows, to this many times the duration of a listing. */
const PAUSE_PER_LISTING = 200;

export class StoreJobs {
  readonly onAdded: (job: AddedJob) => void;
  readonly #runner: JobRunner;
  #cancel = (): void => {};
  #isClosed = false;

  constructor(steps: JobSteps) {
    this.#runner = new JobRunner(steps);
    this.onAdded = ({ dueAt, route }) => this.#runner.expect(route, +dueAt);
    this.#readPartitions();
    void this.#list();
  }

  /** Like that of `JobRunner`. */
  close(): Promise<void> | undefined {
    this.#isClosed = true;
    this.#cancel();
    return this.#runner.close();
  }

  readonly #list = async (): Promise<void> => {
    const { steps } = this.#runner;
    const { limits, onEvent, runtime } = steps.environment;
    const startedAt = runtime.now();
    let pauseMs = LISTING_MS;
    try {
      for (const route of await routesWithJobs(steps.store, limits.timeoutMs)) this.#runner.read(route);
      // A listing that has waited for a shard says nothing about its cost.
      pauseMs = Math.min(Math.max(pauseMs, PAUSE_PER_LISTING * (runtime.now() - startedAt)), 30 * LISTING_MS);
    } catch (error) {
      if (isKhonsuError(error, "KHONSU_STORE_CLOSED")) return void this.close();
      if (!this.#isClosed && !isOutage(error)) onEvent({ kind: "storeFailed", error });
      this.#readPartitions();
    }
    if (!this.#isClosed) this.#cancel = scheduleInBackground(runtime, pauseMs, this.#list);
  };

  /** AP-59: a listing needs every shard, whereas these routes are known. */
  #readPartitions(): void {
    const { app, store } = this.#runner.steps;
    if (store.shardOf !== undefined) for (const route of partitionRoutesOf(app)) this.#runner.read(route);
  }
}

/** The timer does not keep the process alive, so a script that has no job left ends without `close`. */
function scheduleInBackground(runtime: Runtime, milliseconds: number, run: () => void): () => void {
  if (runtime !== systemRuntime) return runtime.schedule(milliseconds, run);
  const timer = setTimeout(run, milliseconds);
  (timer as unknown as { unref?(): void }).unref?.();
  return () => clearTimeout(timer);
}
