/**
 * What holds for the jobs of all routes: where deployments have moved them (AP-49), and which functions are
 * paused (AP-54). One row of the store has these settings. The marker of each job table has a copy, so that
 * calls and runners obey them in their own transactions, without reading another shard.
 *
 * Both `@khonsu/app` and the restore of `@khonsu/cluster` write them, and neither depends on the other.
 */
import { Utf8 } from "apache-arrow";
import { rowType } from "./schema/row-type.ts";
import { isJobTable } from "./system-tables.ts";
import { andThen, type MaybePromise } from "./transaction/promise.ts";
import type { TransactionContext } from "./transaction/transaction-context.ts";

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
  /** When a job of each function is last known to have succeeded. A state of 0.5.0 lacks it. */
  readonly successes?: Pairs<number>;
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

export const SCHEDULER = "khonsu.scheduler.v1";
const STATE_KEY = "state";
const StateRow = rowType({ name: new Utf8(), value: new Utf8() }, { key: "name" });

/**
 * The key of the row that shows that a job table is declared. A read of the table as a whole would conflict
 * with every other job. It belongs to no function, so it sorts before all jobs in the index.
 */
export const MARKER_SLOT = "declared";

export function readState(tx: TransactionContext): MaybePromise<SchedulerState> {
  return andThen(tx.table(SCHEDULER, StateRow).get(STATE_KEY), (row) =>
    row === undefined ? NO_STATE : (JSON.parse(row.value) as SchedulerState),
  );
}

/** Writes only if the state changes. The markers keep their settings. */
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

export function withPause(settings: JobSettings, name: string): JobSettings {
  return { ...settings, paused: [...new Set([...settings.paused, name])] };
}

/** Whether only a store with an app that can have jobs has this key. */
export function isKeyOfJobs(key: string): boolean {
  return key === SCHEDULER || isJobTable(key);
}

const NO_TEXT = JSON.stringify(NO_SETTINGS);

export function textOfSettings(settings: JobSettings): string | null {
  const text = JSON.stringify(settings);
  return text === NO_TEXT ? null : text;
}

/** Each call that adds a job reads a marker, and markers mostly have the same text. */
let last = { text: NO_TEXT, settings: NO_SETTINGS };

export function settingsOfText(text: string | null): JobSettings {
  if (text === null) return NO_SETTINGS;
  if (text !== last.text) last = { text, settings: JSON.parse(text) };
  return last.settings;
}
