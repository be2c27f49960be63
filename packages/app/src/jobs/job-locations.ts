/**
 * AP-49, AP-50: in which table a job belongs, and in which ones its key is looked for.
 *
 * A job remembers its origin: the route under which it was added, the mutation that had this route, and the
 * arguments that may fill a route in. If a deployment gives that mutation another route, or the table other
 * partitions, the origin yields the job's new location. A job of format 1 has no origin, and a new route may
 * need an argument that the origin lacks. Such a job stays where it is, and matches its key from there.
 */
import { partsOfRoute, placeholdersOf, routeFor, valuesOfRoute, withPartitionCount } from "../route.ts";
import { type JobSettings, lookUp } from "./job-settings.ts";
import type { Job } from "./job-table.ts";

export interface Origin {
  /** As the app names it. */
  readonly route: string;
  readonly args: Readonly<Record<string, unknown>>;
  /** The mutation whose route the job follows. Undefined if the option `route` has named it. */
  readonly caller: string | undefined;
}

export interface Location {
  /** Filled in. */
  readonly route: string;
  /** In a partition: the values of its columns as a JSON array, if they are known. */
  readonly tenant: string | undefined;
}

/** Stands for the migrations, which have the app's default route. */
export const DEFAULT_CALLER = "";

/**
 * An origin has the end of its job's id. A release with format 1 has replaced jobs without replacing their
 * origins, and such a stored origin must be ignored.
 */
const ID_LENGTH = 6;

export function textOfOrigin({ args, caller, route }: Origin, id: string): string {
  return JSON.stringify([id.slice(-ID_LENGTH), route, args, caller]);
}

export function originOf({ id, origin }: Pick<Job, "id" | "origin">): Origin | undefined {
  if (origin === null) return undefined;
  const [end, route, args, caller] = JSON.parse(origin) as [string, string, Origin["args"], string | null];
  return id.endsWith(end) ? { route, args, caller: caller ?? undefined } : undefined;
}

export class JobLocations {
  readonly #settings: JobSettings;
  readonly #partitions: ReadonlyMap<string, number>;

  /** @param partitions the numbers that a version knows, for the tables that have never changed theirs */
  constructor(settings: JobSettings, partitions: ReadonlyMap<string, number>) {
    this.#settings = settings;
    this.#partitions = partitions;
  }

  /** The origin with the route that its mutation has now. */
  current(origin: Origin): Origin {
    const route = lookUp(this.#settings.routes, origin.caller);
    return route === undefined || route === origin.route ? origin : { ...origin, route };
  }

  /** Where the jobs of a call go. As for the call itself, any arguments will do. */
  homeOf(origin: Origin): Location {
    const { args, route } = this.current(origin);
    return locationOf(route, args, this.#countOf(route));
  }

  /** Where a stored job belongs. Undefined if it has to stay where it is. */
  destinationOf(origin: Origin | undefined): Location | undefined {
    if (origin === undefined) return undefined;
    const { args, route } = this.current(origin);
    const isKnown =
      route === origin.route || placeholdersOf(route).every((name) => Object.hasOwn(args, name));
    return isKnown ? this.homeOf(origin) : undefined;
  }

  /** The home, and the locations that may still have its jobs. */
  locationsOf(origin: Origin): Location[] {
    const { formerPartitions, formerRoutes } = this.#settings;
    const { args, route } = this.current(origin);
    const former = origin.caller === undefined ? [] : formerRoutes.filter(([, to]) => to === route);
    return [route, ...former.map(([from]) => from)].flatMap((each) => {
      const counts = formerPartitions.filter(([table]) => table === partsOfRoute(each)?.table);
      return [this.#countOf(each), ...counts.map(([, count]) => count)].map((count) =>
        locationOf(each, args, count),
      );
    });
  }

  #countOf(route: string): number {
    const table = route.endsWith(")") ? partsOfRoute(route)?.table : undefined;
    if (table === undefined) return 0;
    return lookUp(this.#settings.partitions, table) ?? this.#partitions.get(table) ?? 0;
  }
}

function locationOf(route: string, args: Origin["args"], count: number): Location {
  const text = route.includes("{") ? JSON.stringify(args) : undefined;
  if (count === 0) return { route: routeFor(route, text), tenant: undefined };
  const tenant = JSON.stringify(valuesOfRoute(route, text));
  return { route: routeFor(withPartitionCount(route, count), text), tenant };
}
