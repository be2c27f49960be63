/**
 * AP-25: finds results of a client's subscriptions that show one moment, and runs only the queries whose data
 * has changed. The moment is the newest snapshot among the results. An older result holds at that moment if
 * it is found to be current afterwards. One that is not runs again, and so do all that have run before it,
 * since queries that run together share a snapshot. The set only grows, so the search ends. A subscription
 * that becomes stale meanwhile is left out (AP-56).
 */
import type { Runtime } from "@khonsu/core";
import type { QueryResult } from "./query-run.ts";
import type { Subscription } from "./subscription.ts";

export type Moment = ReadonlyMap<Subscription, QueryResult | "waits">;

/** The minimum time between two runs in milliseconds, so that a hot row does not make them fill the node. */
export const RERUN_MS = 50;
const ATTEMPTS_WITHOUT_PAUSE = 3;

/**
 * @param subscriptions have had their first results
 * @param isStrict whether the moment has to include every commit that was acknowledged before
 */
export async function findMoment(
  subscriptions: readonly Subscription[],
  isStrict: boolean,
  runtime: Runtime,
): Promise<Moment> {
  const lagging = new Set(subscriptions.filter(({ state }) => isStrict || state === "lagging"));
  for (const each of lagging) if (each.state === "lagging") each.state = "current";
  const changing = new Set<Subscription>();
  for (let attempts = 1; ; attempts++) {
    for (const each of subscriptions) if (each.isDue) changing.add(each);
    await Promise.all(served(changing).map((each) => each.run(lagging.delete(each))));
    const moment = new Map<Subscription, QueryResult | "waits">();
    for (const each of served(subscriptions)) if (each.result !== undefined) moment.set(each, each.result);
    const doubtful = [...served(lagging), ...olderIn(moment).filter((each) => !lagging.has(each))];
    const verdicts = await Promise.all(doubtful.map((each) => each.isCurrent()));
    if (!verdicts.includes(false)) return moment;
    for (const [i, each] of doubtful.entries()) {
      if (verdicts[i]) lagging.delete(each);
      else changing.add(each);
    }
    if (attempts >= ATTEMPTS_WITHOUT_PAUSE)
      await new Promise<void>((resolve) => runtime.schedule(RERUN_MS, resolve));
  }
}

function served(subscriptions: Iterable<Subscription>): Subscription[] {
  return [...subscriptions].filter(({ state }) => state === "current");
}

function olderIn(moment: Moment): Subscription[] {
  const timed = [...moment].filter((entry): entry is [Subscription, QueryResult] => entry[1] !== "waits");
  const newest = timed.reduce((greatest, [, { at }]) => Math.max(greatest, at), 0);
  return timed.filter(([, { at }]) => at < newest).map(([subscription]) => subscription);
}
