/** Runs a script as one transaction and returns its reads as text. */

import { styleText } from "node:util";
import type { CommitTimestamp, IsolationLevel, TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { offeredInternalsOf } from "@khonsu/core/tables";
import type { LocationOf, TargetTable } from "@khonsu/files/internal";
import { toJson, withCheckedText, withDefaultsOf } from "@khonsu/files/internal/values";
import { printable, tableText } from "@khonsu/files/table";
import { type Plain, rowsOf } from "@khonsu/files/values";
import { CommandError } from "../../failure.ts";
import type { CascadeFlags } from "../../flags/options.ts";
import { columnsOf, type StoredTable, storedTable } from "../../tables/stored-columns.ts";
import type { StoreClient } from "../store-client.ts";
import { CascadeGuard } from "../tables/cascade-guard.ts";
import { explainRefusal, type RefusedLoad } from "../tables/load-refusal.ts";
import type { LocatedRows } from "../tables/refused-rows.ts";
import { DEFAULT_KEY, targetTable } from "../tables/target-table.ts";
import type { Expectation, Script, ScriptStep } from "./operation.ts";

export interface RunOptions extends CascadeFlags {
  readonly isolation: IsolationLevel;
  readonly onConflict: "fail" | "ignore" | "replace" | "append";
  readonly format: "json" | "table";
}

export interface ScriptResult {
  readonly output: readonly string[];
  /** The commit's timestamp; undefined if the script wrote nothing. */
  readonly committed: CommitTimestamp | undefined;
}

/** @throws CommandError `KHONSU_EXPECTATION_FAILED`, with nothing changed; the errors of a transaction */
export async function runScript(
  store: StoreClient,
  script: Script,
  options: RunOptions,
): Promise<ScriptResult> {
  const writes = await writesOf(store, script);
  try {
    return await runOnce(store, script, options, writes, false).catch((error: unknown) => {
      if (codeOf(error) !== "KHONSU_SCHEMA_MISMATCH") throw error;
      // Reading keys for their column types makes transactions wait for each other. It happens only after an
      // attempt that failed because of the types.
      return runOnce(store, script, options, writes, true);
    });
  } catch (error) {
    throw await explainRefusal(error, refusedIn([...writes.values()], error));
  }
}

/** The rows of an operation, read for the table that they go to. */
interface Write extends LocatedRows {
  /** The rows of the latest attempt. */
  batch: RecordBatch;
  /** The rows with their own types. */
  readonly given: RecordBatch;
  readonly key: string;
  /** The table before the script, if the rows have to fit its columns. */
  readonly kept: StoredTable | undefined;
  readonly table: TargetTable;
}

type Writes = ReadonlyMap<ScriptStep, Write>;

async function writesOf(store: StoreClient, script: Script): Promise<Writes> {
  const [deleted, replaced] = [new Set<string>(), new Set<string>()];
  const steps = script.flatMap((operation) => {
    const { key, verb } = operation;
    if (verb === "delete") deleted.add(key);
    if (verb === "put") replaced.add(key);
    return "input" in operation ? { operation, isDeleted: deleted.has(key), adds: !replaced.has(key) } : [];
  });
  const writes = new Map<ScriptStep, Write>();
  if (steps.length === 0) return writes;
  const stored = await store.transact(
    (tx) =>
      Promise.all(
        steps.map(({ operation, isDeleted, adds }) =>
          isDeleted ? undefined : storedTable(tx, operation.key, adds),
        ),
      ),
    { readOnly: true, isolation: "repeatable-read" },
  );
  for (const [i, { operation }] of steps.entries()) {
    const { input, key, verb } = operation;
    const kept = stored[i];
    const table = targetTable({ kept, key: verb === "upsert" ? [DEFAULT_KEY] : undefined });
    let locationOf: LocationOf;
    const onLocations = (ofRows: LocationOf): void => {
      locationOf = ofRows;
    };
    const batch = await input(undefined, true, { table, onLocations });
    writes.set(operation, { key, kept, table, batch, given: batch, locationOf: locationOf! });
  }
  return writes;
}

/** The writes to the table that an error names. An error without one can only be about the sole table. */
function refusedIn(writes: readonly Write[], error: unknown): RefusedLoad | undefined {
  const keys = new Set(writes.map(({ key }) => key));
  const name =
    (error as { table?: string } | undefined)?.table ?? (keys.size === 1 ? writes[0]!.key : undefined);
  const rows = writes.filter(({ key }) => key === name);
  if (rows.length === 0) return undefined;
  const { batch, kept, key } = rows[0]!;
  return {
    table: {
      name: key,
      schema: kept?.schema ?? batch.schema,
      definition: kept?.definition,
      keyColumn: DEFAULT_KEY,
    },
    columns: rows.length === 1 ? (batch.schema.names as string[]) : [],
    rows: () => rows,
  };
}

/** @param fits whether added rows are converted to the key's column types */
async function runOnce(
  store: StoreClient,
  script: Script,
  { isolation, onConflict, format, cascade = false }: RunOptions,
  rows: Writes,
  fits: boolean,
): Promise<ScriptResult> {
  const writes = script.some(({ verb }) => ["put", "append", "upsert", "delete"].includes(verb));
  const cascades = new CascadeGuard(cascade);
  let committed: CommitTimestamp | undefined;
  const output = await store.transact(
    async (tx) => {
      tx.onCommit((timestamp) => {
        committed = timestamp;
      });
      const run = async (): Promise<string[]> => {
        const lines: string[] = [];
        for (const operation of script) {
          for (const found of await carryOut(tx, operation, rows.get(operation), fits))
            lines.push(show(operation, found, format));
        }
        return lines;
      };
      return await (writes ? cascades.run(tx, run) : run());
    },
    { isolation, onConflict, readOnly: !writes },
  );
  cascades.report();
  return { output, committed: writes ? committed : undefined };
}

interface Found {
  readonly key: string;
  readonly rows: RecordBatch | undefined;
}

/**
 * Runs one operation of the script.
 * @returns the keys that it has read, with their rows
 */
async function carryOut(
  tx: TransactionContext,
  operation: ScriptStep,
  write: Write | undefined,
  fits: boolean,
): Promise<readonly Found[]> {
  const { key } = operation;
  switch (operation.verb) {
    case "get":
      return [{ key, rows: await tx.read(key) }];
    case "scan":
      return scan(tx, key);
    case "put":
    case "append":
    case "upsert": {
      const { input, verb } = operation;
      const { kept, locationOf, table } = write!;
      const into = !fits ? undefined : verb === "put" ? columnsOf(kept) : await columnsNow(tx, key);
      // An upsert would set missing columns to null in existing rows.
      const fitting = into === undefined ? write!.given : await input(into, verb !== "upsert", { table });
      write!.batch = withCheckedText(fitting, kept?.schema, locationOf);
      tx[verb === "put" ? "write" : verb](key, write!.batch);
      return [];
    }
    case "delete":
      tx.delete(key);
      return [];
    case "expect":
      await expectThat(tx, operation.line, key, operation.expectation);
      return [];
  }
}

async function scan(tx: TransactionContext, prefix: string): Promise<readonly Found[]> {
  const found: Found[] = [];
  for await (const [key, rows] of tx.scan({ prefix })) found.push({ key, rows });
  return found;
}

async function expectThat(
  tx: TransactionContext,
  line: number,
  key: string,
  expectation: Expectation,
): Promise<void> {
  const fail = (found: string) => {
    const message = `Line ${line} expected ${JSON.stringify(key)} ${wording(expectation)}: ${found}. Nothing was changed`;
    throw new CommandError(message, { code: "KHONSU_EXPECTATION_FAILED" });
  };
  if (expectation.kind === "version") {
    const version = await tx.version(key);
    if (version !== expectation.version) fail(version === undefined ? "it is absent" : `it is ${version}`);
    return;
  }
  if (expectation.kind === "absent" && (await tx.has(key))) fail("it exists");
  if (expectation.kind === "exists" && !(await tx.has(key))) fail("it is absent");
  if (expectation.kind !== "rows") return;
  const rows = await tx.read(key);
  if (rows === undefined) fail("it is absent");
  else if (rowsJson(rows) !== rowsJson(expectation.rows)) fail(`they are ${shorten(rowsJson(rows))}`);
}

function wording(expectation: Expectation): string {
  switch (expectation.kind) {
    case "absent":
      return "to be absent";
    case "exists":
      return "to exist";
    case "version":
      return `to have version ${expectation.version}`;
    case "rows":
      return `to have the rows ${shorten(rowsJson(expectation.rows))}`;
  }
}

/** Compares rows by their printed form, so that an expected 1 also matches a 1 that is stored as int32. */
function rowsJson(batch: RecordBatch): string {
  return toJson([...rowsOf(batch)]);
}

function shorten(text: string): string {
  return text.length > 200 ? `${text.slice(0, 199)}…` : text;
}

function show({ line, verb }: ScriptStep, { key, rows }: Found, format: "json" | "table"): string {
  if (format === "json") {
    const plain: Plain = rows === undefined ? null : [...rowsOf(rows)];
    return `${toJson({ line, operation: verb, key, rows: plain })}\n`;
  }
  const title = styleText("bold", printable(key));
  if (rows === undefined) return `${title}: ${styleText("dim", "absent")}\n`;
  return `${title}\n${tableText(rows, process.stdout.isTTY ? { width: process.stdout.columns, rowsMax: 40 } : {})}`;
}

/** The key's columns, as the transaction sees them. */
async function columnsNow(tx: TransactionContext, key: string): Promise<Schema | undefined> {
  const there = await tx.read(key);
  return (
    there &&
    withDefaultsOf(there.schema, (await offeredInternalsOf(tx).batchTable?.(key).metadata())?.definition)
  );
}
