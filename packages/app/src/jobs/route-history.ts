/** AP-49: compares the routes, partitions and names of a version with those of the last deployment. */
import { type App, defaultRouteOf } from "../definition.ts";
import { DEFAULT_CALLER } from "./job-locations.ts";
import type { Pairs, SchedulerState } from "./job-settings.ts";
import { isJobTarget } from "./job-writer.ts";

/** The route of each function that can add a job. */
export function namedRoutes({ functions, tables }: App): Pairs<string> {
  const mutations = Object.entries(functions).filter(([, { kind }]) => kind === "mutation");
  return [
    [DEFAULT_CALLER, defaultRouteOf(tables)],
    ...mutations.map(([name, { route }]) => [name, route] as const),
  ];
}

/** It keeps `settings` as the same object if no route has changed. */
export function withRoutes(state: SchedulerState, named: Pairs<string>): SchedulerState {
  const now = new Map(named);
  const changed = state.routes.filter(([name, route]) => (now.get(name) ?? route) !== route);
  const inUse = new Set(now.values());
  // The jobs of a mutation that is gone, perhaps under a new name, follow those of its route.
  for (const [name, route] of state.routes) {
    const successor =
      changed.find((each) => each[1] === route && each[0] !== DEFAULT_CALLER) ??
      changed.find((each) => each[1] === route);
    if (now.has(name) || inUse.has(route) || successor === undefined) continue;
    now.set(name, now.get(successor[0])!);
    changed.push([name, route]);
  }
  const routes = [...new Map([...state.routes, ...now])];
  if (changed.length === 0) return { ...state, routes };
  const { formerRoutes } = state.settings;
  const moves = changed.flatMap(([name, from]) => {
    const earlier = formerRoutes.filter(([, to]) => to === from).map(([each]) => each);
    return [from, ...earlier].map((each) => [each, now.get(name)!] as const);
  });
  const settings = {
    ...state.settings,
    routes: [
      ...new Map([...state.settings.routes, ...changed.map(([name]) => [name, now.get(name)!] as const)]),
    ],
    formerRoutes: distinct([...formerRoutes, ...moves.filter(([from, to]) => from !== to)]),
  };
  return { ...state, routes, settings, isCopying: true };
}

export function withPartitions(state: SchedulerState, now: ReadonlyMap<string, number>): SchedulerState {
  const changed = state.partitions.filter(([table, count]) => (now.get(table) ?? count) !== count);
  const partitions = [...new Map([...state.partitions, ...now])];
  if (changed.length === 0) return { ...state, partitions };
  const former = [...state.settings.formerPartitions, ...changed];
  const settings = {
    ...state.settings,
    partitions: [
      ...new Map([
        ...state.settings.partitions,
        ...changed.map(([table]) => [table, now.get(table)!] as const),
      ]),
    ],
    formerPartitions: distinct(former.filter(([table, count]) => now.get(table) !== count)),
  };
  return { ...state, partitions, settings, isCopying: true };
}

/** A pair stays until an app has neither name, or has them for different functions. */
export function withAliases(state: SchedulerState, { functions }: App): SchedulerState {
  const targets = new Map(Object.entries(functions).filter(([, each]) => isJobTarget(each)));
  const kept = state.settings.aliases.filter(
    (pair) => new Set(pair.flatMap((name) => targets.get(name) ?? [])).size === 1,
  );
  const names = [...targets.keys()];
  const present = names.flatMap((name) =>
    names
      .filter((other) => other !== name && targets.get(other) === targets.get(name))
      .map((other) => [name, other] as const),
  );
  const aliases = distinct([...kept, ...present]);
  if (JSON.stringify(aliases) === JSON.stringify(state.settings.aliases)) return state;
  return { ...state, settings: { ...state.settings, aliases }, isCopying: true };
}

function distinct<T>(pairs: Pairs<T>): Pairs<T> {
  return [...new Map(pairs.map((pair) => [JSON.stringify(pair), pair])).values()];
}
