/**
 * AP-11: brings a store up to date with an app, by declaring its tables and running its new migrations. One
 * transaction does both, unless the store cannot commit so much at once. Several nodes may do this at the
 * same time: they conflict on the record of a migration, so only one commits it.
 */
import { date, rowType, type TransactionContext } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { offeredInternalsOf } from "@khonsu/core/tables";
import type { App, Migration, TableTypes } from "../definition.ts";
import { type AppStore, SERIALIZABLE } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import { prepareOutcomes } from "../execution/outcomes.ts";
import { DEFAULT_CALLER } from "../jobs/job-locations.ts";
import { recordedRoutes, recordRoutes, refuseLostKeys } from "../jobs/job-moves.ts";
import { readState } from "../jobs/job-settings.ts";
import { isJobTarget, JobWriter, jobNamesOf } from "../jobs/job-writer.ts";
import { openPartitionJobs } from "../jobs/partition-jobs.ts";
import { addRecurringJobs, recurringOf } from "../jobs/recurring.ts";
import { type RoutedApp, routeApp } from "../partition-routes.ts";
import { hasPlaceholders } from "../route.ts";
import { Declarations, describeTables, moreLenient, NO_LENIENCY } from "./declarations.ts";
import { runMigration } from "./run-migration.ts";

export interface DeploymentControl {
  /** Whether the migrations before one that fails are committed, as `startApp` promises. Default: false. */
  readonly keepsProgress?: boolean;
  /** Gives the deployment up. A commit that has begun is awaited, so that its outcome is known. */
  readonly signal?: AbortSignal | undefined;
  /** Called whenever a migration begins to run. */
  readonly onMigration?: ((name: string) => void) | undefined;
}

interface Deployment extends DeploymentControl {
  readonly app: App;
  readonly store: AppStore;
  readonly environment: Environment;
}

type Migrations = readonly Migration<TableTypes>[];

const MIGRATIONS = "khonsu.migrations.v1";
const MigrationRow = rowType({ name: new Utf8(), ranAt: date() }, { key: "name" });
/** A cluster makes writers wait after a few conflicts, so more would only delay the smaller transactions. */
const WHOLE_RETRIES_MAX = 20;
/** The errors of a transaction whose parts may still commit. */
const TOO_LARGE: readonly unknown[] = [
  "KHONSU_TRANSACTION_TOO_LARGE",
  "KHONSU_COMMIT_TOO_LARGE",
  "KHONSU_FRAME_TOO_LARGE",
  "KHONSU_STORAGE_FULL",
  "KHONSU_RETRIES_EXHAUSTED",
];

export async function prepareStore(
  given: App,
  store: AppStore,
  environment: Environment,
  control: DeploymentControl,
): Promise<RoutedApp> {
  const hasJobs = Object.values(given.functions).some(isJobTarget);
  if (hasJobs) await refuseLostKeys(given, store);
  await migrate({ ...control, app: given, store, environment });
  // Calls change these tables all the time, so a migration's transaction must not read them.
  const routed = await store.transact(async (tx) => {
    const app = await routeApp(tx, given);
    const mutations = Object.values(app.functions).filter(({ kind }) => kind === "mutation");
    for (const route of new Set(mutations.map(({ route }) => route)))
      if (!hasPlaceholders(route)) await prepareOutcomes(tx, route);
    return app;
  }, SERIALIZABLE);
  if (!hasJobs) return routed;
  await recordRoutes(routed, store, environment);
  await openPartitionJobs(routed, store);
  await store.transact(async (tx) => {
    const recurring = recurringOf(routed, (await readState(tx)).settings);
    await addRecurringJobs(tx, routed, recurring, environment);
  }, SERIALIZABLE);
  return routed;
}

/** AP-30: the migrations get the tables as declared, and looser ones only if they cannot run on those. */
async function migrate(deployment: Deployment): Promise<void> {
  const { migrations, tables } = deployment.app;
  const pending = await transact(deployment, (tx) => pendingOf(tx, migrations));
  let declarations = new Declarations(tables, NO_LENIENCY, new Map());
  if (pending.length === 0) return transact(deployment, (tx) => declarations.declareEarly(tx));
  let reached = 0;
  const onMigration = (name: string): void => {
    reached = pending.findIndex((migration) => migration.name === name);
    deployment.onMigration?.(name);
  };
  for (;;) {
    try {
      return await commitAll(pending, declarations, { ...deployment, onMigration });
    } catch (error) {
      const leniency = moreLenient(declarations.leniency, error);
      if (leniency === undefined) {
        if (deployment.keepsProgress) await commitFirst(pending, declarations, deployment, reached);
        throw error;
      }
      // A description counts the rows, so in the deployment's transaction it would conflict with all writers.
      const stored = await transact(deployment, (tx) => describeTables(tx, tables));
      declarations = new Declarations(tables, leniency, stored);
    }
  }
}

/**
 * Commits the migrations before one that has failed. Never rejects, since that failure is the one to report.
 * A cluster checks the condition of a write only at the commit, so an earlier migration may be at fault.
 */
async function commitFirst(
  pending: Migrations,
  declarations: Declarations,
  deployment: Deployment,
  reached: number,
): Promise<void> {
  for (let count = reached; count > 0; count--) {
    const code = await commitAll(pending, declarations, deployment, count).then(() => undefined, codeOf);
    if (code !== "KHONSU_VERSION_MISMATCH") return;
  }
}

/** @param count how many of the pending migrations are run */
async function commitAll(
  pending: Migrations,
  declarations: Declarations,
  deployment: Deployment,
  count = pending.length,
) {
  const commit = async (body: (tx: TransactionContext) => Promise<string[]>, maxRetries?: number) => {
    const inSteps = async (tx: TransactionContext): Promise<string[]> => {
      await offeredInternalsOf(tx).nextStep?.();
      return body(tx);
    };
    for (const name of await transact(deployment, inSteps, maxRetries))
      deployment.environment.onEvent({ kind: "migrated", name });
  };
  const declare = async (tx: TransactionContext): Promise<string[]> => {
    await tx.defineTable(MIGRATIONS, MigrationRow);
    // If another node has run them all, the tables already have their final form.
    if ((await pendingOf(tx, pending)).length > 0) await declarations.declareEarly(tx);
    await offeredInternalsOf(tx).nextStep?.();
    return [];
  };
  const run = async (tx: TransactionContext, some: Migrations): Promise<string[]> => {
    const names: string[] = [];
    for (const migration of await pendingOf(tx, some)) {
      const { name } = migration;
      deployment.onMigration?.(name);
      await tx.table(MIGRATIONS, MigrationRow).insert({ name, ranAt: new Date(wallClock()) });
      await runMigration(migration, tx, declarations, await jobsOfMigration(tx, deployment));
      await offeredInternalsOf(tx).nextStep?.();
      names.push(name);
    }
    if (some.at(-1) === pending.at(-1)) await declarations.declareFinally(tx);
    return names;
  };
  const { wallClock } = deployment.environment;
  try {
    await commit((tx) => declare(tx).then(() => run(tx, pending.slice(0, count))), WHOLE_RETRIES_MAX);
  } catch (error) {
    if (!TOO_LARGE.includes(codeOf(error))) throw error;
    await commit(declare);
    for (const migration of pending.slice(0, count)) await commit((tx) => run(tx, [migration]));
  }
}

async function jobsOfMigration(
  tx: TransactionContext,
  { app: given, environment }: Deployment,
): Promise<JobWriter> {
  // An app without jobs reads nothing for them.
  const { app, defaultRoute: route } = Object.values(given.functions).some(isJobTarget)
    ? await recordedRoutes(tx, await routeApp(tx, given))
    : { app: { ...given, defined: given.functions, partitions: new Map() }, defaultRoute: "" };
  const scope = { app, names: jobNamesOf(app), environment, now: environment.wallClock, onAdded: undefined };
  return new JobWriter(scope, tx, { kind: "call", name: DEFAULT_CALLER, route, args: undefined });
}

async function pendingOf(tx: TransactionContext, migrations: Migrations): Promise<Migrations> {
  const records = tx.table(MIGRATIONS, MigrationRow);
  const found = await Promise.all(migrations.map(({ name }) => records.get(name)));
  return migrations.filter((_, i) => found[i] === undefined);
}

/** AP-31: the signal ends the body and its waits, but no commit, whose outcome would then be unknown. */
async function transact<R>(
  { signal, store }: Deployment,
  body: (tx: TransactionContext) => Promise<R>,
  maxRetries?: number,
): Promise<R> {
  const abort = new AbortController();
  let isCommitting = false;
  const abortUnlessCommitting = (): void => {
    if (signal?.aborted && !isCommitting) abort.abort(signal.reason);
  };
  const attempt = async (tx: TransactionContext): Promise<R> => {
    isCommitting = false;
    abortUnlessCommitting();
    abort.signal.throwIfAborted();
    const result = await body(tx);
    isCommitting = true;
    return result;
  };
  signal?.addEventListener("abort", abortUnlessCommitting);
  try {
    return await store.transact(attempt, { ...SERIALIZABLE, maxRetries, signal: abort.signal });
  } finally {
    signal?.removeEventListener("abort", abortUnlessCommitting);
  }
}
