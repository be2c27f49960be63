/** AP-37: `jobs.add` and `jobs.cancel`. They only operate on rows, so their call stays in its batch. */
import type { MaybePromise, TransactionContext } from "@khonsu/core";
import { andThen } from "@khonsu/core/internal";
import { isDate } from "@khonsu/core/platform";
import { type AppFunction, checkRoute } from "../definition.ts";
import { validArguments } from "../execution/admission.ts";
import type { Call } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import type { JobOptions, JobRouteOptions, Jobs, JobTarget } from "../job-api.ts";
import { toJson } from "../json.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { hasPlaceholders, isPartitionRoute, routeFor } from "../route.ts";
import { createJobTable, jobTable, keyedSlot, MARKER_SLOT, newJobId, STATE } from "./job-table.ts";

const KEY_LENGTH_MAX = 256;

/** What the calls of one version of an app share. */
export interface JobScope {
  readonly app: RoutedApp;
  /** Those of the functions that can be jobs. */
  readonly names: ReadonlyMap<object, string>;
  readonly environment: Environment;
  /** The time from which `afterMs` counts, in milliseconds since 1970. */
  readonly now: () => number;
  /** Called after the commit of a job. Undefined on a node, which learns of jobs from its shards. */
  readonly onAdded: ((route: string, dueAt: number) => void) | undefined;
}

export function isJobTarget({ access, kind }: AppFunction): boolean {
  return access === "internal" && kind !== "query";
}

export function jobNamesOf({ defined }: RoutedApp): Map<AppFunction, string> {
  return new Map(
    Object.entries(defined).flatMap(([name, each]) => (isJobTarget(each) ? [[each, name]] : [])),
  );
}

export function jobWritersOf(scope: JobScope): NonNullable<Call["jobs"]> {
  return (tx, { definition, args }) => new JobWriter(scope, tx, definition.route, args);
}

/** It uses no `await`, so on an embedded store a mistake is thrown even if the body does not await it. */
class JobWriter implements Jobs {
  readonly #scope: JobScope;
  readonly #tx: TransactionContext;
  readonly #route: string;
  readonly #args: string | undefined;

  /** @param args of the call as JSON, for the placeholders in its route. Few calls need them filled in. */
  constructor(scope: JobScope, tx: TransactionContext, route: string, args: string | undefined) {
    this.#scope = scope;
    this.#tx = tx;
    this.#route = route;
    this.#args = args;
  }

  add(target: JobTarget, given?: unknown, options: JobOptions = {}): MaybePromise<string> {
    const { environment, now, onAdded } = this.#scope;
    const { afterMs, at, key, ...others } = options;
    const name = this.#nameOf(target, "add");
    const refuse = (why: string) => new TypeError(`Cannot add a job for ${name}: ${why}`);
    const args = given === undefined ? undefined : toJson(given);
    const route = this.#routeOf(others, refuse, args);
    const dueAt = dueTimeOf(afterMs, at, now(), refuse);
    const id = newJobId(environment);
    const slot = keyedSlot(name, key === undefined ? id : checkedKey(key, refuse));
    const { resultBytesMax } = environment.limits;
    if (args !== undefined && args.length > resultBytesMax)
      throw new RangeError(`Cannot add a job for ${name}: its arguments exceed ${resultBytesMax} characters`);
    const table = jobTable(this.#tx, route);
    const write = (): string => {
      table.upsert({ slot, function: name, id, state: STATE.pending, dueAt, attempt: 0, args });
      if (onAdded !== undefined) this.#tx.onCommit(() => onAdded(route, +dueAt));
      return id;
    };
    const writeOrCreate = (): MaybePromise<string> =>
      andThen(table.get(MARKER_SLOT, ONLY_STATE), (marker) =>
        marker === undefined ? andThen(createJobTable(this.#tx, route), write) : write(),
      );
    return andThen(validArguments(name, target as AppFunction, args, environment), () => {
      if (key === undefined || target.kind !== "action") return writeOrCreate();
      // AP-41: a new id would repeat the effect of an action that has begun.
      return andThen(table.get(slot, ONLY_STATE), (row) =>
        row === undefined || row.state === STATE.pending ? writeOrCreate() : row.id,
      );
    });
  }

  cancel(target: JobTarget, key: string, options: JobRouteOptions = {}): MaybePromise<boolean> {
    const name = this.#nameOf(target, "cancel");
    const refuse = (why: string) => new TypeError(`Cannot cancel a job of ${name}: ${why}`);
    const table = jobTable(this.#tx, this.#routeOf(options, refuse));
    const slot = keyedSlot(name, checkedKey(key, refuse));
    return andThen(
      table.get(slot, ONLY_STATE),
      (row) => row?.state === STATE.pending && andThen(table.delete(slot), () => true),
    );
  }

  #nameOf(target: JobTarget, verb: string): string {
    const name = this.#scope.names.get(target);
    if (name !== undefined) return name;
    const what = 'an action or a mutation with access "internal", and be passed to define';
    throw new TypeError(`Cannot ${verb} the job: its function must be ${what}`);
  }

  /** @param args those of the job, for a route that names a partition */
  #routeOf({ route, ...others }: JobRouteOptions, refuse: Refuse, args?: string): string {
    // A misspelt `afterMs` would otherwise run the job at once.
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) throw refuse(`there is no option "${unknown}"`);
    if (route === undefined) return routeFor(this.#route, this.#args);
    const { storedRoute, tables } = this.#scope.app;
    checkRoute(route, tables, refuse);
    const stored = storedRoute(route);
    if (!isPartitionRoute(stored)) return route;
    if (args === undefined && hasPlaceholders(route))
      throw refuse("give the values of the partition in its route");
    return routeFor(stored, args);
  }
}

type Refuse = (why: string) => TypeError;

const ONLY_STATE = { columns: ["id", "state"] } as const;

function dueTimeOf(afterMs: unknown, at: unknown, now: number, refuse: Refuse): Date {
  if (at !== undefined && afterMs !== undefined) throw refuse("give either at or afterMs");
  if (at !== undefined && !isDate(at)) throw refuse("at must be a Date");
  if (afterMs !== undefined && typeof afterMs !== "number") throw refuse("afterMs must be a number");
  const dueAt = new Date(at?.getTime() ?? now + (afterMs ?? 0));
  if (Number.isNaN(+dueAt)) throw refuse("its time is not a valid date");
  return dueAt;
}

function checkedKey(key: unknown, refuse: Refuse): string {
  if (typeof key === "string" && key.length <= KEY_LENGTH_MAX && !/\p{Surrogate}/u.test(key)) return key;
  throw refuse(`key must be well-formed text of up to ${KEY_LENGTH_MAX} characters`);
}
