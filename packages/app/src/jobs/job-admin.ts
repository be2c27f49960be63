/** AP-54: what an operator does with jobs. It needs no app, since it only changes their rows and settings. */
import type { TransactionContext } from "@khonsu/core";
import { SERIALIZABLE } from "../execution/call.ts";
import { findKey, withOtherNames } from "./job-keys.ts";
import { JobLocations, originOf } from "./job-locations.ts";
import {
  ALL_FUNCTIONS,
  changeState,
  copySettings,
  copySettingsTo,
  isSameFunction,
  type JobSettings,
  openJobTable,
  readState,
  type SchedulerState,
  without,
} from "./job-settings.ts";
import {
  isUnchanged,
  type Job,
  type JobStore,
  type JobTable,
  jobTable,
  keyOf,
  liveSlotOf,
  pagesOfJobs,
  READING,
  routesWithJobs,
  STATE,
} from "./job-table.ts";

export interface JobFilter {
  /** Default: all functions. */
  readonly name?: string | undefined;
  /** Default: all jobs. */
  readonly ids?: readonly string[] | undefined;
  readonly state?: string | undefined;
}

export interface StoredJob extends Job {
  readonly route: string;
  /** Undefined for a recurring job. */
  readonly key: string | undefined;
}

export interface JobChanges {
  readonly changed: number;
  /** The selected jobs that were left as they are. */
  readonly refused: readonly { readonly id: string; readonly why: string }[];
}

/** The selected jobs, in pages that each have one route. */
export async function* findJobs(
  store: JobStore,
  { ids, name, state }: JobFilter,
): AsyncGenerator<StoredJob[]> {
  const wanted = ids && new Set(ids);
  // A function that is being renamed has jobs under both names.
  const names = name === undefined ? [undefined] : withOtherNames([name], await jobSettingsOf(store));
  for (const route of await routesWithJobs(store)) {
    for (const each of names) {
      for await (const page of pagesOfJobs(store, route, each)) {
        const jobs = page.filter(
          (job) => (wanted?.has(job.id) ?? true) && (state ?? job.state) === job.state,
        );
        if (jobs.length > 0) yield jobs.map((job) => ({ ...job, route, key: keyOf(job) }));
      }
    }
  }
}

/** Makes failed jobs due again, with their ids and keys, and with all their attempts. */
export function retryJobs(store: JobStore, filter: JobFilter, now: number): Promise<JobChanges> {
  return changeJobs(store, filter, async (job, table, tx, route) => {
    if (job.state !== STATE.failed) return "it has not failed";
    const slot = await freeSlotOf(tx, route, job);
    if (slot === undefined) return "a newer job has its key";
    // If only `finish` has failed, the service must not be called again.
    const state =
      keyOf(job) === undefined ? STATE.recurring : job.outcome === null ? STATE.pending : STATE.finishing;
    await table.delete(job.slot);
    table.upsert({ ...job, slot, state, dueAt: new Date(now), attempt: 0, postponedAt: null });
    return undefined;
  });
}

/** Undefined if a job has the key. It may have another name, slot or table than the failed one had. */
async function freeSlotOf(tx: TransactionContext, route: string, job: Job): Promise<string | undefined> {
  const key = keyOf(job);
  if (key === undefined)
    return (await jobTable(tx, route).get(liveSlotOf(job))) === undefined ? liveSlotOf(job) : undefined;
  const { partitions, settings } = await readState(tx);
  const [locations, origin] = [new JobLocations(settings, new Map(partitions)), originOf(job)];
  const destination = locations.destinationOf(origin);
  const { found, slot } = await findKey(tx, {
    locations,
    names: withOtherNames([job.function], settings),
    key,
    home: destination?.route === route ? destination : { route, tenant: undefined },
    guesses: destination === undefined ? [] : [destination],
    former: destination === undefined ? [] : locations.locationsOf(origin!),
  });
  return found.length === 0 ? slot : undefined;
}

/** Removes jobs that wait or have failed. An app adds the rows of its recurring mutations again. */
export function cancelJobs(store: JobStore, filter: JobFilter): Promise<JobChanges> {
  return changeJobs(store, filter, async ({ slot, state }, table) => {
    if (state === STATE.started || state === STATE.finishing) return "it is an action that has begun";
    await table.delete(slot);
    return undefined;
  });
}

/** @param change resolves with why it has left the job as it is */
async function changeJobs(
  store: JobStore,
  filter: JobFilter,
  change: (job: Job, table: JobTable, tx: TransactionContext, route: string) => Promise<string | undefined>,
): Promise<JobChanges> {
  const refused: { id: string; why: string }[] = [];
  // A retried job gets a later slot, where the next page would find it again.
  const seen = new Set<string>();
  for await (const page of findJobs(store, filter)) {
    const jobs = page.filter(({ id }) => !seen.has(id));
    const { route } = page[0]!;
    const refusals = await store.transact(async (tx) => {
      await openJobTable(tx, route);
      const [table, whys] = [jobTable(tx, route), [] as typeof refused];
      for (const job of jobs) {
        const row = await table.get(job.slot);
        const why = isUnchanged(row, job)
          ? await change(row, table, tx, route)
          : "it has just run or changed";
        if (why !== undefined) whys.push({ id: job.id, why });
      }
      return whys;
    }, SERIALIZABLE);
    refused.push(...refusals);
    for (const { id } of jobs) seen.add(id);
  }
  const changed = seen.size - refused.length;
  for (const id of new Set(filter.ids)) if (!seen.has(id)) refused.push({ id, why: "there is no such job" });
  return { changed, refused };
}

export async function jobSettingsOf(store: JobStore): Promise<JobSettings> {
  return (await store.transact(readState, READING)).settings;
}

/** @param name default: all functions */
export async function pauseJobs(store: JobStore, name = ALL_FUNCTIONS): Promise<void> {
  await store.transact((tx) => changeState(tx, (state) => withPause(state, name)), SERIALIZABLE);
  await copySettings(store);
}

/** Pauses all jobs in the transaction that restores these routes, so that none of them can start before. */
export async function pauseRestoredJobs(tx: TransactionContext, routes: readonly string[]): Promise<void> {
  await changeState(tx, (state) => withPause(state, ALL_FUNCTIONS));
  await copySettingsTo(tx, routes);
}

/**
 * Ends the pauses of an operator, and those for stuck runs. Resolves with false if the function stays paused,
 * because all are.
 *
 * @param name default: all functions
 */
export async function resumeJobs(store: JobStore, name?: string): Promise<boolean> {
  const resume = (state: SchedulerState): SchedulerState => {
    const { paused, stuck } = state.settings;
    if (name === undefined)
      return { ...state, stuckRuns: [], settings: { ...state.settings, paused: [], stuck: [] } };
    const settings = {
      ...state.settings,
      paused: paused.filter((each) => !isSameFunction(state.settings, name, each)),
      stuck: without(stuck, name),
    };
    return { ...state, stuckRuns: without(state.stuckRuns, name), settings };
  };
  const { settings } = await store.transact((tx) => changeState(tx, resume), SERIALIZABLE);
  await copySettings(store);
  return !settings.paused.includes(ALL_FUNCTIONS);
}

function withPause(state: SchedulerState, name: string): SchedulerState {
  return {
    ...state,
    settings: { ...state.settings, paused: [...new Set([...state.settings.paused, name])] },
  };
}
