/** Stores a stream of rows as a table, in one transaction. */
import { isKhonsuError } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  type BatchTable,
  batchOfColumns,
  emptyBatchOf,
  LOOKUPS_MAX,
  offeredInternalsOf,
  orEmpty,
  stageRows,
} from "@khonsu/core/tables";
import { concatWidening, ownSchema, toRecordBatch } from "@khonsu/core/values";
import { withCheckedText, withDefaultsOf, withNullsTyped } from "@khonsu/files/internal/values";
import { columnsAt, fitted } from "../batches/fitted.ts";
import { SqlError } from "../sql-error.ts";
import { tableKeys } from "../tables/listing.ts";
import { keyOf } from "../tables/names.ts";
import { similarKey } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape, type TableShape } from "../tables/table-shape.ts";
import { isSameName } from "../text/clauses.ts";
import type { SqlCall, Work } from "../transaction/work.ts";
import { checkLengths } from "../values/text-length.ts";
import { TableWriter } from "./table-writer.ts";

/** The table to write, and what to do if it exists or does not exist. */
export interface IngestTarget {
  readonly schema?: string | undefined;
  readonly table: string;
  readonly ifAbsent: "create" | "fail";
  /** "replace" replaces the rows and the definition (TB-2). */
  readonly ifPresent: "append" | "replace" | "fail";
}

/** @returns the number of rows */
export async function ingest(
  work: Work,
  target: IngestTarget,
  given: Schema,
  batches: AsyncIterable<RecordBatch>,
  call: SqlCall,
): Promise<number> {
  const key = await work.read(call, (snapshot) => keyFor(snapshot, target));
  const isShared = call.transaction !== undefined || call.tx !== undefined;
  const check = async (snapshot: Snapshot): Promise<TableShape | undefined> => {
    // The rows are not read, so that writers of other rows do not conflict with the ingest.
    const table = await readShape(snapshot, { key });
    // Without this read, rows for a table without a key would create it again after a concurrent DROP TABLE.
    if (table?.metadata?.keyColumn === undefined) await snapshot.tx.has(key);
    if (table === undefined && target.ifAbsent === "fail") {
      throw new SqlError("KHONSU_TABLE_ABSENT", `There is no table ${JSON.stringify(key)}`);
    }
    if (table !== undefined && target.ifPresent === "fail") {
      throw new SqlError("KHONSU_TABLE_PRESENT", `There is a table ${JSON.stringify(key)} already`);
    }
    return table;
  };
  const shape = await work.read(call, check);
  const before = shape?.schemaOfRows;
  const isAdded = before !== undefined && target.ifPresent === "append";
  const wanted = isAdded
    ? withNullsTyped(before, withNamesOf(before, emptyBatchOf(ownSchema(given))).schema)
    : undefined;
  const into = wanted && withDefaultsOf(wanted, shape!.metadata?.definition);
  async function* converted(): AsyncGenerator<RecordBatch, void, undefined> {
    for await (const batch of orEmpty(batches, given)) {
      const rows = toRecordBatch(batch);
      yield checked(into === undefined ? rows : fitted(withNamesOf(into, rows), into));
    }
  }
  // Later statements of a transaction have to see the rows, so they stay in memory until its commit.
  const isRetyped = isAdded && wanted !== before;
  const rows = await stageRows(
    isShared || isRetyped ? {} : work.store,
    key,
    converted(),
    call.signal,
    isAdded ? "append" : "replace",
  );
  try {
    await work.write(call, async (snapshot) => {
      const { tx, written } = snapshot;
      const table = await check(snapshot);
      if (isRetyped && table !== undefined) {
        const schema = withNullsTyped(table.schemaOfRows, rows.schema);
        const old = toRecordBatch((await tx.read(key))!);
        const added = await withDefaults(offeredInternalsOf(tx).batchTable?.(key), schema, rows.batch!);
        const all = concatWidening([fitted(old, schema), fitted(added, schema)]);
        return new TableWriter(snapshot, key, table).rewrite(all);
      }
      // Only the commit finds a duplicate of `append`. Looking up more rows would read the whole table.
      if (isShared && isAdded && table?.metadata?.definition && rows.numRows <= LOOKUPS_MAX)
        return new TableWriter(snapshot, key, table).insert(
          await withDefaults(offeredInternalsOf(tx).batchTable?.(key), before, rows.batch!),
        );
      const mode = table === undefined ? "write" : target.ifPresent === "append" ? "append" : "replace";
      await snapshot.write(mode === "write" ? [{ key }] : [], () => rows.writeIn(tx, { mode }));
      written.add(key);
    });
    return rows.numRows;
  } finally {
    await rows.drop();
  }
}

/** The key of the table that a statement would mean by this name, or else the key of a new one. */
async function keyFor(snapshot: Snapshot, { schema, table }: IngestTarget): Promise<string> {
  const key = keyOf({ schema, name: table });
  if ((await readShape(snapshot, { key })) !== undefined) return key;
  return (await similarKey(snapshot, key, await tableKeys(snapshot))) ?? key;
}

/** Rows with the columns of a table. Those that they lack must have defaults. */
async function withDefaults(
  table: BatchTable | undefined,
  schema: Schema,
  rows: RecordBatch,
): Promise<RecordBatch> {
  if (rows.numCols === schema.fields.length) return rows;
  const [fields, children] = [[...rows.schema.fields], [...rows.data.children]];
  for (const [i, field] of schema.fields.entries()) {
    if (fields[i]?.name === field.name) continue;
    const data = await table!.generate(field.name, rows);
    fields.splice(i, 0, field.clone({ type: data.type }));
    children.splice(i, 0, data);
  }
  return batchOfColumns(new Schema(fields, schema.metadata), children);
}

/** The rows with their columns spelled as in the table. */
function withNamesOf({ fields }: Schema, rows: RecordBatch): RecordBatch {
  const stored = fields.map(({ name }) => name);
  const given = rows.schema.fields.map(({ name }) => name);
  if (given.every((name) => stored.includes(name))) return rows;
  const names = given.map((name) =>
    stored.includes(name) ? name : (stored.find((each) => isSameName(each, name)) ?? name),
  );
  return columnsAt(rows, [...names.keys()], names);
}

/** The rows with their UUIDs in the stored form. @throws SqlError for text too long, no UUID or no JSON */
function checked(rows: RecordBatch): RecordBatch {
  checkLengths(rows);
  try {
    return withCheckedText(rows, rows.schema);
  } catch (error) {
    if (!isKhonsuError(error, "KHONSU_INVALID_BATCH")) throw error;
    throw new SqlError("KHONSU_SQL_INVALID", error.message, { cause: error });
  }
}
