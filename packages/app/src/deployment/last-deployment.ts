/**
 * AP-58: lets an unchanged app start while a shard is down.
 *
 * A deployment reads every partition, and the records of migrations, routes and jobs, so it needs all shards.
 * A version that is running needs none of that, and may keep running for any time. So each deployment leaves
 * what its version knows in several shards. If one of these is silent at a start, and another shows the same
 * declarations, the app continues like that version, as if its process had never ended.
 *
 * The copies therefore need not agree: an outdated one only lets a former version run, as in a rollout.
 */
import { type RowType, rowType } from "@khonsu/core";
import { Utf8 } from "@khonsu/core/apache-arrow";
import { internalsOf, partitionKeys } from "@khonsu/core/tables";
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import type { App } from "../definition.ts";
import { type AppStore, isOutage, SERIALIZABLE } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import { OutcomeRoutes } from "../execution/outcome-routes.ts";
import { type RoutedApp, routedBy } from "../partition-routes.ts";

const COUNT = 16;
/** They are placed like partitions, and so spread evenly over the shards. */
const COPIES = partitionKeys("khonsu.deployment.v1", COUNT);
const ROW = "last";
const RecordRow = rowType({ name: new Utf8(), value: new Utf8() }, { key: "name" });
/** How much later than the first copy the others may respond, in milliseconds. It covers an election. */
const SILENT_MS = 2000;

export interface Version {
  readonly app: RoutedApp;
  readonly routes: OutcomeRoutes;
}

interface DeploymentRecord {
  /** The hash of the app's declarations. */
  readonly declarations: string;
  readonly partitions: readonly (readonly [table: string, count: number])[];
  readonly routes: OutcomeRoutes["periods"];
}

/** The stored text of each copy that has responded, by its key. Undefined if it has none. */
type Copies = ReadonlyMap<string, string | undefined>;

/** @param deploy needs all shards */
export async function deployOrResume(
  app: App,
  store: AppStore,
  environment: Environment,
  deploy: () => Promise<Version>,
): Promise<Version> {
  // Any other app needs the shards of its tables anyway, and its cluster may not store partitions yet.
  if (store.shardOf === undefined || partitionedTablesOf(app).length === 0) return deploy();
  const declarations = hashOfDeclarations(app);
  const copies = await readCopies(store, environment);
  const last = Array.from(copies.values(), (text) => text && (JSON.parse(text) as DeploymentRecord)).find(
    (record) => record && record.declarations === declarations,
  );
  if (last && copies.size < COUNT) return resume(app, store, environment, last);
  let version: Version;
  try {
    version = await deploy();
  } catch (error) {
    // A large cluster has shards without a copy.
    if (last && isOutage(error)) return resume(app, store, environment, last);
    throw error;
  }
  const record = { declarations, partitions: [...version.app.partitions], routes: version.routes.periods };
  await writeCopies(store, environment, record, copies);
  return version;
}

async function resume(
  given: App,
  store: AppStore,
  environment: Environment,
  { partitions, routes: periods }: DeploymentRecord,
): Promise<Version> {
  const app = routedBy(given, new Map(partitions));
  const routes = new OutcomeRoutes(app, store, environment);
  routes.resume(periods);
  // A row type need not have the number of partitions, and a call would ask the shard of the marker (PT-13).
  const learnLayout = (name: string) =>
    store.transact(async (tx) => void (await internalsOf(tx).batchTable(name).metadata()), {
      timeout: environment.limits.timeoutMs,
    });
  await Promise.allSettled(partitionedTablesOf(given).map(learnLayout));
  environment.onEvent({ kind: "resumed" });
  return { app, routes };
}

async function readCopies(store: AppStore, { limits, runtime }: Environment): Promise<Copies> {
  const copies = new Map<string, string | undefined>();
  const rest = new AbortController();
  const options = { readOnly: true, signal: rest.signal, timeout: limits.timeoutMs };
  let cancel: (() => void) | undefined;
  const read = async (key: string): Promise<void> => {
    const row = await store.transact((tx) => tx.table(key, RecordRow).get(ROW), options);
    copies.set(key, row?.value);
    // A cluster that is still starting is silent as a whole.
    cancel ??= runtime.schedule(SILENT_MS, () => rest.abort());
  };
  await Promise.allSettled(COPIES.map(read));
  cancel?.();
  return copies;
}

/** The version serves even if this fails. */
async function writeCopies(
  store: AppStore,
  { limits }: Environment,
  record: DeploymentRecord,
  stored: Copies,
): Promise<void> {
  const value = JSON.stringify(record);
  const options = { ...SERIALIZABLE, timeout: limits.timeoutMs };
  const write = (key: string) =>
    store.transact((tx) => tx.table(key, RecordRow).upsert({ name: ROW, value }), options);
  await Promise.allSettled(COPIES.filter((key) => stored.get(key) !== value).map(write));
}

type AnyType = RowType<Record<string, unknown>>;

function partitionedTablesOf({ tables }: App): string[] {
  return Object.keys(tables).filter((name) => (tables[name] as AnyType).partitioning !== undefined);
}

/** It covers all that a deployment acts on. The code of the functions is no part of that. */
function hashOfDeclarations({ functions, migrations, tables }: App): string {
  const ofTables = Object.entries(tables as Record<string, AnyType>).map(([name, type]) => [
    name,
    type.schema.fields.map((field) => [field.name, String(field.type), field.nullable, [...field.metadata]]),
    [type.keyColumns, type.indexes, type.rules, type.partitioning],
  ]);
  const all = Object.values(functions);
  const ofFunctions = Object.entries(functions).map(([name, each]) => [
    name,
    // A function that is being renamed has several names.
    all.indexOf(each),
    [each.kind, each.access, each.route, each.everyMs, each.cron, each.timeZone],
  ]);
  const text = JSON.stringify(
    [ofTables, migrations.map(({ name }) => name), ofFunctions],
    (_, value: unknown) => (typeof value === "bigint" ? String(value) : value),
  );
  return bytesToHex(sha256(utf8ToBytes(text)));
}
