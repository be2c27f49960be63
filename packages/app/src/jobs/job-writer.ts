/** AP-37: `jobs.add` and `jobs.cancel`. They only operate on rows, so their call stays in its batch. */
import { KhonsuError, type MaybePromise, type TransactionContext } from "@khonsu/core";
import { andThen } from "@khonsu/core/internal";
import { isDate } from "@khonsu/core/platform";
import { type AppFunction, checkRoute } from "../definition.ts";
import { validArguments } from "../execution/admission.ts";
import type { Call, CallJobs } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import type { JobKey, JobOptions, JobRouteOptions, JobTarget } from "../job-api.ts";
import { toJson } from "../json.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { isPartitionRoute, placeholdersOf, routableArguments } from "../route.ts";
import { type ChildIds, canonical, newJobId } from "./job-id.ts";
import { all, findKey, type KeyMatches, type KeySearch, withOtherNames } from "./job-keys.ts";
import { JobLocations, type Origin, originOf, textOfOrigin } from "./job-locations.ts";
import { JobOperations } from "./job-operations.ts";
import { type JobSettings, NO_SETTINGS, openJobTable } from "./job-settings.ts";
import { type Job, jobTable, keyedSlot, STATE } from "./job-table.ts";

const KEY_LENGTH_MAX = 256;
/** An origin keeps so many of the arguments that a later route might name. */
const SPARE_ARGUMENTS_MAX = 4;

export interface AddedJob extends Pick<Job, "function" | "id" | "dueAt" | "args"> {
  readonly route: string;
}

/** What the calls of one version of an app share. */
export interface JobScope {
  readonly app: RoutedApp;
  /** Those of the functions that can be jobs. A function that is being renamed has several. */
  readonly names: ReadonlyMap<object, readonly string[]>;
  readonly environment: Environment;
  /** The time from which `afterMs` counts, in milliseconds since 1970. */
  readonly now: () => number;
  /** Called after the commit of a job. Undefined on a node, which learns of jobs from its shards. */
  readonly onAdded: ((job: AddedJob) => void) | undefined;
}

/** Who adds and cancels. `args` are its own, as JSON. */
export type JobSource =
  | {
      readonly kind: "call";
      readonly name: string;
      readonly route: string;
      readonly args: string | undefined;
    }
  | {
      readonly kind: "job";
      readonly job: Job;
      readonly route: string;
      readonly args: string | undefined;
      readonly ids: ChildIds;
    };

export function isJobTarget({ access, kind }: AppFunction): boolean {
  return access === "internal" && kind !== "query";
}

export function jobNamesOf({ defined }: RoutedApp): Map<AppFunction, string[]> {
  const names = new Map<AppFunction, string[]>();
  for (const [name, each] of Object.entries(defined))
    if (isJobTarget(each)) names.getOrInsert(each, []).push(name);
  return names;
}

export function jobWritersOf(scope: JobScope): NonNullable<Call["jobs"]> {
  return (tx, { args, name }) =>
    new JobWriter(scope, tx, { kind: "call", name, route: scope.app.defined[name]!.route, args });
}

/** It uses no `await`, so on an embedded store a mistake is thrown at once. */
export class JobWriter implements CallJobs {
  readonly #scope: JobScope;
  readonly #tx: TransactionContext;
  readonly #source: JobSource;
  /** Most calls add no job, so these are made when they are needed. */
  #operations: JobOperations | undefined = undefined;
  #routable: ReadonlyMap<string, unknown> | undefined = undefined;

  constructor(scope: JobScope, tx: TransactionContext, source: JobSource) {
    this.#scope = scope;
    this.#tx = tx;
    this.#source = source;
  }

  add(target: JobTarget, given?: unknown, options: JobOptions<JobKey> = {}): MaybePromise<string> {
    const { environment, now } = this.#scope;
    const { afterMs, at, key: givenKey, ...others } = options;
    const names = this.#namesOf(target, "add");
    const name = names.at(-1)!;
    const refuse = (why: string) => new TypeError(`Cannot add a job for ${name}: ${why}`);
    const args = given === undefined ? undefined : toJson(given);
    const named = this.#namedOrigin(others, refuse, args);
    const dueAt = dueTimeOf(afterMs, at, now(), refuse);
    const key = givenKey === undefined ? undefined : checkedKey(givenKey, refuse);
    const { resultBytesMax } = environment.limits;
    if (args !== undefined && args.length > resultBytesMax)
      throw new RangeError(`Cannot add a job for ${name}: its arguments exceed ${resultBytesMax} characters`);
    const source = this.#source;
    const route = named && JSON.stringify([named.route, named.args]);
    const id = source.kind === "job" ? source.ids.next(names[0]!, route, key, args) : newJobId(environment);
    const write = (search: KeySearch, { found, slot }: KeyMatches): MaybePromise<string> => {
      const begun = found.find(({ job }) => job.state !== STATE.pending)?.job;
      if (begun !== undefined && target.kind === "action") return idOfBegun(begun, args);
      const { route } = search.home;
      const replaced = found.filter((each) => each.route !== route || each.job.slot !== slot);
      const origin = this.#storedOrigin(named, search.locations, args);
      const job = { function: name, id, dueAt, args: args ?? null };
      const row = {
        ...job,
        slot,
        state: STATE.pending,
        attempt: 0,
        origin: origin && textOfOrigin(origin, id),
      };
      return andThen(this.#remove(replaced), () => {
        jobTable(this.#tx, route).upsert(row);
        const { onAdded } = this.#scope;
        if (onAdded !== undefined) this.#tx.onCommit(() => onAdded({ ...job, route }));
        return id;
      });
    };
    const find = (search: KeySearch): MaybePromise<KeyMatches> =>
      key === undefined ? { found: [], slot: keyedSlot(name, id) } : findKey(this.#tx, search);
    return this.#inOrder(name, key ?? id, () =>
      andThen(validArguments(name, target as AppFunction, args, environment), () =>
        andThen(this.#searchFor(names, key ?? id, named), (search) =>
          andThen(find(search), (matches) => write(search, matches)),
        ),
      ),
    );
  }

  cancel(target: JobTarget, givenKey: JobKey, options: JobRouteOptions = {}): MaybePromise<boolean> {
    const names = this.#namesOf(target, "cancel");
    const refuse = (why: string) => new TypeError(`Cannot cancel a job of ${names.at(-1)}: ${why}`);
    const named = this.#namedOrigin(options, refuse, undefined);
    const key = checkedKey(givenKey, refuse);
    const remove = ({ found }: KeyMatches): MaybePromise<boolean> => {
      // `add` may have filled the route in from the job's arguments, so false would be a guess.
      if (found.length === 0 && named !== undefined && !isFilled(named)) throw refuse(UNFILLED);
      const pending = found.filter(({ job }) => job.state === STATE.pending);
      return andThen(this.#remove(pending), () => pending.length > 0);
    };
    return this.#inOrder(names.at(-1)!, key, () =>
      andThen(this.#searchFor(names, key, named), (search) => andThen(findKey(this.#tx, search), remove)),
    );
  }

  finish(): Promise<void> | undefined {
    return this.#operations?.finish();
  }

  #inOrder<T>(name: string, key: string, operation: () => MaybePromise<T>): MaybePromise<T> {
    this.#operations ??= new JobOperations();
    return this.#operations.run(keyedSlot(name, key), operation);
  }

  #remove(found: KeyMatches["found"]): MaybePromise<unknown> {
    return all(found.map(({ job, route }) => jobTable(this.#tx, route).delete(job.slot)));
  }

  #namesOf(target: JobTarget, verb: string): readonly string[] {
    const names = this.#scope.names.get(target);
    if (names !== undefined) return names;
    const what = 'an action or a mutation with access "internal", and be passed to define';
    throw new TypeError(`Cannot ${verb} the job: its function must be ${what}`);
  }

  get #ownArguments(): ReadonlyMap<string, unknown> {
    this.#routable ??= routableArguments(this.#source.args);
    return this.#routable;
  }

  /** Undefined without the option `route`. @param args those of the job, which go before the caller's */
  #namedOrigin(
    { route, ...others }: JobRouteOptions,
    refuse: Refuse,
    args: string | undefined,
  ): Origin | undefined {
    // A misspelt `afterMs` would otherwise run the job at once.
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) throw refuse(`there is no option "${unknown}"`);
    if (route === undefined) return undefined;
    const { partitions, tables } = this.#scope.app;
    checkRoute(route, tables, refuse);
    const values = route.includes("{")
      ? new Map([...this.#ownArguments, ...routableArguments(args)])
      : new Map();
    const origin = { route, args: picked(values, placeholdersOf(route)), caller: undefined };
    if (
      args === undefined &&
      !isFilled(origin) &&
      isPartitionRoute(new JobLocations(NO_SETTINGS, partitions).homeOf(origin).route)
    )
      throw refuse(UNFILLED);
    return origin;
  }

  /** Undefined for a job that has none. */
  #ownOrigin(): Origin | undefined {
    const source = this.#source;
    if (source.kind === "call")
      return { route: source.route, args: Object.fromEntries(this.#ownArguments), caller: source.name };
    const { function: caller, state } = source.job;
    // No call has added a recurring job, so its row has no origin to pass on.
    if (state === STATE.recurring) return { route: this.#scope.app.defined[caller]!.route, args: {}, caller };
    return originOf(source.job);
  }

  /**
   * Of a call's arguments, the origin keeps those that its route names, and those that the job has too. The
   * others may be secrets.
   */
  #storedOrigin(
    named: Origin | undefined,
    locations: JobLocations,
    args: string | undefined,
  ): Origin | undefined {
    const origin = named ?? this.#ownOrigin();
    if (named !== undefined || this.#source.kind === "job") return origin;
    const { caller, route } = locations.current(origin!);
    const own = this.#ownArguments;
    const shared = [...(own.size === 0 ? [] : routableArguments(args))]
      .filter(([name, value]) => JSON.stringify(value) === JSON.stringify(own.get(name)))
      .map(([name]) => name);
    return {
      caller,
      route,
      args: picked(own, [...placeholdersOf(route), ...shared.slice(0, SPARE_ARGUMENTS_MAX)]),
    };
  }

  /** It opens the table of the home. The settings there bind also a version that names other routes. */
  #searchFor(known: readonly string[], key: string, named: Origin | undefined): MaybePromise<KeySearch> {
    const source = this.#source;
    const { partitions } = this.#scope.app;
    const origin = named ?? this.#ownOrigin();
    const isInherited = named === undefined && source.kind === "job";
    const first = isInherited
      ? source.route
      : new JobLocations(NO_SETTINGS, partitions).homeOf(origin!).route;
    return andThen(openJobTable(this.#tx, first), (settings) => {
      const locations = new JobLocations(settings, partitions);
      const names = withOtherNames(known, settings);
      const home = isInherited ? locations.destinationOf(origin) : locations.homeOf(origin!);
      if (home === undefined) return { locations, names, key, ...this.#guess(locations, settings) };
      const former = locations.locationsOf(origin!);
      // Format 1 did not fill in the option `route`, unless it named a partition.
      if (named !== undefined && home.tenant === undefined)
        former.push({ route: named.route, tenant: undefined });
      const search = { locations, names, key, home, guesses: [], former };
      return home.route === first ? search : andThen(openJobTable(this.#tx, home.route), () => search);
    });
  }

  /**
   * A job without a destination adds its jobs beside itself. Calls may have put keys of its route elsewhere,
   * so it also looks in the locations of each route that its own arguments fill in to its table.
   */
  #guess(
    locations: JobLocations,
    { formerRoutes }: JobSettings,
  ): Pick<KeySearch, "home" | "guesses" | "former"> {
    const { route } = this.#source;
    const args = Object.fromEntries(this.#ownArguments);
    const routes = new Set([
      ...Object.values(this.#scope.app.defined).map((each) => each.route),
      ...formerRoutes.map(([, to]) => to),
    ]);
    const lists = Array.from(routes, (each) =>
      locations.locationsOf({ route: each, args, caller: UNKNOWN_CALLER }),
    );
    const fitting = lists.filter((list) => list.some((location) => location.route === route));
    return {
      home: { route, tenant: undefined },
      guesses: fitting.map(([home]) => home!),
      former: fitting.flat(),
    };
  }
}

type Refuse = (why: string) => TypeError;

const UNFILLED = "give the values of the placeholders in its route";
/** No function has this name, so its route is never replaced. */
const UNKNOWN_CALLER = "?";

function isFilled({ args, route }: Origin): boolean {
  return placeholdersOf(route).every((name) => Object.hasOwn(args, name));
}

function picked(values: ReadonlyMap<string, unknown>, names: readonly string[]): Origin["args"] {
  return Object.fromEntries(names.flatMap((name) => (values.has(name) ? [[name, values.get(name)]] : [])));
}

/** AP-41: a new id would repeat the effect of an action that has begun, and the old one drop a change. */
function idOfBegun({ args: stored, function: name, id }: Job, args: string | undefined): string {
  if (canonical(stored ?? undefined) === canonical(args)) return id;
  const why = "an action with this key has begun, and has other arguments";
  throw new KhonsuError("KHONSU_JOB_STARTED", `Cannot add a job for ${name}: ${why}`);
}

function dueTimeOf(afterMs: unknown, at: unknown, now: number, refuse: Refuse): Date {
  if (at !== undefined && afterMs !== undefined) throw refuse("give either at or afterMs");
  if (at !== undefined && !isDate(at)) throw refuse("at must be a Date");
  if (afterMs !== undefined && typeof afterMs !== "number") throw refuse("afterMs must be a number");
  const dueAt = new Date(at?.getTime() ?? now + (afterMs ?? 0));
  if (Number.isNaN(+dueAt)) throw refuse("its time is not a valid date");
  return dueAt;
}

function checkedKey(given: unknown, refuse: Refuse): string {
  const key = typeof given === "bigint" || Number.isFinite(given) ? String(given) : given;
  if (typeof key === "string" && key.length <= KEY_LENGTH_MAX && !/\p{Surrogate}/u.test(key)) return key;
  throw refuse(`key must be a number, or well-formed text of up to ${KEY_LENGTH_MAX} characters`);
}
