/**
 * Starts the jobs that are due, on the routes of which it is told. It keeps one timer for all routes, and
 * reads a route's table only if a job may be due there. Nothing here decides whether a job commits (AP-38),
 * so any number of runners may serve a route.
 */
import { isKhonsuError } from "@khonsu/core";
import { CallError } from "../errors.ts";
import { SERIALIZABLE } from "../execution/call.ts";
import { CLOSING_MS } from "./action-attempt.ts";
import { type DueJobs, readDueJobs } from "./due-jobs.ts";
import { JobSlots } from "./job-slots.ts";
import type { JobControl, JobSteps } from "./job-steps.ts";
import type { DueJob } from "./job-table.ts";
import { addRecurringJobs, missingRecurringJobs } from "./recurring.ts";

export interface JobRunnerOptions {
  /** Whether the jobs of this route are still this runner's. Default: all are. */
  readonly isOwn?: (route: string) => boolean;
  /** Whether the runner is told of each commit that changes a job table. Otherwise it notes its own jobs. */
  readonly isTold?: boolean;
  /** Default: the app's wall clock. */
  readonly now?: () => number;
  /** If given, the runner reports a failure of the store in place of trying again. */
  readonly onFailure?: (error: unknown) => void;
}

/** The tables that are read at a time. */
const READS_MAX = 8;
/** A change of a table is followed after this many milliseconds, so a busy route is not read for each. */
const CHANGE_MS = 10;
/** The pause after a failure of the store, in milliseconds. */
const RETRY_MS = 1000;
/** A table with jobs is read at least this often, because the wall clock may jump. */
const WAIT_MAX_MS = 60_000;

export class JobRunner {
  /** The version of the app that runs the jobs from now on. Those that are running end on their own. */
  steps: JobSteps;
  readonly #options: JobRunnerOptions;
  readonly #control: Pick<JobControl, "now" | "onAdded">;
  readonly #mutations: JobSlots;
  readonly #actions: JobSlots;
  /** When each route has to be read, by the runtime's clock. */
  readonly #wakeAt = new Map<string, number>();
  /** The routes that have to be read now, and those that are being read. */
  readonly #stale = new Set<string>();
  readonly #reading = new Set<string>();
  /** By function, the routes whose due jobs wait for a slot. They take turns in this order. */
  readonly #waiting = new Map<string, Set<string>>();
  /** By the id and the route of each job that is running. They are aborted when the runner closes. */
  readonly #running = new Map<string, AbortController>();
  readonly #listeners = new Set<() => void>();
  #timer: { readonly at: number; readonly cancel: () => void } | undefined = undefined;
  #cancelContinue: (() => void) | undefined = undefined;
  #isClosed = false;

  constructor(steps: JobSteps, options: JobRunnerOptions = {}) {
    const { limits, wallClock } = steps.environment;
    this.steps = steps;
    this.#options = options;
    this.#mutations = new JobSlots(limits.jobsMax);
    this.#actions = new JobSlots(limits.actionsMax);
    this.#control = { now: options.now ?? wallClock, onAdded: options.isTold ? undefined : this.expect };
  }

  /** A job of this route is due at this time, in milliseconds since 1970. */
  readonly expect = (route: string, dueAt: number): void => {
    const waitMs = dueAt - this.#control.now();
    if (waitMs > 0) this.#wakeAfter(route, Math.min(waitMs, WAIT_MAX_MS));
    else this.read(route);
  };

  /** The job table of this route has changed. */
  onChange(route: string): void {
    this.#wakeAfter(route, CHANGE_MS);
  }

  read(route: string): void {
    this.#stale.add(route);
    this.#continueSoon();
  }

  /** Resolves once no job runs or is known to be due. */
  whenIdle(): Promise<void> {
    return this.#until(
      () => this.#running.size + this.#stale.size + this.#reading.size + this.#waiting.size === 0,
    );
  }

  /** Starts no further job, and aborts the actions. If there are any, it returns a promise of their end. */
  close(): Promise<void> | undefined {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#cancelContinue?.();
    for (const controller of this.#running.values()) controller.abort();
    if (this.#actions.isIdle) return undefined;
    // Each action ends within this time, and then needs a commit.
    return new Promise((resolve) => {
      const cancel = this.steps.environment.runtime.schedule(2 * CLOSING_MS, resolve);
      void this.#until(() => this.#actions.isIdle)
        .then(resolve)
        .then(cancel);
    });
  }

  #until(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (holds() && this.#listeners.delete(check)) resolve();
      };
      this.#listeners.add(check);
      check();
    });
  }

  #wakeAfter(route: string, milliseconds: number): void {
    const at = this.steps.environment.runtime.now() + milliseconds;
    if (at >= (this.#wakeAt.get(route) ?? Number.POSITIVE_INFINITY)) return;
    this.#wakeAt.set(route, at);
    this.#setTimer(at);
  }

  #setTimer(at: number): void {
    if (this.#isClosed || at >= (this.#timer?.at ?? Number.POSITIVE_INFINITY)) return;
    const { runtime } = this.steps.environment;
    this.#timer?.cancel();
    this.#timer = { at, cancel: runtime.schedule(Math.max(1, Math.ceil(at - runtime.now())), this.#onTimer) };
  }

  readonly #onTimer = (): void => {
    const now = this.steps.environment.runtime.now();
    let next = Number.POSITIVE_INFINITY;
    for (const [route, at] of this.#wakeAt) {
      if (at > now) next = Math.min(next, at);
      else {
        this.#wakeAt.delete(route);
        this.read(route);
      }
    }
    this.#timer = undefined;
    this.#setTimer(next);
  };

  /** The jobs of one batch end in the same turn, and cause one read. */
  #continueSoon(): void {
    for (const listener of this.#listeners) listener();
    if (!this.#isClosed) this.#cancelContinue ??= this.steps.environment.nextTurn(this.#continue);
  }

  readonly #continue = (): void => {
    this.#cancelContinue = undefined;
    for (const [name, [first]] of this.#waiting)
      if (this.#slotsOf(name).roomFor(name) > 0 && !this.#reading.has(first!)) this.#stale.add(first!);
    for (const route of this.#stale) {
      if (this.#reading.size >= READS_MAX) break;
      if (!this.#reading.has(route)) void this.#visit(route);
    }
    // An idle runner must not keep its process alive.
    if (this.#wakeAt.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  };

  async #visit(route: string): Promise<void> {
    this.#stale.delete(route);
    this.#wakeAt.delete(route);
    this.#reading.add(route);
    const due = await this.#readTable(route);
    this.#reading.delete(route);
    for (const name of this.#waiting.keys()) if (!due?.byFunction.has(name)) this.#stopWaiting(name, route);
    if (due !== undefined && !this.#isClosed) this.#startAll(route, due);
    this.#continueSoon();
  }

  /** Undefined if the table is another runner's, or cannot be read. */
  async #readTable(route: string): Promise<DueJobs | undefined> {
    const { app, environment, store } = this.steps;
    const limitOf = (name: string): number => {
      const slots = this.#slotsOf(name);
      const [first = route] = this.#waiting.get(name) ?? [];
      // The rows of the jobs that are running are still due.
      return first === route && slots.roomFor(name) > 0 ? slots.roomFor(name) + slots.countOf(name) + 1 : 0;
    };
    const timeout = environment.limits.timeoutMs;
    const options = { isolation: "repeatable-read", readOnly: true, timeout } as const;
    try {
      if (this.#options.isOwn?.(route) === false) return undefined;
      const { due, missing } = await store.transact(
        async (tx) => ({
          due: await readDueJobs(tx, route, this.#control.now(), limitOf),
          missing: await missingRecurringJobs(tx, app, route),
        }),
        options,
      );
      if (missing !== undefined) {
        await store.transact((tx) => addRecurringJobs(tx, missing, environment), {
          ...SERIALIZABLE,
          timeout,
        });
        this.read(route);
      }
      return due;
    } catch (error) {
      if (this.#options.onFailure !== undefined) this.#options.onFailure(error);
      else if (isKhonsuError(error, "KHONSU_STORE_CLOSED")) void this.close();
      else if (!this.#isClosed) environment.onEvent({ kind: "storeFailed", error });
      this.#wakeAfter(route, RETRY_MS);
      return undefined;
    }
  }

  #startAll(route: string, { byFunction, nextAt }: DueJobs): void {
    for (const [name, { hasMore, jobs }] of byFunction) {
      const slots = this.#slotsOf(name);
      const fresh = jobs.filter(({ id }) => !this.#running.has(`${id} ${route}`));
      const room = slots.roomFor(name);
      for (const job of fresh.slice(0, room)) void this.#run(route, job, slots.take(name));
      // The route has had its turn.
      if (jobs.length > 0) this.#stopWaiting(name, route);
      if (hasMore || fresh.length > room)
        this.#waiting.set(name, (this.#waiting.get(name) ?? new Set<string>()).add(route));
    }
    if (nextAt < Number.POSITIVE_INFINITY) this.expect(route, nextAt);
  }

  #stopWaiting(name: string, route: string): void {
    const routes = this.#waiting.get(name);
    if (routes?.delete(route) && routes.size === 0) this.#waiting.delete(name);
  }

  async #run(route: string, job: DueJob, freeSlot: () => void): Promise<void> {
    const key = `${job.id} ${route}`;
    const closing = new AbortController();
    const pause = () => this.#pause(closing.signal);
    this.#running.set(key, closing);
    await this.steps.run(route, job, { ...this.#control, signal: closing.signal, pause });
    this.#running.delete(key);
    freeSlot();
    this.read(route);
  }

  #pause(signal: AbortSignal): Promise<boolean> {
    this.#options.onFailure?.(new CallError("KHONSU_UNAVAILABLE", "A step of a job could not be committed"));
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener("abort", end);
        resolve(!signal.aborted);
      };
      const cancel = this.steps.environment.runtime.schedule(RETRY_MS, end);
      if (signal.aborted) end();
      else signal.addEventListener("abort", end);
    });
  }

  #slotsOf(name: string): JobSlots {
    return this.steps.functionOf(name)?.kind === "action" ? this.#actions : this.#mutations;
  }
}
