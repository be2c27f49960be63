/**
 * AP-50: finds the jobs that have a key, and the slot for a new one.
 *
 * The tenants of a partition share its table. A job takes the plain slot of its key, as stored jobs of
 * format 1 do, unless a job of another tenant is there. Only then does it take a slot with its tenant.
 */
import type { MaybePromise, TransactionContext } from "@khonsu/core";
import { andThen } from "@khonsu/core/internal";
import { type JobLocations, type Location, originOf } from "./job-locations.ts";
import type { JobSettings } from "./job-settings.ts";
import { type Job, jobTable, keyedSlot } from "./job-table.ts";

export interface KeySearch {
  readonly locations: JobLocations;
  /** The names of the function. A new job gets the last. */
  readonly names: readonly string[];
  readonly key: string;
  /** Where a new job goes. */
  readonly home: Location;
  /** The other locations whose jobs are the caller's own. Only a job without a destination has any. */
  readonly guesses: readonly Location[];
  /** The locations that may still have jobs of these. */
  readonly former: readonly Location[];
}

export interface KeyMatches {
  readonly found: readonly { readonly route: string; readonly job: Job }[];
  /** In the home. It is free, or has one of the found jobs. */
  readonly slot: string;
}

/** The names that a version knows, after those that other versions have for the function. */
export function withOtherNames(names: readonly string[], { aliases }: JobSettings): readonly string[] {
  const others = aliases.filter(([name, other]) => names.includes(name) && !names.includes(other));
  return others.length === 0 ? names : [...others.map(([, other]) => other), ...names];
}

export function findKey(tx: TransactionContext, search: KeySearch): MaybePromise<KeyMatches> {
  const { former, guesses, home, key, names, locations } = search;
  const own = [home, ...guesses];
  const slots: { readonly route: string; readonly slot: string }[] = [];
  const note = (route: string, slot: string): void => {
    if (!slots.some((each) => each.route === route && each.slot === slot)) slots.push({ route, slot });
  };
  for (const { route, tenant } of [...own, ...former]) {
    for (const name of names) {
      note(route, keyedSlot(name, key));
      if (tenant !== undefined) note(route, keyedSlot(name, key, tenant));
    }
  }
  const isOwn = (route: string, job: Job): boolean => {
    if (route === home.route && home.tenant === undefined) return true;
    const destination = locations.destinationOf(originOf(job));
    if (destination === undefined) return true;
    return own.some(
      (location) => location.route === destination.route && location.tenant === destination.tenant,
    );
  };
  const plain = keyedSlot(names.at(-1)!, key);
  return andThen(all(slots.map(({ route, slot }) => jobTable(tx, route).get(slot))), (rows) => {
    const stored = rows.flatMap((job, i) => (job === undefined ? [] : { route: slots[i]!.route, job }));
    const found = stored.filter(({ job, route }) => isOwn(route, job));
    const other = stored.find(({ job, route }) => route === home.route && job.slot === plain);
    const isTaken = other !== undefined && !found.includes(other);
    return { found, slot: isTaken ? keyedSlot(names.at(-1)!, key, home.tenant) : plain };
  });
}

/** Like `Promise.all`, but without a promise if none is given. */
export function all<T>(results: readonly MaybePromise<T>[]): MaybePromise<T[]> {
  return results.some((result) => result instanceof Promise) ? Promise.all(results) : (results as T[]);
}
