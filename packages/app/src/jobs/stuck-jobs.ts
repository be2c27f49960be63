/**
 * AP-53: pauses a function whose jobs keep blocking the thread or ending the process. The count is in the
 * store, so that it outlasts the process and binds the next leader.
 */
import { isKhonsuError } from "@khonsu/core";
import { SERIALIZABLE } from "../execution/call.ts";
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

  /** It may be called within the stuck code. */
  add(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    this.#heldUntil.set(name, Number.POSITIVE_INFINITY);
    this.#environment.nextTurn(() => void this.#count(name));
  }

  async #count(name: string): Promise<void> {
    const { limits, onEvent, runtime } = this.#environment;
    try {
      const { settings } = await this.#store.transact(
        (tx) => changeState(tx, (state) => this.#counted(state, name)),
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

  #counted(state: SchedulerState, name: string): SchedulerState {
    const [version, at, last] = [this.#version, this.#environment.wallClock(), lookUp(state.stuckRuns, name)];
    const count = last?.version === version && at - last.at < FORGOTTEN_MS ? last.count + 1 : 1;
    const stuckRuns = [...without(state.stuckRuns, name), [name, { version, count, at }] as const];
    if (count < STUCK_RUNS_MAX) return { ...state, stuckRuns };
    const stuck = [...without(state.settings.stuck, name), [name, version] as const];
    return { ...state, stuckRuns, settings: { ...state.settings, stuck } };
  }
}
