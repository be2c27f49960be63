/**
 * AP-54: what an operator does with jobs. It needs no app, since it only changes their rows and settings.
 *
 * These commands matter most during an outage, so each shard is listed and changed in transactions of its
 * own, beside the others. A shard that is down then delays none of them, and the result names it.
 */
import type { TransactionContext } from "@khonsu/core";
import { withPause } from "@khonsu/core/internal";
import { partitionNameOf } from "@khonsu/core/tables";
import { isInDoubt, isOutage, SERIALIZABLE } from "../execution/call.ts";
import { findKey, withOtherNames } from "./job-keys.ts";
import { JobLocations, originOf } from "./job-locations.ts";
import {
  ALL_FUNCTIONS,
  changeMarkers,
  changeState,
  isMoving,
  isSameFunction,
  type JobSettings,
  NO_SETTINGS,
  openJobTable,
  readMarker,
  readState,
  type SchedulerState,
  type SettingsChange,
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

export interface Outages {
  /** The shards in which a command could not be completed, in ascending order. */
  readonly silent: readonly number[];
}

export interface FoundJobs extends Outages {
  /** In the order of their routes. */
  readonly jobs: readonly StoredJob[];
  /** Those of the job tables, and of new ones. They differ after a command during an outage. */
  readonly settings: readonly JobSettings[];
}

export interface JobChanges extends Outages {
  readonly changed: number;
  /** The selected jobs that were left as they are. */
  readonly refused: readonly { readonly id: string; readonly why: string }[];
}

const isSilence = (error: unknown): boolean => isOutage(error) || isInDoubt(error);

/** Runs `task` on the routes with jobs of each shard, for all shards at once. An embedded store is one. */
async function inEachShard(store: JobStore, task: (routes: string[]) => Promise<void>): Promise<number[]> {
  const visits = new Map<number, Promise<void>>();
  const [silent, failures, seen] = [[] as number[], [] as unknown[], new Set<string>()];
  // Every listing sees the client's present shards, so it also finds one that a split has just created.
  const visit = async (shard: number | undefined): Promise<void> => {
    const isListed = (each: number): boolean => {
      if (!visits.has(each)) visits.set(each, Promise.resolve(each).then(visit));
      return each === shard;
    };
    try {
      const routes = (await routesWithJobs(store, undefined, isListed)).filter((route) => !seen.has(route));
      for (const route of routes) seen.add(route);
      await task(routes);
    } catch (error) {
      if (shard !== undefined && isSilence(error)) silent.push(shard);
      else failures.push(error);
    }
  };
  await visit(undefined);
  for (const each of visits.values()) await each;
  if (failures.length > 0) throw failures[0];
  return silent.sort((a, b) => a - b);
}

/** The selected jobs of a route, in pages that are not empty. */
async function* pagesOf(
  store: JobStore,
  route: string,
  settings: JobSettings,
  { ids, name, state }: JobFilter,
): AsyncGenerator<StoredJob[]> {
  const wanted = ids && new Set(ids);
  // A function that is being renamed has jobs under both names.
  for (const each of name === undefined ? [undefined] : withOtherNames([name], settings)) {
    for await (const page of pagesOfJobs(store, route, each)) {
      const jobs = page.filter((job) => (wanted?.has(job.id) ?? true) && (state ?? job.state) === job.state);
      if (jobs.length > 0) yield jobs.map((job) => ({ ...job, route, key: keyOf(job) }));
    }
  }
}

async function settingsOfRoute(store: JobStore, route: string): Promise<JobSettings> {
  return (await store.transact((tx) => readMarker(tx, route), READING))?.settings ?? NO_SETTINGS;
}

export async function findJobs(
  store: JobStore,
  filter: JobFilter,
  limit = Number.POSITIVE_INFINITY,
): Promise<FoundJobs> {
  const [jobs, settings]: [StoredJob[], JobSettings[]] = [[], []];
  const find = async (routes: readonly string[]): Promise<void> => {
    let count = 0;
    for (const route of routes) {
      const own = await settingsOfRoute(store, route);
      settings.push(own);
      for await (const page of pagesOf(store, route, own, filter)) {
        jobs.push(...page);
        count += page.length;
        if (count >= limit) return;
      }
    }
  };
  // If the shard of the settings is down, the listing names it.
  const [silent, shared] = await Promise.all([
    inEachShard(store, find),
    jobSettingsOf(store).catch((error: unknown) => (isSilence(error) ? NO_SETTINGS : Promise.reject(error))),
  ]);
  jobs.sort((a, b) => Number(a.route > b.route) - Number(a.route < b.route));
  return { jobs: jobs.slice(0, limit), settings: [shared, ...settings], silent };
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
  const [settings, origin, partition] = [
    await openJobTable(tx, route),
    originOf(job),
    partitionNameOf(route),
  ];
  let locations = new JobLocations(settings, new Map(partition && [[partition.table, partition.count]]));
  // Only a job of another route needs the shard of the settings, for the partitions of other tables.
  if (origin !== undefined && (isMoving(settings) || locations.current(origin) !== origin))
    locations = new JobLocations(settings, new Map((await readState(tx)).partitions));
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
  const changePage = async (route: string, page: readonly StoredJob[]): Promise<void> => {
    const jobs = page.filter(({ id }) => !seen.has(id));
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
  };
  const silent = await inEachShard(store, async (routes) => {
    for (const route of routes) {
      const settings = await settingsOfRoute(store, route);
      for await (const page of pagesOf(store, route, settings, filter)) await changePage(route, page);
    }
  });
  const changed = seen.size - refused.length;
  const why = silent.length === 0 ? "there is no such job" : "it is in no shard that has responded";
  for (const id of new Set(filter.ids)) if (!seen.has(id)) refused.push({ id, why });
  return { changed, refused, silent };
}

export async function jobSettingsOf(store: JobStore): Promise<JobSettings> {
  return (await store.transact(readState, READING)).settings;
}

/** @param name default: all functions */
export function pauseJobs(store: JobStore, name = ALL_FUNCTIONS): Promise<Outages> {
  return changePauses(store, (settings) => withPause(settings, name));
}

/**
 * Ends the pauses of an operator, and those for stuck runs. `staysPaused` says that all functions are paused.
 *
 * @param name default: all functions
 */
export async function resumeJobs(
  store: JobStore,
  name?: string,
): Promise<Outages & { readonly staysPaused: boolean }> {
  const resume: SettingsChange = (settings) => ({
    ...settings,
    paused: settings.paused.filter((each) => name !== undefined && !isSameFunction(settings, name, each)),
    stuck: name === undefined ? [] : without(settings.stuck, name),
  });
  const { settings, silent } = await changePauses(store, resume, (runs) =>
    name === undefined ? [] : without(runs, name),
  );
  return { silent, staysPaused: settings.some(({ paused }) => paused.includes(ALL_FUNCTIONS)) };
}

/**
 * The markers are changed without waiting for the shared settings, whose shard may be down. A job table that
 * is created meanwhile copies the former settings, so the markers are visited again once those have changed.
 */
async function changePauses(
  store: JobStore,
  change: SettingsChange,
  changeRuns = (runs: SchedulerState["stuckRuns"]) => runs,
): Promise<Omit<FoundJobs, "jobs">> {
  let settings: JobSettings[] = [];
  let outage: unknown;
  const inMarkers = () =>
    inEachShard(store, async (routes) => {
      const changed = await changeMarkers(store, routes, () => change);
      settings = settings.concat(changed);
    });
  const inState = async (): Promise<number[] | undefined> => {
    try {
      const changed = await store.transact(
        (tx) =>
          changeState(tx, (state) => ({
            ...state,
            settings: change(state.settings),
            stuckRuns: changeRuns(state.stuckRuns),
          })),
        SERIALIZABLE,
      );
      settings.push(changed.settings);
    } catch (error) {
      if (!isSilence(error)) throw error;
      outage = error;
      return undefined;
    }
    return inMarkers();
  };
  const [first, second] = await Promise.all([inMarkers(), inState()]);
  if (second === undefined && first.length === 0) throw outage;
  return { settings, silent: second ?? first };
}
