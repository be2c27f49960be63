/**
 * The jobs of an app that `startApp` runs. Such an app learns of its own jobs when they commit. It finds
 * those of other threads and processes, which may have ended, by listing the store's tables now and then.
 */
import { isKhonsuError, type Runtime, systemRuntime } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { isOutage } from "../execution/call.ts";
import { JobRunner } from "./job-runner.ts";
import type { JobSteps } from "./job-steps.ts";
import { listJobTables, routeOfJobTable } from "./job-table.ts";

/** The pause between two listings, in milliseconds. */
const LISTING_MS = 10_000;
/** In a store with very many keys the pause grows, to this many times the duration of a listing. */
const PAUSE_PER_LISTING = 200;

export class StoreJobs {
  readonly onAdded: (route: string, dueAt: number) => void;
  readonly #runner: JobRunner;
  #cancel = (): void => {};
  #isClosed = false;

  constructor(steps: JobSteps) {
    this.#runner = new JobRunner(steps);
    this.onAdded = this.#runner.expect;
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
    const { onEvent, runtime } = steps.environment;
    const startedAt = runtime.now();
    let pauseMs = LISTING_MS;
    try {
      for (const route of await routesWithJobs(steps)) this.#runner.read(route);
      // A listing that has waited for a shard says nothing about its cost.
      pauseMs = Math.min(Math.max(pauseMs, PAUSE_PER_LISTING * (runtime.now() - startedAt)), 30 * LISTING_MS);
    } catch (error) {
      if (isKhonsuError(error, "KHONSU_STORE_CLOSED")) return void this.close();
      if (!this.#isClosed && !isOutage(error)) onEvent({ kind: "storeFailed", error });
    }
    if (!this.#isClosed) this.#cancel = scheduleInBackground(runtime, pauseMs, this.#list);
  };
}

/** Runs the jobs that are due by the time, with a clock that stands still at it. */
export async function runDueJobs(steps: JobSteps, time: number): Promise<void> {
  const routes = await routesWithJobs(steps);
  let runner: JobRunner | undefined;
  try {
    await new Promise<void>((resolve, onFailure) => {
      runner = new JobRunner(steps, { now: () => time, onFailure });
      for (const route of routes) runner.read(route);
      void runner.whenIdle().then(resolve);
    });
  } finally {
    await runner?.close();
  }
}

async function routesWithJobs({ environment, store }: JobSteps): Promise<string[]> {
  const options = {
    isolation: "repeatable-read",
    readOnly: true,
    timeout: environment.limits.timeoutMs,
  } as const;
  const keys = await store.transact(async (tx) => {
    const found = internalsOf(tx).findKeys?.((key) => routeOfJobTable(key) !== undefined);
    return found ?? (await listJobTables(tx)).map(({ key }) => key);
  }, options);
  return keys.flatMap((key) => routeOfJobTable(key) ?? []);
}

/** The timer does not keep the process alive, so a script that has no job left ends without `close`. */
function scheduleInBackground(runtime: Runtime, milliseconds: number, run: () => void): () => void {
  if (runtime !== systemRuntime) return runtime.schedule(milliseconds, run);
  const timer = setTimeout(run, milliseconds);
  (timer as unknown as { unref?(): void }).unref?.();
  return () => clearTimeout(timer);
}
