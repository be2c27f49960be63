/** Runs CREATE and DROP as writes of the transaction. */
import { concatBatches } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { emptyBatchOf } from "@khonsu/core/tables";
import { batchFromColumns } from "../change/fitted.ts";
import { atomically } from "../change/guarded-writes.ts";
import type { ChangeContext } from "../change/run-change.ts";
import { openQuery } from "../query/open-query.ts";
import { planStatement } from "../query/plan.ts";
import { SqlError } from "../sql-error.ts";
import { listTables, NO_KEY } from "../tables/catalog.ts";
import { columnsOf } from "../tables/columns.ts";
import { withCatalog } from "../tables/listing.ts";
import { nameOf } from "../tables/names.ts";
import { needsKey, unsupported } from "../text/check-statement.ts";
import { isSameName } from "../text/clauses.ts";
import type { Work } from "../work.ts";
import { alterTable } from "./alter-table.ts";
import { columnNamed, findTable, keyFor, present, verify } from "./find-table.ts";
import { interpretColumns } from "./interpret-columns.ts";
import type { CreateIndex, CreateTable, Definition } from "./parse-definition.ts";

/** @returns the number of rows that the statement has stored */
export async function runDefinition(
  context: ChangeContext,
  work: Work,
  definition: Definition,
  parameters: RecordBatch | undefined,
): Promise<number> {
  const { snapshot } = context;
  if (definition.kind === "create") return createTable(context, work, definition, parameters);
  if (definition.kind === "createIndex") await createIndex(context, definition);
  else if (definition.kind === "dropIndex") await dropIndex(context, definition.name, definition.ifExists);
  else {
    const table = await findTable(snapshot, definition.table, definition.ifExists);
    if (table === undefined) return 0;
    if (definition.kind === "drop") await snapshot.write([], () => snapshot.tx.delete(table.key));
    else await alterTable(context, table, definition.change);
    snapshot.written.add(table.key);
  }
  return 0;
}

async function createTable(
  context: ChangeContext,
  work: Work,
  statement: CreateTable,
  parameters: RecordBatch | undefined,
): Promise<number> {
  const { tx, written, write } = context.snapshot;
  const old = await findTable(context.snapshot, statement.table, true);
  if (old !== undefined && statement.ifPresent === "keep") return 0;
  if (old !== undefined && statement.ifPresent === "fail") throw present(old.key);
  const key = old?.key ?? keyFor(statement.table);
  const columns =
    statement.columns === undefined ? undefined : await interpretColumns(context, statement.columns);
  const rows =
    columns === undefined
      ? await rowsOfQuery(context, work, statement, parameters)
      : emptyBatchOf(new Schema([...columns.fields]));
  if (columns?.key === undefined && columns?.unique.length)
    throw unsupported("UNIQUE in a table without a key", "Add a PRIMARY KEY.");
  written.add(key);
  const replace = (batch: RecordBatch) => {
    if (old !== undefined) tx.delete(key);
    tx.write(key, batch);
  };
  if (columns?.key === undefined) {
    const metadata = new Map([[NO_KEY, "true"]]);
    const batch = batchFromColumns(rows.schema.fields, rows.data.children, rows.numRows, metadata);
    await write([{ key }], () => atomically(tx, [() => replace(batch)]));
    return rows.numRows;
  }
  const indexes = columns.unique.map(
    (on) => [`${nameOf(key).name}_${on.join("_")}_key`, { on, unique: true }] as const,
  );
  // (a_b) and (a, b) would get one name.
  const named = indexes.map(([name, index], i) => [
    indexes.findIndex(([each]) => each === name) < i ? name + i : name,
    index,
  ]);
  const options = { key: columns.key, indexes: Object.fromEntries(named), reuseNames: true };
  await write([{ key }], () => atomically(tx, [() => replace(rows), () => tx.defineTable(key, options)]));
  return 0;
}

async function rowsOfQuery(
  context: ChangeContext,
  work: Work,
  { query, names = [] }: CreateTable,
  parameters: RecordBatch | undefined,
): Promise<RecordBatch> {
  const { engine, snapshot, signal } = context;
  const plan = () => planStatement(engine, snapshot, query!, signal);
  const { result } = await openQuery(context, work, { snapshot, signal }, plan, () => parameters);
  if (result === undefined)
    throw new SqlError("KHONSU_SQL_INVALID", "Syntax error: expected a query after AS");
  const batches: RecordBatch[] = [];
  for await (const batch of result) batches.push(batch);
  if (names.length > result.schema.fields.length)
    throw new SqlError("KHONSU_SQL_INVALID", "The table has more column names than the query has columns");
  const rows = batches.length === 0 ? emptyBatchOf(result.schema) : concatBatches(batches);
  const given = result.schema.fields.map((field, i) => field.clone({ name: names[i] ?? field.name }));
  const fields = columnsOf(new Schema(given)).map(({ name }, i) => given[i]!.clone({ name, nullable: true }));
  return batchFromColumns(fields, rows.data.children, rows.numRows);
}

async function createIndex({ snapshot }: ChangeContext, statement: CreateIndex): Promise<void> {
  const table = await findTable(snapshot, statement.table, statement.ifExists === true);
  if (table === undefined) return;
  const { name, unique } = statement;
  if (table.metadata?.definition?.indexes.some((index) => isSameName(index.name, name))) {
    if (statement.ifNotExists) return;
    throw new SqlError("KHONSU_SQL_INVALID", `The table already has an index ${JSON.stringify(name)}`);
  }
  const key = table.constraints[0]?.on;
  if (key === undefined) throw needsKey("CREATE INDEX");
  const on = statement.on.map((column) => columnNamed(table, column));
  const steps = [
    () => snapshot.tx.defineTable(table.key, { key, indexes: { [name]: { on, unique } }, reuseNames: true }),
    () => unique && verify(snapshot, table.key),
  ];
  await snapshot.write([], () => atomically(snapshot.tx, steps));
  snapshot.written.add(table.key);
}

/** An index is named within its table, so `table.index` disambiguates a name that several tables use. */
async function dropIndex(
  { snapshot }: ChangeContext,
  parts: readonly string[],
  ifExists: boolean,
): Promise<void> {
  const [name, owner] = [parts.at(-1)!, parts.slice(0, -1).join("/")];
  const found = (await withCatalog(snapshot, listTables))
    .filter(({ key }) => owner === "" || isSameName(key, owner) || isSameName(nameOf(key).schema, owner))
    .flatMap(({ key, indexes }) =>
      indexes.filter((index) => isSameName(index.name, name)).map((index) => ({ key, index })),
    );
  const [first] = found;
  if (first === undefined && ifExists) return;
  if (first === undefined)
    throw new SqlError("KHONSU_SQL_INVALID", `There is no index ${JSON.stringify(name)}`);
  if (found.length > 1)
    throw new SqlError(
      "KHONSU_SQL_INVALID",
      `Several tables have an index ${JSON.stringify(name)}: write table.index`,
    );
  await snapshot.write([], () => snapshot.tx.alterTable(first.key, { dropIndexes: [first.index.name] }));
  snapshot.written.add(first.key);
}
