/**
 * AP-55: what an operator has to know about the jobs in the shards that this node leads. It does not rely on
 * a runner, because it matters most when there is none, as on a node without the app.
 */
import type { FollowLedKeys, JobSettings, JobSteps, JobSummary } from "@khonsu/app/internal";
import type { Runtime, TransactionContext } from "@khonsu/core";
import { isJobTable } from "@khonsu/core/internal";
import { counted } from "../counted.ts";
import type { JobCounts } from "../node/metrics/job-metrics.ts";

export interface JobHealthOptions {
  readonly follow: FollowLedKeys;
  /** Runs the body in a read-only transaction. */
  readonly read: <R>(body: (tx: TransactionContext) => Promise<R>) => Promise<R>;
  /** Undefined while the node serves no app. */
  readonly app: () => Pick<JobSteps, "functionOf" | "version"> | undefined;
  readonly runtime: Runtime;
  readonly wallClock: () => number;
  readonly onCounts: (counts: readonly JobCounts[]) => void;
}

interface TableView {
  readonly summaries: readonly JobSummary[];
  readonly settings: JobSettings | undefined;
}

/** The pause between two readings, in milliseconds. With very many tables it grows with their duration. */
const PAUSE_MS = 3000;
const PAUSE_MAX_MS = 60_000;
const PAUSE_PER_READING = 100;
const OVERDUE_MS = 60_000;
/** A program with `startApp` may run the jobs of a node without the app, so they get this much time. */
const UNSERVED_MS = 12_000;
const NAMES_MAX = 10;

export class JobHealth {
  warnings: readonly string[] = [];
  readonly #options: JobHealthOptions;
  readonly #keys: ReturnType<FollowLedKeys>;
  /** The tables that had jobs at the last reading, or have changed since. */
  readonly #tables = new Set<string>();
  /** Undefined if no reading is planned or running. */
  #cancel: (() => void) | undefined = undefined;
  #isClosed = false;

  constructor(options: JobHealthOptions) {
    this.#options = options;
    this.#keys = options.follow(isJobTable, (key) => {
      this.#tables.add(key);
      this.#readAfter(PAUSE_MS);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#keys.close();
  }

  #readAfter(milliseconds: number): void {
    if (!this.#isClosed)
      this.#cancel ??= this.#options.runtime.schedule(milliseconds, () => void this.#read());
  }

  async #read(): Promise<void> {
    const { onCounts, read, runtime, wallClock } = this.#options;
    // A node without jobs starts faster without this module.
    const { pauseOf, readMarker, routeOfJobTable, summarizeJobs } = await import("@khonsu/app/internal");
    const startedAt = runtime.now();
    const views: TableView[] = [];
    for (const key of [...this.#tables]) {
      const route = routeOfJobTable(key);
      this.#tables.delete(key);
      if (this.#isClosed || route === undefined || !this.#keys.has(key)) continue;
      // The status already shows a shard that cannot be read.
      const view = await read(async (tx) => ({
        summaries: await summarizeJobs(tx, route, wallClock()),
        settings: (await readMarker(tx, route))?.settings,
      })).catch(() => undefined);
      if (view?.summaries.length !== 0) this.#tables.add(key);
      if (view !== undefined) views.push(view);
    }
    const app = this.#options.app();
    const functions = byFunction(views, wallClock(), (settings, name) =>
      pauseOf(settings, name, app?.version),
    );
    this.warnings = warningsOf(functions, app && ((name) => app.functionOf(name) !== undefined));
    onCounts(functions);
    this.#cancel = undefined;
    const pauseMs = Math.min(PAUSE_PER_READING * (runtime.now() - startedAt), PAUSE_MAX_MS);
    if (this.#tables.size > 0) this.#readAfter(Math.max(PAUSE_MS, pauseMs));
  }
}

export interface FunctionHealth extends JobCounts {
  readonly pause: "operator" | "stuck" | undefined;
  /** Whether it recurs, and its last attempt has failed or could not be made. */
  readonly hasFailedRun: boolean;
}

function byFunction(
  views: readonly TableView[],
  now: number,
  pauseOf: (settings: JobSettings, name: string) => FunctionHealth["pause"],
): FunctionHealth[] {
  const all = new Map<string, FunctionHealth>();
  for (const { settings, summaries } of views) {
    for (const { due, error, failed, function: name, nextAt, recurs, waiting } of summaries) {
      const sum = all.get(name);
      all.set(name, {
        name,
        waiting: waiting + (sum?.waiting ?? 0),
        due: due + (sum?.due ?? 0),
        failed: failed + (sum?.failed ?? 0),
        oldestDueMs: Math.max(now - (nextAt ?? now), sum?.oldestDueMs ?? 0),
        pause: (settings && pauseOf(settings, name)) ?? sum?.pause,
        hasFailedRun: (recurs && error !== null) || sum?.hasFailedRun === true,
      });
    }
  }
  return [...all.values()];
}

/** @param isKnown undefined without an app */
export function warningsOf(
  all: readonly FunctionHealth[],
  isKnown: ((name: string) => boolean) | undefined,
): string[] {
  const warnings: string[] = [];
  let unexplained = all.filter(({ waiting }) => waiting > 0);
  /** Each function gets only the first reason why its jobs do not run. */
  const explain = (applies: (each: FunctionHealth) => boolean, text: (names: string) => string): void => {
    const some = unexplained.filter(applies);
    unexplained = unexplained.filter((each) => !applies(each));
    if (some.length > 0) warnings.push(text(listed(some.map(({ name }) => name))));
  };
  explain(
    ({ pause }) => pause === "operator",
    (names) => `the jobs of ${names} are paused until \`khonsu jobs resume\``,
  );
  explain(
    ({ pause }) => pause === "stuck",
    (names) => `the jobs of ${names} keep getting stuck, and are paused until the next deployment`,
  );
  explain(
    ({ oldestDueMs }) => isKnown === undefined && oldestDueMs >= UNSERVED_MS,
    (names) => `it leads the shards of due jobs of ${names}, but has no app to run them`,
  );
  explain(
    ({ name }) => isKnown?.(name) === false,
    (names) => `jobs wait for ${names}, which the app does not have`,
  );
  explain(
    ({ oldestDueMs }) => oldestDueMs >= OVERDUE_MS,
    (names) => `jobs of ${names} are overdue by more than a minute`,
  );
  explain(
    ({ hasFailedRun }) => hasFailedRun,
    (names) => `the last run of the recurring ${names} has failed`,
  );
  const failed = all.filter((each) => each.failed > 0);
  const total = counted(
    failed.reduce((sum, each) => sum + each.failed, 0),
    "job",
  );
  if (failed.length > 0)
    warnings.push(
      `${total} of ${listed(failed.map(({ name }) => name))} failed; \`khonsu jobs\` lists, retries and cancels them`,
    );
  return warnings;
}

function listed(names: readonly string[]): string {
  const others =
    names.length > NAMES_MAX ? ` and ${counted(names.length - NAMES_MAX, "other function")}` : "";
  return names.toSorted().slice(0, NAMES_MAX).join(", ") + others;
}
