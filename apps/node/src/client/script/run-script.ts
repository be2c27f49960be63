/** Runs a script as one transaction and returns its reads as text. */

import type { CommitTimestamp, IsolationLevel, TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { codeOf } from "@khonsu/core/errors";
import { holdsText } from "@khonsu/core/internal";
import { batchTableOf } from "@khonsu/core/tables";
import type { RowsInput } from "@khonsu/files";
import { printable, tableText } from "@khonsu/files/table";
import { type Plain, rowsOf, toJson, withCheckedText, withDefaultsOf } from "@khonsu/files/values";
import colors from "picocolors";
import { CommandError } from "../../failure.ts";
import type { StoreClient } from "../store-client.ts";
import { storedColumns } from "../tables/stored-columns.ts";
import type { Expectation, Script, ScriptStep } from "./operation.ts";

export interface RunOptions {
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
  const tables = await tablesOf(store, script);
  try {
    return await runOnce(store, script, options, tables, false);
  } catch (error) {
    if (codeOf(error) !== "KHONSU_SCHEMA_MISMATCH") throw error;
  }
  // Reading keys for their column types makes transactions wait for each other. It happens only after an
  // attempt that failed because of the types.
  return runOnce(store, script, options, tables, true);
}

/** The columns that the rows of each operation have to fit, for the check of their text. */
type Tables = ReadonlyMap<ScriptStep, Schema | undefined>;

async function tablesOf(store: StoreClient, script: Script): Promise<Tables> {
  const [deleted, replaced] = [new Set<string>(), new Set<string>()];
  const writes = script.flatMap((operation) => {
    const { key, verb } = operation;
    if (verb === "delete") deleted.add(key);
    if (verb === "put") replaced.add(key);
    const mayMatter =
      "rows" in operation && !deleted.has(key) && operation.rows.schema.fields.some(holdsText);
    return mayMatter ? { operation, adds: !replaced.has(key) } : [];
  });
  if (writes.length === 0) return new Map();
  const schemas = await store.transact(
    (tx) => Promise.all(writes.map(({ operation, adds }) => storedColumns(tx, operation.key, adds))),
    { readOnly: true, isolation: "repeatable-read" },
  );
  return new Map(writes.map(({ operation }, i) => [operation, schemas[i]]));
}

/** @param fits whether added rows are converted to the key's column types */
async function runOnce(
  store: StoreClient,
  script: Script,
  { isolation, onConflict, format }: RunOptions,
  tables: Tables,
  fits: boolean,
): Promise<ScriptResult> {
  const writes = script.some(({ verb }) => ["put", "append", "upsert", "delete"].includes(verb));
  let committed: CommitTimestamp | undefined;
  const output = await store.transact(
    async (tx) => {
      tx.onCommit((timestamp) => {
        committed = timestamp;
      });
      const lines: string[] = [];
      for (const operation of script) {
        for (const found of await carryOut(tx, operation, tables.get(operation), fits))
          lines.push(show(operation, found, format));
      }
      return lines;
    },
    { isolation, onConflict, readOnly: !writes },
  );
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
  table: Schema | undefined,
  fits: boolean,
): Promise<readonly Found[]> {
  const { key } = operation;
  switch (operation.verb) {
    case "get":
      return [{ key, rows: await tx.read(key) }];
    case "scan":
      return scan(tx, key);
    case "put":
      tx.write(key, withCheckedText(operation.rows, table));
      return [];
    case "append":
    case "upsert": {
      const { input, rows, verb } = operation;
      const fitting = fits ? await rowsFor(tx, key, rows, input, verb === "append") : rows;
      tx[verb](key, withCheckedText(fitting, table));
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
  const title = colors.bold(printable(key));
  if (rows === undefined) return `${title}: ${colors.dim("absent")}\n`;
  return `${title}\n${tableText(rows, process.stdout.isTTY ? { width: process.stdout.columns, rowsMax: 40 } : {})}`;
}

/**
 * Converts the rows to the key's column types, as the transaction sees them.
 *
 * @param isPartial whether the rows may lack columns. An upsert would set these to null in existing rows.
 */
async function rowsFor(
  tx: TransactionContext,
  key: string,
  rows: RecordBatch,
  input: RowsInput,
  isPartial: boolean,
): Promise<RecordBatch> {
  const there = await tx.read(key);
  if (there === undefined) return rows;
  const metadata = await batchTableOf(tx, key)?.metadata();
  return input(withDefaultsOf(there.schema, metadata?.definition), isPartial);
}
