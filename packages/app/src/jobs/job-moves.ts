/**
 * AP-49: makes the jobs follow a deployment that changes routes or partitions.
 *
 * 1. `refuseLostKeys`, before anything is changed, makes sure that each key can still find its job.
 * 2. `recordRoutes` stores the new routes beside the former ones, and `copySettings` puts both into each
 *    marker. From then on, all versions add jobs in the new locations, and look for keys in both.
 * 3. `moveJobs` moves the rows, a page in each transaction, while calls and jobs continue. Once it finds none
 *    left, it drops the former routes. Runners repeat it until then, since some jobs have to run first.
 */
import type { TransactionContext } from "@khonsu/core";
import { partitionNameOf } from "@khonsu/core/tables";
import { type App, defaultRouteOf } from "../definition.ts";
import { CallError } from "../errors.ts";
import { SERIALIZABLE } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { describeRoute, mayFillTo, partsOfRoute, placeholdersOf } from "../route.ts";
import { findKey, withOtherNames } from "./job-keys.ts";
import { DEFAULT_CALLER, JobLocations, type Location, originOf } from "./job-locations.ts";
import {
  changeState,
  copySettings,
  isMoving,
  type JobSettings,
  lookUp,
  openJobTable,
  type Pairs,
  readState,
  type SchedulerState,
} from "./job-settings.ts";
import {
  type Job,
  type JobStore,
  jobTable,
  keyOf,
  pagesOfJobs,
  READING,
  routesWithJobs,
  STATE,
} from "./job-table.ts";
import { withStoredRoutes } from "./migrations/job-routes.ts";
import { recurringOf } from "./recurring.ts";
import { namedRoutes, withAliases, withPartitions, withRoutes } from "./route-history.ts";

/**
 * A call finds a job in its former location only with the arguments of the former route. If the new route no
 * longer needs them, each job there must therefore have a location and a key of its own to move to.
 *
 * @throws CallError `KHONSU_INVALID_OPTION`
 */
export async function refuseLostKeys(app: App, store: JobStore): Promise<void> {
  const before = await store.transact(async (tx) => withStoredRoutes(tx, await readState(tx), app), READING);
  const named = namedRoutes(app);
  const { partitions, routes, settings } = withRoutes(before, named);
  await refuseSeparation(before, named, store);
  const lossy = lossyRoutesOf(settings);
  if (settings === before.settings || lossy.length === 0) return;
  const locations = new JobLocations(settings, new Map(partitions));
  const taken = new Set<string>();
  const stored = await routesWithJobs(store);
  // The jobs that stay in a new route keep their keys.
  for (const route of stored) {
    if (lossy.some(([from]) => mayFillTo(from, route)) || !lossy.some(([, to]) => mayFillTo(to, route)))
      continue;
    for await (const jobs of pagesOfJobs(store, route)) {
      for (const job of jobs) {
        const home = locations.destinationOf(originOf(job)) ?? { route, tenant: undefined };
        if (home.route === route && job.state !== STATE.failed)
          taken.add(JSON.stringify([home, job.function, keyOf(job)]));
      }
    }
  }
  for (const route of stored) {
    const [from, to] = lossy.find(([each]) => mayFillTo(each, route)) ?? [];
    if (from === undefined) continue;
    for await (const jobs of pagesOfJobs(store, route)) {
      for (const job of jobs) {
        const [key = job.id, origin] = [keyOf(job), originOf(job)];
        const follows =
          origin === undefined
            ? !named.some(([, each]) => each === from)
            : lookUp(routes, origin.caller) !== lookUp(before.routes, origin.caller);
        if (!follows || key === job.id || job.state === STATE.failed) continue;
        const destination = locations.destinationOf(origin);
        const slot = JSON.stringify([destination, job.function, key]);
        const why =
          destination === undefined
            ? "its location there is not known"
            : taken.has(slot) && "another job would have its key";
        taken.add(slot);
        if (!why) continue;
        const what = `the job ${job.id} of ${job.function} in ${describeRoute(route)}`;
        const message = `Cannot change the route ${from} to ${to}: ${what} cannot move, because ${why}. Let such jobs run or cancel them first`;
        throw new CallError("KHONSU_INVALID_OPTION", message);
      }
    }
  }
}

/**
 * A mutation that names the default route finds the keys of those that name none. If another table becomes
 * the first, their jobs would move away from it, although nobody has asked for separate routes.
 */
async function refuseSeparation(
  before: SchedulerState,
  named: Pairs<string>,
  store: JobStore,
): Promise<void> {
  const [from, to] = [lookUp(before.routes, DEFAULT_CALLER), lookUp(named, DEFAULT_CALLER)];
  const [staying] =
    named.find(([name, route]) => route === from && lookUp(before.routes, name) === from) ?? [];
  if (from === undefined || from === to || staying === undefined) return;
  if (!(await routesWithJobs(store)).includes(from)) return;
  for await (const jobs of pagesOfJobs(store, from)) {
    const leaving = jobs.find((job) => {
      const hasKey = (keyOf(job) ?? job.id) !== job.id && job.state !== STATE.failed;
      return hasKey && lookUp(named, originOf(job)?.caller) === to;
    });
    if (leaving === undefined) continue;
    const why = `the job ${leaving.id} of ${leaving.function} would move away from ${staying}, which names ${from}`;
    const message = `Cannot change the default route ${from} to ${to}: ${why}. Keep ${from} as the first table, or give all mutations that use its key one route`;
    throw new CallError("KHONSU_INVALID_OPTION", message);
  }
}

/** The former routes with a placeholder that their successors lack. */
function lossyRoutesOf({ formerRoutes }: JobSettings): JobSettings["formerRoutes"] {
  return formerRoutes.filter(([from, to]) =>
    placeholdersOf(from).some((name) => !placeholdersOf(to).includes(name)),
  );
}

/** Called once the app's tables have their partitions, and before the version serves. */
export async function recordRoutes(app: RoutedApp, store: JobStore, environment: Environment): Promise<void> {
  const given = { ...app, functions: app.defined };
  const change = async (tx: TransactionContext, state: SchedulerState): Promise<SchedulerState> => {
    const rerouted = withRoutes(await withStoredRoutes(tx, state, given), namedRoutes(given));
    return withAliases(withPartitions(rerouted, app.partitions), given);
  };
  const { isCopying, settings } = await store.transact(
    (tx) => changeState(tx, (state) => change(tx, state)),
    SERIALIZABLE,
  );
  if (isCopying) {
    await copySettings(store);
    await changeUnlessRerouted(store, settings, {});
  }
  // Another node may still be moving jobs that the calls of this version could not find meanwhile.
  if (isCopying || lossyRoutesOf(settings).length > 0) await moveJobs(app, store, environment);
}

/** The app as the stored jobs know it. A migration adds its jobs there, and they move with the others. */
export async function recordedRoutes(tx: TransactionContext, app: RoutedApp) {
  const { partitions, routes } = await withStoredRoutes(tx, await readState(tx), {
    ...app,
    functions: app.defined,
  });
  const known = new Map([...app.partitions, ...partitions]);
  return {
    app: { ...app, partitions: known },
    defaultRoute: new Map(routes).get(DEFAULT_CALLER) ?? defaultRouteOf(app.tables),
  };
}

export async function moveJobs(app: RoutedApp, store: JobStore, environment: Environment): Promise<void> {
  const { isCopying, settings } = await store.transact(readState, READING);
  if (isCopying) return;
  let isLeft = false;
  for (const route of isMoving(settings) ? await routesWithJobs(store) : []) {
    if (!mayBeFormer(route, settings)) continue;
    for await (const jobs of pagesOfJobs(store, route))
      if (await movePage(new Mover(app, route, settings, environment), jobs, store)) isLeft = true;
  }
  if (isLeft) return;
  await changeUnlessRerouted(store, settings, { formerRoutes: [], formerPartitions: [] });
  await copySettings(store);
}

/** Another deployment may have begun its own move since `settings` were read. */
function changeUnlessRerouted(
  store: JobStore,
  settings: JobSettings,
  changes: Partial<JobSettings>,
): Promise<unknown> {
  const routesOf = ({ aliases, formerPartitions, formerRoutes, partitions, routes }: JobSettings) =>
    JSON.stringify([routes, partitions, formerRoutes, formerPartitions, aliases]);
  return store.transact(
    (tx) =>
      changeState(tx, (state) =>
        routesOf(state.settings) !== routesOf(settings)
          ? state
          : { ...state, isCopying: false, settings: { ...state.settings, ...changes } },
      ),
    SERIALIZABLE,
  );
}

function mayBeFormer(route: string, { formerPartitions, formerRoutes }: JobSettings): boolean {
  const { table = partsOfRoute(route)?.table, count = 0 } = partitionNameOf(route) ?? {};
  return (
    formerRoutes.some(([from]) => mayFillTo(from, route)) ||
    formerPartitions.some((former) => former[0] === table && former[1] === count)
  );
}

/** Resolves with whether one of the jobs still has to be looked for here. */
async function movePage(mover: Mover, jobs: readonly Job[], store: JobStore): Promise<boolean> {
  const movable = jobs.filter((job) => (mover.destinationOf(job)?.route ?? mover.route) !== mover.route);
  const hasStayed =
    movable.length > 0 && (await store.transact((tx) => mover.move(tx, movable), SERIALIZABLE));
  // A failed job gets its key back if an operator retries it.
  const isSought = (job: Job) => keyOf(job) !== undefined;
  return hasStayed || jobs.some((job) => isSought(job) && mover.destinationOf(job) === undefined);
}

class Mover {
  readonly route: string;
  readonly #app: RoutedApp;
  readonly #settings: JobSettings;
  readonly #locations: JobLocations;
  readonly #environment: Environment;

  constructor(app: RoutedApp, route: string, settings: JobSettings, environment: Environment) {
    this.route = route;
    this.#app = app;
    this.#settings = settings;
    this.#locations = new JobLocations(settings, app.partitions);
    this.#environment = environment;
  }

  destinationOf(job: Job): Location | undefined {
    if (job.state !== STATE.recurring) return this.#locations.destinationOf(originOf(job));
    const { defined } = this.#app;
    const recurring = recurringOf(this.#app, this.#settings).find(
      ({ name }) => defined[name] === defined[job.function],
    );
    return recurring && { route: recurring.route, tenant: undefined };
  }

  /** Resolves with whether one of the jobs has stayed. */
  async move(tx: TransactionContext, jobs: readonly Job[]): Promise<boolean> {
    const settings = await openJobTable(tx, this.route);
    // Another deployment may want them here again.
    if (
      JSON.stringify([settings.routes, settings.partitions]) !==
      JSON.stringify([this.#settings.routes, this.#settings.partitions])
    )
      return true;
    const table = jobTable(tx, this.route);
    const rows = await Promise.all(jobs.map(({ slot }) => table.get(slot)));
    const opened = new Set<string>();
    let hasStayed = false;
    for (const job of rows) {
      const home = job && this.destinationOf(job);
      if (job === undefined || home === undefined || home.route === this.route) continue;
      if (!opened.has(home.route)) await openJobTable(tx, home.route);
      opened.add(home.route);
      const slot = this.#mayBeRunning(job) ? undefined : await this.#freeSlot(tx, job, home);
      if (slot === undefined && job.state !== STATE.recurring) hasStayed = true;
      else await table.delete(job.slot);
      if (slot !== undefined) jobTable(tx, home.route).upsert({ ...job, slot });
    }
    return hasStayed;
  }

  /** Its runner would not find the row again, and so could not store the outcome. */
  #mayBeRunning({ dueAt, state }: Job): boolean {
    return state === STATE.started && +dueAt > this.#environment.wallClock();
  }

  /** Undefined if the home already has such a job, as when two routes have become one. */
  async #freeSlot(tx: TransactionContext, job: Job, home: Location): Promise<string | undefined> {
    const key = job.state === STATE.failed ? undefined : keyOf(job);
    if (key === undefined) {
      const isFree =
        job.state === STATE.failed || (await jobTable(tx, home.route).get(job.slot)) === undefined;
      return isFree ? job.slot : undefined;
    }
    const search = {
      locations: this.#locations,
      names: withOtherNames([job.function], this.#settings),
      key,
      home,
      guesses: [],
      former: [],
    };
    const { found, slot } = await findKey(tx, search);
    return found.length === 0 ? slot : undefined;
  }
}
