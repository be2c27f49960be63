/** Runs ALTER TABLE. A declared table changes its definition, and any other table is rewritten. */

import { concatBatches } from "@khonsu/core";
import { type Field, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { emptyBatchOf, loadRows } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import { batchFromColumns, fittedFrom } from "../change/fitted.ts";
import { atomically } from "../change/guarded-writes.ts";
import type { ChangeContext } from "../change/run-change.ts";
import { rewriteTable } from "../change/table-writer.ts";
import { runQuery } from "../query/run-query.ts";
import { SqlError } from "../sql-error.ts";
import { columnsOf } from "../tables/columns.ts";
import { keyOf, nameOf } from "../tables/names.ts";
import { unsupported } from "../text/check-statement.ts";
import { quotedText } from "../text/quote.ts";
import { columnNamed, type FoundTable, findTable, hasColumn, keyFor, present, verify } from "./find-table.ts";
import { interpretColumns } from "./interpret-columns.ts";
import type { Alteration } from "./parse-definition.ts";

export async function alterTable(
  context: ChangeContext,
  table: FoundTable,
  change: Alteration,
): Promise<void> {
  const { snapshot } = context;
  const { tx, write } = snapshot;
  const { key } = table;
  const definition = table.metadata?.definition;
  if (change.kind === "add") return addColumn(context, table, change.column, change.ifNotExists);
  if (change.kind === "key") {
    if (definition !== undefined) throw invalid("The table already has a primary key");
    const columns = change.columns.map((name) => columnNamed(table, name));
    const steps = [() => tx.defineTable(key, { key: columns }), () => verify(snapshot, key)];
    return write([], () => atomically(tx, steps));
  }
  if (change.kind === "renameTable") {
    const to = keyFor([keyOf({ schema: nameOf(key).schema, name: change.to })]);
    const other = await findTable(snapshot, [to], true);
    if (other !== undefined && other.key !== key) throw present(other.key);
    const rows = await rowsOf(context, key);
    snapshot.written.add(to);
    const steps = [() => tx.delete(key), () => loadRows(tx, to, rows, { mode: "replace", definition })];
    return write([{ key }, { key: to }], () => atomically(tx, steps));
  }
  if (change.kind === "drop" && change.ifExists && !hasColumn(table, change.column)) return;
  const name = columnNamed(table, change.column);
  if (change.kind === "drop" && table.columns.length === 1)
    throw invalid("The only column cannot be dropped");
  if (change.kind === "rename" && hasColumn(table, change.to) && columnNamed(table, change.to) !== name)
    throw takenName(change.to);
  if (definition !== undefined)
    return write([], () =>
      tx.alterTable(key, change.kind === "drop" ? { drop: [name] } : { rename: { [name]: change.to } }),
    );
  const { schema, data, numRows } = await rowsOf(context, key);
  const at = schema.fields.findIndex((field) => field.name === name);
  const [fields, children] = [[...schema.fields], [...data.children]];
  if (change.kind === "rename") fields[at] = fields[at]!.clone({ name: change.to });
  else for (const list of [fields, children]) list.splice(at, 1);
  await write([{ key }], () => tx.write(key, batchFromColumns(fields, children, numRows, schema.metadata)));
}

async function addColumn(
  context: ChangeContext,
  table: FoundTable,
  text: string,
  ifNotExists: boolean,
): Promise<void> {
  const { tx, write } = context.snapshot;
  const { fields, key, unique } = await interpretColumns(context, text);
  if (fields.length > 1 || key !== undefined || unique.length > 0)
    throw unsupported("ADD COLUMN with a constraint or several columns", "Use a statement for each.");
  const field = fields[0]!;
  if (hasColumn(table, field.name)) {
    if (ifNotExists) return;
    throw takenName(field.name);
  }
  const schema = new Schema([field]);
  const definition = table.metadata?.definition;
  if (definition !== undefined && field.nullable && field.metadata.size === 0)
    return write([], () => tx.defineTable(table.key, { schema, key: definition.key, reuseNames: true }));
  const old = await rowsOf(context, table.key);
  const added = await defaults(context, field, old.numRows);
  const all = [...old.schema.fields, field];
  const rows = batchFromColumns(
    all,
    [...old.data.children, added.data.children[0]!],
    old.numRows,
    old.schema.metadata,
  );
  const retiredColumns = definition?.retiredColumns.filter((name) => name !== field.name) ?? [];
  await rewriteTable(context.snapshot, table.key, rows, definition && { ...definition, retiredColumns });
}

/** A column that holds the default in each row. */
async function defaults(
  { engine, signal }: ChangeContext,
  field: Field,
  count: number,
): Promise<RecordBatch> {
  const schema = new Schema([field]);
  const { type, default: value } = columnsOf(schema)[0]!;
  if (value === undefined && !field.nullable && count > 0)
    throw invalid(
      `The column ${JSON.stringify(field.name)} is NOT NULL and the table has rows: give it a DEFAULT`,
    );
  const query = `SELECT CAST(${value === undefined ? "NULL" : quotedText(value)} AS ${type}) FROM range(${count})`;
  const batches: RecordBatch[] = [];
  for await (const batch of await runQuery(
    engine,
    query,
    { setup: "", release: () => {} },
    undefined,
    signal,
  ))
    batches.push(batch);
  return count === 0 ? emptyBatchOf(schema) : fittedFrom(concatBatches(batches), 0, schema);
}

async function rowsOf({ snapshot }: ChangeContext, key: string): Promise<RecordBatch> {
  return toRecordBatch((await snapshot.tx.read(key))!);
}

function takenName(name: string): SqlError {
  return invalid(`The table already has a column ${JSON.stringify(name)}`);
}

function invalid(message: string): SqlError {
  return new SqlError("KHONSU_SQL_INVALID", message);
}
