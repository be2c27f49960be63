/**
 * AP-53: pauses a function whose jobs keep blocking the thread or ending the process. The count is in the
 * store, so that it outlasts the process and binds the next leader.
 *
 * A success ends the series. An end of the process is noticed only when the lease of its job runs out, by
 * which time other jobs may have succeeded in a process that has ended too. So the time of a success is
 * stored, and a run that began before it does not count. Storing each would cost a commit in another shard,
 * so only a function's first success is stored, and the first after each stuck run.
 */
import { isKhonsuError } from "@khonsu/core";
import { isOutage, SERIALIZABLE } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import { changeState, copySettings, lookUp, type SchedulerState, without } from "./job-settings.ts";
import type { JobStore } from "./job-table.ts";

const STUCK_RUNS_MAX = 3;
/** A run that gets stuck this long after the last one starts a new count. */
const FORGOTTEN_MS = 3_600_000;
/** How long a function stays held if its stuck run cannot be stored. */
const UNSTORED_MS = 60_000;

export class StuckJobs {
  readonly #store: JobStore;
  readonly #environment: Environment;
  readonly #version: string;
  /** By function, the stuck runs that this version has seen. */
  readonly #counts = new Map<string, number>();
  /** By function, until when its jobs wait, by the runtime's clock. */
  readonly #heldUntil = new Map<string, number>();
  /** By function, when its last job has succeeded here, in milliseconds since 1970. */
  readonly #succeededAt = new Map<string, number>();
  /** The functions with a stored success, and no stuck run since. */
  readonly #healthy = new Set<string>();

  constructor(store: JobStore, environment: Environment, version: string) {
    this.#store = store;
    this.#environment = environment;
    this.#version = version;
    environment.stuck.onJob = (name) => this.add(name);
  }

  /**
   * Returns whether a job that starts now may still run its code when its turn comes. It may not once another
   * job of the function has got stuck, so a backlog blocks the thread once, and not once for each job.
   */
  permit(name: string): () => boolean {
    const before = this.#counts.get(name);
    return () => this.#counts.get(name) === before;
  }

  /** While a stuck run is being stored, no job of its function starts. */
  isHeld(name: string): boolean {
    const until = this.#heldUntil.get(name);
    return until !== undefined && this.#environment.runtime.now() < until;
  }

  noteSuccess(name: string): void {
    const { limits, onEvent, wallClock } = this.#environment;
    const at = wallClock();
    this.#succeededAt.set(name, at);
    if (this.#healthy.has(name)) return;
    this.#healthy.add(name);
    this.#store
      .transact((tx) => changeState(tx, (state) => withSuccess(state, name, at)), {
        ...SERIALIZABLE,
        timeout: limits.timeoutMs,
      })
      .catch((error: unknown) => {
        if (!isOutage(error) && !isKhonsuError(error, "KHONSU_TIMEOUT"))
          onEvent({ kind: "storeFailed", error });
      });
  }

  /**
   * It may be called within the stuck code.
   *
   * @param begunAt given for a run that has ended an earlier process: at or before its beginning
   */
  add(name: string, begunAt?: number): void {
    this.#healthy.delete(name);
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    this.#heldUntil.set(name, Number.POSITIVE_INFINITY);
    this.#environment.nextTurn(() => void this.#count(name, begunAt));
  }

  async #count(name: string, begunAt: number | undefined): Promise<void> {
    const { limits, onEvent, runtime } = this.#environment;
    try {
      const { settings } = await this.#store.transact(
        (tx) => changeState(tx, (state) => this.#counted(state, name, begunAt)),
        {
          ...SERIALIZABLE,
          timeout: limits.timeoutMs,
        },
      );
      if (lookUp(settings.stuck, name) === this.#version) await copySettings(this.#store, limits.timeoutMs);
      this.#heldUntil.delete(name);
    } catch (error) {
      this.#heldUntil.set(name, runtime.now() + UNSTORED_MS);
      if (!isKhonsuError(error, "KHONSU_STORE_CLOSED")) onEvent({ kind: "storeFailed", error });
    }
  }

  #counted(stored: SchedulerState, name: string, begunAt: number | undefined): SchedulerState {
    const state = withSuccess(stored, name, this.#succeededAt.get(name));
    const succeededAt = Math.max(
      ...[stored, state].map(({ successes = [] }) => lookUp(successes, name) ?? 0),
    );
    if (begunAt !== undefined && begunAt < succeededAt) return state;
    const [version, at, last] = [this.#version, this.#environment.wallClock(), lookUp(state.stuckRuns, name)];
    const count = last?.version === version && at - last.at < FORGOTTEN_MS ? last.count + 1 : 1;
    const stuckRuns = [...without(state.stuckRuns, name), [name, { version, count, at }] as const];
    if (count < STUCK_RUNS_MAX) return { ...state, stuckRuns };
    const stuck = [...without(state.settings.stuck, name), [name, version] as const];
    return { ...state, stuckRuns, settings: { ...state.settings, stuck } };
  }
}

/** Forgets the stuck runs of the function, unless the last one was after this success. */
function withSuccess(state: SchedulerState, name: string, at: number | undefined): SchedulerState {
  const { stuckRuns, successes = [] } = state;
  if (at === undefined || at === lookUp(successes, name)) return state;
  const isEnded = at >= (lookUp(stuckRuns, name)?.at ?? 0);
  return {
    ...state,
    stuckRuns: isEnded ? without(stuckRuns, name) : stuckRuns,
    successes: [...without(successes, name), [name, at]],
  };
}
