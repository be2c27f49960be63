/**
 * How the app reads and spreads the settings of jobs. Core has their stored form, because a restore pauses
 * jobs without this package.
 */
import type { MaybePromise, TransactionContext } from "@khonsu/core";
import {
  ALL_FUNCTIONS,
  andThen,
  type JobSettings,
  MARKER_SLOT,
  type Pairs,
  readState,
  SCHEDULER,
  type SchedulerState,
  settingsOfText,
  textOfSettings,
} from "@khonsu/core/internal";
import { SERIALIZABLE } from "../execution/call.ts";
import {
  FORMAT,
  JobRow,
  type JobStore,
  type JobTable,
  jobTable,
  jobTableOf,
  NO_JOB,
  routesWithJobs,
} from "./job-table.ts";

export {
  ALL_FUNCTIONS,
  changeState,
  type JobSettings,
  NO_SETTINGS,
  type Pairs,
  readState,
  type SchedulerState,
} from "@khonsu/core/internal";

export function lookUp<T>(pairs: Pairs<T>, name: string | undefined): T | undefined {
  return pairs.find(([each]) => each === name)?.[1];
}

export function without<T>(pairs: Pairs<T>, name: string): Pairs<T> {
  return pairs.filter(([each]) => each !== name);
}

export function isMoving({ formerPartitions, formerRoutes }: JobSettings): boolean {
  return formerRoutes.length + formerPartitions.length > 0;
}

/** Whether these name one function, as they do once it has been renamed. */
export function isSameFunction({ aliases }: JobSettings, name: string, other: string): boolean {
  return name === other || aliases.some((pair) => pair[0] === name && pair[1] === other);
}

/** Who has paused the function for this version of the app. Undefined if its jobs run. */
export function pauseOf(settings: JobSettings, name: string, version: string | undefined) {
  const { paused, stuck } = settings;
  if (paused.some((each) => each === ALL_FUNCTIONS || isSameFunction(settings, name, each)))
    return "operator";
  return version !== undefined && lookUp(stuck, name) === version ? "stuck" : undefined;
}

const MARKERS_PER_COMMIT = 256;

export type SettingsChange = (settings: JobSettings) => JobSettings;

/**
 * Copies the settings to all markers. A table that is created meanwhile gets them from `openJobTable`. Each
 * marker keeps its own pauses, which an operator may have changed while the shard of the settings was down.
 */
export async function copySettings(store: JobStore, timeout?: number): Promise<void> {
  const changeIn = async (tx: TransactionContext): Promise<SettingsChange> => {
    const { settings } = await readState(tx);
    return ({ paused }) => ({ ...settings, paused });
  };
  await changeMarkers(store, await routesWithJobs(store, timeout), changeIn, timeout);
}

/** Resolves with the new settings of the markers. */
export async function changeMarkers(
  store: JobStore,
  routes: readonly string[],
  changeIn: (tx: TransactionContext) => MaybePromise<SettingsChange>,
  timeout?: number,
): Promise<JobSettings[]> {
  const changed: JobSettings[] = [];
  for (let i = 0; i < routes.length; i += MARKERS_PER_COMMIT) {
    const some = routes.slice(i, i + MARKERS_PER_COMMIT);
    const body = async (tx: TransactionContext): Promise<JobSettings[]> => {
      const change = await changeIn(tx);
      return Promise.all(some.map((route) => changeMarker(jobTable(tx, route), change)));
    };
    changed.push(...(await store.transact(body, { ...SERIALIZABLE, timeout })));
  }
  return changed;
}

async function changeMarker(table: JobTable, change: SettingsChange): Promise<JobSettings> {
  const marker = await table.get(MARKER_SLOT, MARKER_COLUMNS);
  const settings = change(settingsOfText(marker?.args ?? null));
  const args = textOfSettings(settings);
  if (marker !== undefined && marker.args !== args) await table.update(MARKER_SLOT, { args });
  return settings;
}

const MARKER_COLUMNS = { columns: ["attempt", "args"] } as const;

export interface Marker {
  /** Whether the table has the present format. */
  readonly isCurrent: boolean;
  readonly settings: JobSettings;
}

/** Undefined if the route has no job table. */
export function readMarker(tx: TransactionContext, route: string): MaybePromise<Marker | undefined> {
  return andThen(
    jobTable(tx, route).get(MARKER_SLOT, MARKER_COLUMNS),
    (row) => row && { isCurrent: row.attempt >= FORMAT, settings: settingsOfText(row.args) },
  );
}

/**
 * Returns the settings, after it has created the table or brought it to the present format if necessary. In
 * a batch that evicts the call.
 */
export function openJobTable(tx: TransactionContext, route: string): MaybePromise<JobSettings> {
  const mark = ({ settings }: SchedulerState): JobSettings => {
    jobTable(tx, route).upsert({
      ...NO_JOB,
      slot: MARKER_SLOT,
      attempt: FORMAT,
      args: textOfSettings(settings),
    });
    return settings;
  };
  return andThen(readMarker(tx, route), (marker) => {
    if (marker?.isCurrent) return marker.settings;
    // Serializability alone would let the table appear after `copySettings` has listed the others.
    const defined = andThen(tx.defineTable(jobTableOf(route), JobRow), () => tx.ensure(SCHEDULER));
    return andThen(defined, () => andThen(readState(tx), mark));
  });
}
