/**
 * What holds for the jobs of all routes: where deployments have moved them (AP-49), and which functions are
 * paused (AP-54). One row of the store has these settings. The marker of each job table has a copy, so that
 * calls and runners obey them in their own transactions, without reading another shard.
 */
import { type MaybePromise, rowType, type TransactionContext } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import { andThen } from "@khonsu/core/internal";
import { SERIALIZABLE } from "../execution/call.ts";
import {
  FORMAT,
  JobRow,
  type JobStore,
  jobTable,
  jobTableOf,
  MARKER_SLOT,
  NO_JOB,
  routesWithJobs,
} from "./job-table.ts";

export type Pairs<T> = readonly (readonly [name: string, value: T])[];

export interface JobSettings {
  /** The route of each mutation that has ever changed it. It binds every version of the app. */
  readonly routes: Pairs<string>;
  /** Likewise the number of partitions of each table, which is 0 for an ordinary one. */
  readonly partitions: Pairs<number>;
  /** The routes that may still have jobs of another, each with that other one. */
  readonly formerRoutes: Pairs<string>;
  /** The tables whose former partitions may still have jobs, each with their number. */
  readonly formerPartitions: Pairs<number>;
  /** Pairs of names of one function. During a rollout, the former version knows only one of them. */
  readonly aliases: Pairs<string>;
  /** The functions that an operator has paused, or `ALL_FUNCTIONS`. */
  readonly paused: readonly string[];
  /** The functions that are paused because they get stuck, each with the version of the app that does. */
  readonly stuck: Pairs<string>;
}

export interface SchedulerState {
  readonly settings: JobSettings;
  /** Those of the last deployment, including the unchanged ones. */
  readonly routes: Pairs<string>;
  readonly partitions: Pairs<number>;
  /** Whether a change of these may not have reached all markers. */
  readonly isCopying: boolean;
  /** The recent stuck runs of each function. `at` is the time of the last one. */
  readonly stuckRuns: Pairs<{ readonly version: string; readonly count: number; readonly at: number }>;
}

export const ALL_FUNCTIONS = "*";
export const NO_SETTINGS: JobSettings = {
  routes: [],
  partitions: [],
  formerRoutes: [],
  formerPartitions: [],
  aliases: [],
  paused: [],
  stuck: [],
};
const NO_STATE: SchedulerState = {
  settings: NO_SETTINGS,
  routes: [],
  partitions: [],
  isCopying: false,
  stuckRuns: [],
};

const SCHEDULER = "khonsu.scheduler.v1";
const STATE_KEY = "state";
const StateRow = rowType({ name: new Utf8(), value: new Utf8() }, { key: "name" });
const MARKERS_PER_COMMIT = 256;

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

export function readState(tx: TransactionContext): MaybePromise<SchedulerState> {
  return andThen(tx.table(SCHEDULER, StateRow).get(STATE_KEY), (row) =>
    row === undefined ? NO_STATE : (JSON.parse(row.value) as SchedulerState),
  );
}

/** Writes only if the state changes. The markers get new settings from `copySettings`. */
export async function changeState(
  tx: TransactionContext,
  change: (state: SchedulerState) => MaybePromise<SchedulerState>,
): Promise<SchedulerState> {
  const before = await readState(tx);
  const state = await change(before);
  const value = JSON.stringify(state);
  if (value === JSON.stringify(before)) return state;
  if (before === NO_STATE) await tx.defineTable(SCHEDULER, StateRow);
  tx.table(SCHEDULER, StateRow).upsert({ name: STATE_KEY, value });
  return state;
}

/** A table that is created meanwhile gets the settings from `openJobTable`. */
export async function copySettings(store: JobStore, timeout?: number): Promise<void> {
  const routes = await routesWithJobs(store, timeout);
  for (let i = 0; i < routes.length; i += MARKERS_PER_COMMIT) {
    const some = routes.slice(i, i + MARKERS_PER_COMMIT);
    await store.transact((tx) => copySettingsTo(tx, some), { ...SERIALIZABLE, timeout });
  }
}

export async function copySettingsTo(tx: TransactionContext, routes: readonly string[]): Promise<void> {
  const args = textOf((await readState(tx)).settings);
  const copy = async (route: string): Promise<void> => {
    const table = jobTable(tx, route);
    const marker = await table.get(MARKER_SLOT, MARKER_COLUMNS);
    if (marker !== undefined && marker.args !== args) await table.update(MARKER_SLOT, { args });
  };
  await Promise.all(routes.map(copy));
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
    (row) => row && { isCurrent: row.attempt >= FORMAT, settings: settingsOf(row.args) },
  );
}

/**
 * Returns the settings, after it has created the table or brought it to the present format if necessary. In
 * a batch that evicts the call.
 */
export function openJobTable(tx: TransactionContext, route: string): MaybePromise<JobSettings> {
  const mark = ({ settings }: SchedulerState): JobSettings => {
    jobTable(tx, route).upsert({ ...NO_JOB, slot: MARKER_SLOT, attempt: FORMAT, args: textOf(settings) });
    return settings;
  };
  return andThen(readMarker(tx, route), (marker) => {
    if (marker?.isCurrent) return marker.settings;
    // Serializability alone would let the table appear after `copySettings` has listed the others.
    const defined = andThen(tx.defineTable(jobTableOf(route), JobRow), () => tx.ensure(SCHEDULER));
    return andThen(defined, () => andThen(readState(tx), mark));
  });
}

const NO_TEXT = JSON.stringify(NO_SETTINGS);

function textOf(settings: JobSettings): string | null {
  const text = JSON.stringify(settings);
  return text === NO_TEXT ? null : text;
}

/** Each call that adds a job reads a marker, and all markers have the same text. */
let last = { text: NO_TEXT, settings: NO_SETTINGS };

function settingsOf(text: string | null): JobSettings {
  if (text === null) return NO_SETTINGS;
  if (text !== last.text) last = { text, settings: JSON.parse(text) };
  return last.settings;
}
