/**
 * Runs INSERT, UPDATE and DELETE. The engine runs the statement on a scratch table with rows of the target,
 * and reports the changed rows through RETURNING. These become a write of the transaction.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { concatBatches, isKhonsuError } from "@khonsu/core";
import { type RecordBatch, Schema, Table } from "@khonsu/core/apache-arrow";
import { HEAP_BYTES, type Overwritten, offeredInternalsOf } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchFromColumns, columnsAt, fittedFrom } from "../batches/fitted.ts";
import { takeRows } from "../batches/merge-rows.ts";
import { eachUpTo, inSlices } from "../batches/slices.ts";
import { ColumnNotLoaded } from "../engine/column-not-loaded.ts";
import { aborted, type Engine } from "../engine/engine.ts";
import type { Given } from "../query/given.ts";
import { currentShape, currentValue, openInputs, valueOfRows } from "../query/inputs.ts";
import { partitionsOf } from "../query/open-plan.ts";
import { type Plan, withAllColumns } from "../query/plan.ts";
import { isInsert, type PlannedTarget, positionsOf } from "../query/planned-table.ts";
import { runQuery } from "../query/run-query.ts";
import { SqlError } from "../sql-error.ts";
import { KEY_COLUMN } from "../tables/combine-keys.ts";
import { hasHiddenKey } from "../tables/hidden-key.ts";
import { KEYS_PER_SLICE } from "../tables/many-keys.ts";
import type { TableRef } from "../tables/names.ts";
import { selectPartitions } from "../tables/partitions.ts";
import type { TableCache } from "../tables/table-cache.ts";
import { readShape, type TableShape } from "../tables/table-shape.ts";
import type { TableValue } from "../tables/table-value.ts";
import { needsKey } from "../text/check-statement.ts";
import { atomically, type ChangeSnapshot } from "../transaction/guarded-writes.ts";
import { withExactAssignments } from "./exact-assignments.ts";
import { GeneratedValues, newRows } from "./generated-values.ts";
import { asOnConflict, insertResolving, replacesSomeColumns } from "./on-conflict.ts";
import { scratchFor } from "./scratch-table.ts";
import { TableWriter, writeUnlessTaken } from "./table-writer.ts";

export interface ChangeContext {
  readonly engine: Engine;
  readonly cache: TableCache;
  readonly snapshot: ChangeSnapshot;
  readonly signal: AbortSignal | undefined;
}

export interface Changed {
  readonly count: number;
  /** The result of RETURNING. */
  readonly rows?: RecordBatch | undefined;
}

/** What a change runs on. */
export interface ChangeInputs {
  readonly given: Given;
  /** The statement runs once for each row. */
  readonly parameters: RecordBatch | undefined;
  /** The rows that keys and indexes have found, for the tables of which it needs no others. */
  readonly keyed: ReadonlyMap<TableRef, RecordBatch> | undefined;
}

/** Runs the statement on these rows of its target, and returns what `Scratch.text` describes. */
export type RunOn = (value: TableValue | undefined, form?: PlannedTarget) => Promise<RecordBatch>;

/** The columns may have changed before a write, and changed back before its failure was examined. */
const MISMATCHED_RUNS_MAX = 3;

/** A table has changed its columns since the statement was planned. */
class StalePlan extends Error {}

/** @returns undefined if a table has changed its columns since the statement was planned */
export async function runChange(
  context: ChangeContext,
  plan: Plan,
  inputs: ChangeInputs,
): Promise<Changed | undefined> {
  for (let runs = 1; ; runs++) {
    try {
      return await attempt(context, plan, inputs).catch((error: unknown) => {
        if (!(error instanceof ColumnNotLoaded)) throw error;
        return attempt(context, withAllColumns(plan), inputs);
      });
    } catch (error) {
      if (error instanceof StalePlan) return undefined;
      if (!isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH")) throw error;
      // Under read committed, the columns can also change between the statement's reads and its write.
      if ((await currentShape(context.snapshot, plan.target!.table)) === undefined) return undefined;
      if (runs === MISMATCHED_RUNS_MAX) throw error;
    }
  }
}

function planned<T>(value: T | undefined): T {
  if (value === undefined) throw new StalePlan();
  return value;
}

async function attempt(context: ChangeContext, plan: Plan, inputs: ChangeInputs): Promise<Changed> {
  const { snapshot, signal } = context;
  const target = changeable(plan);
  const { table } = target;
  const { given, parameters, keyed } = inputs;
  const shape = planned(await currentShape(snapshot, table));
  const generated = new GeneratedValues(
    table.ref.key === undefined ? undefined : offeredInternalsOf(snapshot.tx).batchTable?.(table.ref.key),
    shape,
  );
  const run: RunOn = (value, form = target) => runDrawing(context, plan, form, value, inputs, generated);
  const readAll = async () => {
    const { key } = table.ref;
    const within = partitionsOf(plan, table, given);
    // This brings the engine's copies up to date, so that they need not be loaded again.
    const follow = async (each: string) =>
      (await context.cache.follow(snapshot, each, table.columns, []))?.release();
    if (key !== undefined)
      await Promise.all((selectPartitions(snapshot, key, within)?.keys ?? [key]).map(follow));
    return planned(await currentValue(snapshot, table, within));
  };
  let rows: RecordBatch;
  let ownStart = table.columns.length;
  if (isInsert(target)) {
    const writer = new TableWriter(snapshot, table.ref.key!, shape);
    if (target.kind === "upsert" && hasHiddenKey(shape.schemaOfRows)) throw needsKey("INSERT OR REPLACE");
    const readIfNeeded = () => (table.isRead ? readAll() : undefined);
    await generated.avoidExplicit(target, parameters?.numRows ?? 1, async (probe) =>
      runOn(context, plan, probe, await readIfNeeded(), inputs, new Map()).catch((error: unknown) =>
        // The real run reports it.
        isKhonsuError(error, "KHONSU_SQL_INVALID") || isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")
          ? undefined
          : Promise.reject(error),
      ),
    );
    if (target.resolves) rows = await insertResolving(writer, target, run, readAll);
    else if (target.kind === "upsert" && replacesSomeColumns(target)) {
      const withKey = writer.withKey();
      // Rows cannot be looked up by a key that the table does not have yet.
      const isRead = table.isRead || shape.metadata!.keyColumn === undefined;
      const resolving = asOnConflict({ ...target, table: { ...table, isRead } }, withKey.shape);
      rows = await insertResolving(withKey, resolving, run, readAll);
    } else {
      do {
        rows = await run(await readIfNeeded());
        if (signal?.aborted) throw aborted(signal);
      } while (!(await addUnlessTaken(writer, target, newRows(rows, shape.schemaOfRows), generated)));
    }
  } else {
    const some = keyed?.get(table.ref);
    const value = some === undefined ? await readAll() : valueOfRows(some);
    rows = await run(value);
    ownStart = 1 + positionsOf(table.columns, target.assigned).length;
    if (signal?.aborted) throw aborted(signal);
    const isWhole = some === undefined && value.isPruned !== true;
    if (rows.numRows > 0) await writeChanged(context, target, shape, value, isWhole, rows);
  }
  if (target.returning === undefined) return { count: rows.numRows };
  const own = [...rows.schema.fields.keys()].slice(ownStart);
  if (!plan.isSchemaKnown) return { count: rows.numRows, rows: columnsAt(rows, own) };
  // The engine may name an expression after its rewritten text.
  const fields = plan.schema.fields.map((field, i) => {
    const actual = rows.schema.fields[own[i]!]!;
    return actual.type === field.type ? field : actual.clone({ name: field.name });
  });
  return {
    count: rows.numRows,
    rows: batchFromColumns(fields, rows.data.children.slice(ownStart), rows.numRows),
  };
}

/** @returns false if a generated value is taken, so that the statement has to run again (SQ-18) */
async function addUnlessTaken(
  writer: TableWriter,
  { kind }: PlannedTarget,
  rows: RecordBatch,
  generated: GeneratedValues,
): Promise<boolean> {
  if (rows.numRows === 0) return true;
  if (kind !== "upsert") return writeUnlessTaken(writer, generated, rows, () => writer.insert(rows));
  if (generated.mayCollide && (await generated.dropTaken(await writer.colliding(rows)))) return false;
  return writeUnlessTaken(writer, generated, rows, () => writer.upsert(rows));
}

/** Only a run shows how many values of a sequence a statement needs, so it may have to run again (SQ-18). */
async function runDrawing(
  context: ChangeContext,
  plan: Plan,
  target: PlannedTarget,
  value: TableValue | undefined,
  inputs: ChangeInputs,
  generated: GeneratedValues,
): Promise<RecordBatch> {
  for (;;) {
    const starts = await generated.starts(target);
    const rows = await runOn(context, plan, target, value, inputs, starts);
    if (starts.size === 0) return rows;
    let isReserved = true;
    for (const [i, [column, first]] of [...starts].entries()) {
      const count = rows.numRows === 0 ? 0 : Number(rows.getChildAt(i)!.get(rows.numRows - 1)) - first + 1;
      if (!(await generated.reserve(column, count))) isReserved = false;
    }
    // A conflict clause would skip a row whose generated value is taken, or let it change the stored one.
    const isTaken = isReserved && target.resolves && (await generated.dropTaken(value?.batches ?? []));
    if (isReserved && !isTaken) return withoutFirst(rows, starts.size);
  }
}

function withoutFirst({ schema, data, numRows }: RecordBatch, columns: number): RecordBatch {
  return batchFromColumns(schema.fields.slice(columns), data.children.slice(columns), numRows);
}

async function runOn(
  { engine, cache, snapshot, signal }: ChangeContext,
  plan: Plan,
  target: PlannedTarget,
  value: TableValue | undefined,
  { given, parameters, keyed }: ChangeInputs,
  starts: ReadonlyMap<number, number>,
): Promise<RecordBatch> {
  const { table } = target;
  const names = plan.parameters.names.map(String);
  const checked = withExactAssignments(
    target,
    (name) => parameters?.schema.fields[names.indexOf(name)]?.type,
  );
  const others = plan.tables.filter((each) => each !== plan.target!.table);
  const inputs = planned(
    await openInputs(cache, snapshot, others, {
      isQuery: false,
      within: (other) => partitionsOf(plan, other, given),
      given: keyed,
    }),
  );
  const needed = isInsert(target) ? [...table.columns.keys()] : table.needed;
  const lease = await (value && cache.leaseOnce(value, table.columns, needed))?.catch((error: unknown) => {
    inputs.release();
    throw error;
  });
  const release = () => {
    lease?.release();
    inputs.release();
  };
  const { setup, definition, fill, text } = scratchFor(checked, lease, names, starts);
  const result = await runQuery(
    engine,
    text,
    {
      setup: `${inputs.setup}\n${lease?.inline?.setup ?? ""}${setup}`,
      rows: [...(inputs.rows ?? []), ...(lease?.inline ? [lease.inline] : [])],
      definition,
      fill,
      release,
    },
    parameters,
    signal,
  );
  const batches: RecordBatch[] = [];
  for await (const batch of result) batches.push(batch);
  return batches.length === 0 ? toRecordBatch(new Table(result.schema)) : concatBatches(batches);
}

function changeable({ kind, target }: Plan): PlannedTarget {
  if (target === undefined) throw unsupported(`This kind of statement is not supported (${kind})`);
  const { ref, columns } = target.table;
  if (ref.key !== undefined) return target;
  if (ref.isList) throw unsupported("The tables of the catalog can only be read");
  if (isInsert(target)) throw unsupported("INSERT into several keys is not supported. Name one key.");
  if (positionsOf(columns, target.assigned).includes(0))
    throw unsupported(
      `${KEY_COLUMN} cannot be assigned. Insert the rows into the other key, and delete them here.`,
    );
  return target;
}

function unsupported(message: string): SqlError {
  return new SqlError("KHONSU_SQL_UNSUPPORTED", message);
}

/** @param isWhole whether `value` has all rows of the table */
async function writeChanged(
  { snapshot, signal }: ChangeContext,
  { kind, table, assigned }: PlannedTarget,
  shape: TableShape,
  value: TableValue,
  isWhole: boolean,
  rows: RecordBatch,
): Promise<void> {
  // The keys of a prefix are in one store, so any of them has its heap.
  const someKey = table.ref.key ?? value.keys![0]!.key;
  const someTable = offeredInternalsOf(snapshot.tx).batchTable?.(someKey);
  someTable?.heap?.checkHeap(rows.numRows * HEAP_BYTES.orderedPosition);
  const reported = rows.getChildAt(0)!.toArray() as BigInt64Array;
  const changedAt = new Float64Array(reported.length);
  await inSlices(eachUpTo(reported.length, (i) => (changedAt[i] = Number(reported[i]))));
  const valuesFor = (schema: Schema, skipped: number) => {
    const fields = positionsOf(table.columns, assigned).map((i) => schema.fields[i - skipped]!);
    return (part: RecordBatch) => (kind === "update" ? fittedFrom(part, 1, new Schema(fields)) : undefined);
  };
  if (table.ref.key !== undefined) {
    const writer = new TableWriter(snapshot, table.ref.key, shape);
    return writer.change(value.batches, isWhole, changedAt, valuesFor(value.schema, 0)(rows));
  }
  // All keys of a prefix are checked before any is written, so no call comes in between.
  const writes = new Map<Overwritten, () => unknown>();
  const collecting: ChangeSnapshot = {
    ...snapshot,
    written: new Set(),
    // The writes must not pause.
    store: undefined,
    write: async ([overwritten], write) => void writes.set(overwritten!, write),
  };
  const order = [...changedAt.keys()].sort((a, b) => changedAt[a]! - changedAt[b]!);
  const referrers: string[] = [];
  let [start, next] = [0, 0];
  for (const [i, { key, batch }] of value.keys!.entries()) {
    if ((i + 1) % KEYS_PER_SLICE === 0) await nextTurn();
    const first = next;
    while (next < order.length && changedAt[order[next]!]! < start + batch.numRows) next++;
    const own = order.slice(first, next);
    if (own.length > 0) {
      const keyShape = planned(await readShape(snapshot, { key }));
      const { schemaOfRows: schema, metadata } = keyShape;
      referrers.push(...(metadata?.definition?.rules?.referrers.filter((each) => each !== key) ?? []));
      const current = batchFromColumns(schema.fields, batch.data.children, batch.numRows, schema.metadata);
      const values = valuesFor(schema, 1)(takeRows([rows], own));
      const positions = own.map((row) => changedAt[row]! - start);
      await new TableWriter(collecting, key, keyShape).change([current], true, positions, values);
    }
    start += batch.numRows;
  }
  if (signal?.aborted) throw aborted(signal);
  // The write of one key would undo what a cascade from another has done.
  if ([...writes.keys()].some(({ key }) => referrers.includes(key)))
    throw unsupported(
      "A change of several keys that refer to each other is not supported. Change each alone.",
    );
  await snapshot.write([...writes.keys()], () => atomically(snapshot.tx, [...writes.values()]));
  for (const { key } of writes.keys()) snapshot.written.add(key);
}
