/**
 * Starts the jobs that are due, on the routes of which it is told. It keeps one timer for all routes, and
 * reads a route's table only if a job may be due there. Nothing here decides whether a job commits (AP-38),
 * so any number of runners may serve a route.
 */
import { isKhonsuError } from "@khonsu/core";
import { EarliestTimer, pauseUnlessAborted } from "@khonsu/core/internal";
import { CallError } from "../errors.ts";
import { SERIALIZABLE } from "../execution/call.ts";
import { CLOSING_MS } from "./action-attempt.ts";
import { type DueJobs, readDueJobs } from "./due-jobs.ts";
import { CLAIM_JOBS_MAX, JobClaims } from "./job-claims.ts";
import { newJobId } from "./job-id.ts";
import { beginsWithBody, type JobControl, JobRun, runsSingly } from "./job-run.ts";
import {
  isMoving,
  type JobSettings,
  NO_SETTINGS,
  openJobTable,
  pauseOf,
  readMarker,
} from "./job-settings.ts";
import { JobSlots } from "./job-slots.ts";
import type { JobSteps } from "./job-steps.ts";
import { type DueJob, jobTableOf, READING } from "./job-table.ts";
import { addRecurringJobs, brokenRecurringJobs, recurringOf } from "./recurring.ts";

export interface JobRunnerOptions {
  /** Whether the jobs of this route are still this runner's. Default: all are. */
  readonly isOwn?: (route: string) => boolean;
  /** Whether the runner is told of each commit that changes a job table. Otherwise it notes its own jobs. */
  readonly isTold?: boolean;
  readonly onEnd?: JobControl["onEnd"];
  /** Given for `runJobs`, whose runner claims no jobs and moves none. */
  readonly manual?: {
    /** The clock stands still at this time. */
    readonly time: number;
    /** The ids of due jobs that are not to run. */
    readonly skipped: ReadonlySet<string>;
    readonly onAdded: NonNullable<JobControl["onAdded"]>;
    /** Gets a failure of the store, which is not tried again. */
    readonly onFailure: (error: unknown) => void;
  };
}

interface ReadTable extends DueJobs {
  readonly settings: JobSettings;
}

/** The tables that are read at a time. If a shard may be down, each one has this limit (AP-59). */
const READS_MAX = 8;
/** A change of a table is followed after this many milliseconds, so a busy route is not read for each. */
const CHANGE_MS = 10;
/** The pause after a failure of the store, in milliseconds. */
const RETRY_MS = 1000;
/** A table with jobs is read at least this often, because the wall clock may jump. */
const WAIT_MAX_MS = 60_000;
/** A job that runs singly and waits for longer than this is not ending the process, so the next may start. */
const SINGLE_MS = 1000;

export class JobRunner {
  /** The version of the app that runs the jobs from now on. Those that are running end on their own. */
  steps: JobSteps;
  readonly #options: JobRunnerOptions;
  readonly #control: Pick<JobControl, "runner" | "now" | "onAdded" | "onEnd">;
  readonly #claims: JobClaims;
  readonly #mutations: JobSlots;
  readonly #actions: JobSlots;
  /** When each route has to be read, by the runtime's clock. */
  readonly #wakeAt = new Map<string, number>();
  /** The routes that have to be read now, and those that are being read. */
  readonly #stale = new Set<string>();
  readonly #reading = new Set<string>();
  /** By function, the routes whose due jobs wait for a slot. They take turns in this order. */
  readonly #waiting = new Map<string, Set<string>>();
  /** By the id and the route of each job that is running. Few need a signal, and making one is slow. */
  readonly #running = new Map<string, AbortController | undefined>();
  readonly #listeners = new Set<() => void>();
  /** The routes with a job that has to run singly (AP-52), while another one does. They take turns too. */
  readonly #waitingSingly = new Set<string>();
  #single: DueJob | undefined = undefined;
  readonly #timer: EarliestTimer;
  #cancelContinue: (() => void) | undefined = undefined;
  #isClosed = false;
  #isAborted = false;

  constructor(steps: JobSteps, options: JobRunnerOptions = {}) {
    const { limits, runtime, wallClock } = steps.environment;
    const { isTold, manual, onEnd } = options;
    this.steps = steps;
    this.#options = options;
    this.#mutations = new JobSlots(limits.jobsMax);
    this.#actions = new JobSlots(limits.actionsMax);
    this.#timer = new EarliestTimer(runtime, (now) => this.#onTimer(now));
    const onAdded: JobControl["onAdded"] = (job, parent) => {
      manual?.onAdded(job, parent);
      this.expect(job.route, +job.dueAt);
    };
    const [runner, now] = [newJobId(steps.environment), manual ? () => manual.time : wallClock];
    this.#control = { runner, now, onAdded: isTold ? undefined : onAdded, onEnd };
    this.#claims = new JobClaims(runner, now);
  }

  /** A job of this route is due at this time, in milliseconds since 1970. */
  expect(route: string, dueAt: number): void {
    const waitMs = dueAt - this.#control.now();
    if (waitMs > 0) this.#wakeAfter(route, Math.min(waitMs, WAIT_MAX_MS));
    else this.read(route);
  }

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
    const sets = [this.#running, this.#stale, this.#reading, this.#waiting, this.#waitingSingly];
    return this.#until(() => sets.every(({ size }) => size === 0));
  }

  /**
   * Starts no further job. The running ones get `graceMs`, and the actions are then aborted.
   * If it has to wait for any, it returns a promise of their end.
   */
  close(graceMs = 0): Promise<void> | undefined {
    this.#isClosed = true;
    this.#timer.clear();
    this.#cancelContinue?.();
    // The next runner would take the claimed jobs to be interrupted, and count an attempt for a single run.
    let dropping = this.#claims.dropAll(this.steps)?.then(() => {
      dropping = undefined;
      this.#continueSoon();
    });
    const isIdle = () => this.#actions.isIdle && this.#single === undefined && dropping === undefined;
    const abort = (): Promise<void> | undefined => {
      for (const controller of this.#running.values()) controller?.abort();
      this.#isAborted = true;
      // Each action ends within this time, and then needs a commit.
      return isIdle() ? undefined : this.#within(2 * CLOSING_MS, isIdle);
    };
    return graceMs === 0 || isIdle() ? abort() : this.#within(graceMs, isIdle).then(abort);
  }

  #within(milliseconds: number, holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.steps.environment.runtime.schedule(milliseconds, resolve);
      void this.#until(holds).then(resolve).then(cancel);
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
    if (!this.#isClosed) this.#timer.setFor(at);
  }

  /** Returns when the timer is due next. */
  #onTimer(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const [route, at] of this.#wakeAt) {
      if (at > now) next = Math.min(next, at);
      else {
        this.#wakeAt.delete(route);
        this.read(route);
      }
    }
    return next;
  }

  /** The jobs of one batch end in the same turn, and cause one read. */
  #continueSoon(): void {
    for (const listener of this.#listeners) listener();
    if (!this.#isClosed) this.#cancelContinue ??= this.steps.environment.nextTurn(this.#continue);
  }

  readonly #continue = (): void => {
    this.#cancelContinue = undefined;
    for (const [name, [first]] of this.#waiting)
      if (this.#slotsOf(name).roomFor(name) > 0 && !this.#reading.has(first!)) this.#stale.add(first!);
    const [next] = this.#waitingSingly;
    if (this.#single === undefined && next !== undefined && this.#waitingSingly.delete(next))
      this.#stale.add(next);
    this.#visitStale();
    // An idle runner must not keep its process alive.
    if (this.#wakeAt.size === 0) this.#timer.clear();
  };

  #visitStale(): void {
    const { store } = this.steps;
    // The shards that a node leads are up.
    const mayMeetOutage = store.shardOf !== undefined && this.#options.isOwn === undefined;
    const reads = new Map<number, number>();
    const takeRead = (route: string): boolean => {
      const shard = mayMeetOutage ? store.shardOf!(jobTableOf(route)) : 0;
      const count = reads.get(shard) ?? 0;
      reads.set(shard, count + 1);
      return count < READS_MAX;
    };
    for (const route of this.#reading) takeRead(route);
    for (const route of this.#stale) {
      if (this.#reading.has(route)) continue;
      if (takeRead(route)) void this.#visit(route);
      else if (!mayMeetOutage) break;
    }
  }

  async #visit(route: string): Promise<void> {
    this.#stale.delete(route);
    this.#wakeAt.delete(route);
    this.#reading.add(route);
    const due = await this.#readTable(route);
    this.#reading.delete(route);
    for (const name of this.#waiting.keys()) if (!due?.byFunction.has(name)) this.#stopWaiting(name, route);
    if (due === undefined) this.#claims.forget(route);
    else if (!this.#isClosed) this.#startAll(route, due);
    this.#continueSoon();
  }

  /** Undefined if the table is another runner's, or cannot be read. */
  async #readTable(route: string): Promise<ReadTable | undefined> {
    const { app, environment, store } = this.steps;
    const { isOwn, manual } = this.#options;
    const timeout = environment.limits.timeoutMs;
    try {
      if (isOwn?.(route) === false) return undefined;
      const { broken, isOutdated, ...table } = await store.transact(
        async (tx) => {
          const now = this.#control.now();
          const { isCurrent = true, settings = NO_SETTINGS } = (await readMarker(tx, route)) ?? {};
          const due = await readDueJobs(tx, route, now, (name) => this.#limitOf(route, name, settings));
          const recurring = recurringOf(app, settings).filter((each) => each.route === route);
          const broken = await brokenRecurringJobs(tx, recurring, manual ? undefined : now);
          return { ...due, settings, broken, isOutdated: !isCurrent };
        },
        { ...READING, timeout },
      );
      if (isMoving(table.settings) && !manual) void this.steps.continueMove();
      if (!isOutdated && broken.length === 0) return table;
      await store.transact(
        async (tx) => {
          await openJobTable(tx, route);
          await addRecurringJobs(tx, app, broken, environment);
        },
        { ...SERIALIZABLE, timeout },
      );
      this.read(route);
    } catch (error) {
      if (manual !== undefined) manual.onFailure(error);
      else if (isKhonsuError(error, "KHONSU_STORE_CLOSED")) void this.close();
      else if (!this.#isClosed) environment.onEvent({ kind: "storeFailed", error });
      this.#wakeAfter(route, RETRY_MS);
    }
    return undefined;
  }

  /** How many due jobs of a function are to be read. Undefined if none of them may start. */
  #limitOf(route: string, name: string, settings: JobSettings): number | undefined {
    const isHeld = this.steps.stuck.isHeld(name);
    if (isHeld || pauseOf(settings, name, this.steps.version) !== undefined) {
      this.#wakeAfter(route, isHeld ? RETRY_MS : WAIT_MAX_MS);
      return undefined;
    }
    const slots = this.#slotsOf(name);
    const room = this.#roomOf(route, name);
    if (room === 0 || this.#claims.unusedOf(route, name) >= 2 * room) return 0;
    // The rows of the jobs that are running are still due.
    const limit = room + slots.countOf(name) + 1 + (this.#options.manual?.skipped.size ?? 0);
    const hasBacklog = this.#waiting.has(name) && slots === this.#mutations && !this.#options.manual;
    return hasBacklog ? Math.max(limit, CLAIM_JOBS_MAX) : limit;
  }

  /** The free slots of a function, unless another route is before this one. */
  #roomOf(route: string, name: string): number {
    const [first = route] = this.#waiting.get(name) ?? [];
    return first === route ? this.#slotsOf(name).roomFor(name) : 0;
  }

  #startAll(route: string, { byFunction, nextAt, settings }: ReadTable): void {
    const { manual } = this.#options;
    for (const [name, { hasMore, jobs: read }] of byFunction) {
      const jobs = read.length > 0 ? read : this.#claims.nextOf(route, name, this.#roomOf(route, name));
      const [slots, definition] = [this.#slotsOf(name), this.steps.functionOf(name)];
      const isSingle = (job: DueJob) => runsSingly(definition, job);
      const isClaimed = (job: DueJob) =>
        !manual && job.runner === null && beginsWithBody(definition, job) && !isSingle(job);
      const fresh = jobs.filter(({ id }) => !this.#running.has(`${id} ${route}`) && !manual?.skipped.has(id));
      const single = this.#single === undefined ? fresh.find(isSingle) : undefined;
      const ready = fresh.filter((job) => job === single || !isSingle(job));
      const starting = ready.slice(0, slots.roomFor(name));
      const claimed = this.#claims.cover(this.steps, route, {
        due: jobs.filter(isClaimed),
        waiting: fresh.filter(isClaimed),
        starting: starting.filter(isClaimed),
      });
      for (const job of starting)
        void this.#run(route, job, settings, isClaimed(job) ? claimed : undefined, job === single);
      // The route has had its turn.
      if (jobs.length > 0) this.#stopWaiting(name, route);
      if (ready.length < fresh.length) this.#waitingSingly.add(route);
      if (ready.length > starting.length || (hasMore && ready.length === fresh.length))
        this.#waiting.set(name, (this.#waiting.get(name) ?? new Set<string>()).add(route));
    }
    this.#claims.dropUnless(this.steps, route, (name) => byFunction.has(name));
    if (nextAt < Number.POSITIVE_INFINITY) this.expect(route, nextAt);
  }

  /** `end` lets the next one start. If that takes too long, `overlap` resolves and the next starts anyway. */
  #beginSingle(job: DueJob): { readonly overlap: Promise<void>; readonly end: () => void } {
    let resolve: () => void;
    const overlap = new Promise<void>((each) => {
      resolve = each;
    });
    const end = (): void => {
      cancel();
      resolve();
      if (this.#single === job) this.#single = undefined;
      this.#continueSoon();
    };
    const cancel = this.steps.environment.runtime.schedule(SINGLE_MS, end);
    this.#single = job;
    return { overlap, end };
  }

  #stopWaiting(name: string, route: string): void {
    const routes = this.#waiting.get(name);
    if (routes?.delete(route) && routes.size === 0) this.#waiting.delete(name);
  }

  /** @param claimed resolves with whether the job may run. Undefined if it needs no claim. */
  async #run(
    route: string,
    job: DueJob,
    settings: JobSettings,
    claimed: Promise<boolean> | undefined,
    isSingle: boolean,
  ): Promise<void> {
    const free = this.#slotsOf(job.function).take(job.function);
    const single = isSingle ? this.#beginSingle(job) : undefined;
    const key = `${job.id} ${route}`;
    const { now, onAdded, onEnd, runner } = this.#control;
    const signal = () => this.#signalOf(key);
    const pause = () => this.#pause(signal());
    this.#running.set(key, undefined);
    if (claimed !== undefined && !(await claimed)) await pause();
    else if (!this.#isClosed) {
      const control = { runner, now, onAdded, onEnd, settings, overlap: single?.overlap, signal, pause };
      const run = new JobRun(this.steps, route, job, control);
      await run.run();
      // The job keeps its slot, so that a backlog does not flood a full store with its postponements.
      if (run.wasRefused && this.#options.manual === undefined) await pause();
    }
    this.#running.delete(key);
    free();
    single?.end();
    this.read(route);
  }

  #signalOf(key: string): AbortSignal {
    const controller = this.#running.get(key) ?? new AbortController();
    this.#running.set(key, controller);
    if (this.#isAborted) controller.abort();
    return controller.signal;
  }

  async #pause(signal: AbortSignal): Promise<boolean> {
    this.#options.manual?.onFailure(
      new CallError("KHONSU_UNAVAILABLE", "A step of a job could not be committed"),
    );
    await pauseUnlessAborted(this.steps.environment.runtime, RETRY_MS, signal);
    return !signal.aborted;
  }

  #slotsOf(name: string): JobSlots {
    return this.steps.functionOf(name)?.kind === "action" ? this.#actions : this.#mutations;
  }
}
