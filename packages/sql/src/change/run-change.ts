/**
 * Runs INSERT, UPDATE and DELETE. The engine runs the statement on a table of its own that has the rows of
 * the target, and says with RETURNING what it did. That becomes a write of the transaction.
 */
import { concatBatches } from "@khonsu/core";
import { FileError } from "@khonsu/files";
import { fitRows } from "@khonsu/files/values";
import { DataType, Field, makeData, RecordBatch, Schema, Struct } from "apache-arrow";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import type { Engine } from "../engine/engine.ts";
import { currentValue, type Inputs, openInputs } from "../query/inputs.ts";
import { type Plan, pathOf, positionsOf, schemaFor, withAllColumns } from "../query/plan.ts";
import { runQuery } from "../query/run-query.ts";
import { SqlError } from "../sql-error.ts";
import { definitionOf } from "../tables/columns.ts";
import type { Lease, TableCache } from "../tables/table-cache.ts";
import type { Snapshot, TableValue } from "../tables/table-value.ts";
import { quotedName } from "../text/quote.ts";
import { changedRows, removeRows, replaceRows, takeRows } from "./merge-rows.ts";
import { hasRowKeys, KEY_COLUMN, rowTypeOf } from "./row-keys.ts";

/** The column of the engine's table that has the position of each row. */
const ROW = "_khonsu_row";

export interface ChangeContext {
  readonly engine: Engine;
  readonly cache: TableCache;
  readonly snapshot: Snapshot & { readonly written: Set<string> };
  readonly signal: AbortSignal | undefined;
}

type Target = NonNullable<Plan["target"]>;

/**
 * @param parameters the statement runs once for each row
 * @returns the number of rows; undefined if a table has changed its columns since the statement was planned
 */
export async function runChange(
  context: ChangeContext,
  plan: Plan,
  parameters: RecordBatch | undefined,
): Promise<number | undefined> {
  try {
    return await attempt(context, plan, parameters);
  } catch (error) {
    if (!(error instanceof ColumnNotLoaded)) throw error;
    return attempt(context, withAllColumns(plan), parameters);
  }
}

async function attempt(
  context: ChangeContext,
  plan: Plan,
  parameters: RecordBatch | undefined,
): Promise<number | undefined> {
  const { engine, cache, snapshot, signal } = context;
  const target = changeable(plan);
  const { table } = target;
  const inputs = await openInputs(
    cache,
    snapshot,
    plan.tables.filter((each) => each !== table),
  );
  if (inputs === undefined) return undefined;
  let value: TableValue | undefined;
  let lease: Lease | undefined;
  try {
    value = await currentValue(snapshot, table);
    lease = value && (await cache.lease(value, table.columns, table.needed));
  } finally {
    if (lease === undefined) inputs.release();
  }
  if (value === undefined || lease === undefined) return undefined;
  const release = () => {
    lease.release();
    inputs.release();
  };
  const setup = `${inputs.setup}\n${scratchTable(target, lease)}`;
  const all: Inputs = { setup, release };
  const result = await runQuery(engine, returning(target), all, parameters, signal);
  const batches: RecordBatch[] = [];
  for await (const batch of result) batches.push(batch);
  if (batches.length === 0) return 0;
  const rows = concatBatches(batches);
  await write(context, target, value, rows);
  return rows.numRows;
}

function changeable({ kind, target }: Plan): Target {
  if (target === undefined)
    throw new SqlError(
      "KHONSU_SQL_UNSUPPORTED",
      `Only SELECT, INSERT, UPDATE and DELETE are possible here (${kind})`,
    );
  if (target.table.ref.key === undefined)
    throw new SqlError(
      "KHONSU_SQL_UNSUPPORTED",
      "A table of several keys can only be read: change one key at a time",
    );
  return target;
}

/**
 * A table of the engine that the statement changes. For UPDATE and DELETE it has only the needed columns, so
 * that any other one is an error and not null (SQ-2).
 */
function scratchTable(target: Target, lease: Lease): string {
  const { table } = target;
  const columns = isInsert(target) ? table.columns : table.needed.map((i) => table.columns[i]!);
  const row = isInsert(target) ? [] : [{ name: ROW, type: "BIGINT", isNullable: true }];
  const path = pathOf(table);
  const create = `${schemaFor(table)}CREATE TABLE ${path} (${[...columns, ...row].map(definitionOf).join(", ")});`;
  if (!table.isRead) return create;
  const values = [...table.needed.map((i) => `c${i}`), ...(isInsert(target) ? [] : ["rowid"])];
  return `${create}INSERT INTO ${path} SELECT ${values.join(", ")} FROM ${lease.source};`;
}

function isInsert({ kind }: Target): boolean {
  return kind === "insert" || kind === "upsert";
}

function returning(target: Target): string {
  const { kind, table, text, assigned } = target;
  if (kind === "truncate") return `DELETE FROM ${pathOf(table)} RETURNING ${ROW}`;
  if (isInsert(target)) return `${text} RETURNING *`;
  const changed = positionsOf(table.columns, assigned).map((i) => quotedName(table.columns[i]!.name));
  return `${text} RETURNING ${[ROW, ...changed].join(", ")}`;
}

async function write(
  { engine, cache, snapshot }: ChangeContext,
  target: Target,
  value: TableValue,
  rows: RecordBatch,
): Promise<void> {
  const { kind, table, assigned } = target;
  const { tx, written } = snapshot;
  const key = table.ref.key!;
  const { schema } = value;
  // Not read again: under read committed that could give other rows than the statement has seen.
  const current = () => concatBatches(value.batches);
  if (kind === "insert") tx.append(key, fitted(columnsFrom(rows, 0, schema), schema));
  else if (kind === "upsert") tx.upsert(key, fitted(columnsFrom(rows, 0, schema), schema));
  else {
    const places = Array.from(rows.getChildAt(0)!.toArray() as BigInt64Array, Number);
    const hasKeys = () => hasRowKeys(engine, cache, table, value);
    if (kind === "update") {
      const named = new Schema(positionsOf(table.columns, assigned).map((i) => schema.fields[i]!));
      const changed = changedRows(value.batches, places, fitted(columnsFrom(rows, 1, named), named));
      const keepsKeys = !named.fields.some(({ name }) => name === KEY_COLUMN);
      if (keepsKeys && (await hasKeys())) tx.upsert(key, changed.rows);
      else tx.write(key, replaceRows(current(), changed));
    } else {
      const type = kind === "delete" ? rowTypeOf(schema) : undefined;
      if (type !== undefined && (await hasKeys())) {
        const table = tx.table(key, type);
        for (const row of type.each([takeRows(value.batches, places)])) await table.delete(row[KEY_COLUMN]);
      } else tx.write(key, removeRows(current(), places));
    }
  }
  written.add(key);
}

/** The columns from a position on, with the names of `schema`: the engine may have others for them. */
function columnsFrom(
  { schema: found, data }: RecordBatch,
  start: number,
  { fields: wanted }: Schema,
): RecordBatch {
  const fields = found.fields.slice(start).map(({ type }, i) => new Field(wanted[i]!.name, type, true));
  const children = data.children.slice(start);
  return new RecordBatch(
    new Schema(fields),
    makeData({ type: new Struct(fields), length: data.length, nullCount: 0, children }),
  );
}

function hasUnion(type: DataType): boolean {
  return DataType.isUnion(type) || (type.children ?? []).some((child) => hasUnion(child.type));
}

/** The rows in the types that the table has. */
export function fitted(rows: RecordBatch, schema: Schema): RecordBatch {
  const union = rows.schema.fields.find(({ name, type }) => {
    const stored = schema.fields.find((field) => field.name === name)?.type;
    return stored !== undefined && hasUnion(stored) && !hasUnion(type);
  });
  if (union !== undefined)
    throw new SqlError(
      "KHONSU_SQL_UNSUPPORTED",
      `SQL cannot write the union column ${quotedName(union.name)}`,
    );
  try {
    return fitRows(rows, schema, { isPartial: true });
  } catch (error) {
    if (error instanceof FileError) throw new SqlError("KHONSU_SQL_INVALID", error.message, { cause: error });
    throw error;
  }
}
