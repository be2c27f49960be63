/** Runs the statements that define tables, as writes of the transaction. */
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { type Flow, verifyReferences, wait } from "@khonsu/core/tables";
import { batchFromColumns } from "../batches/fitted.ts";
import type { ChangeContext } from "../change/change-run.ts";
import type { Action, CreateTable, Definition, Dropping, Path } from "../parse/definition.ts";
import { GivenBatch } from "../query/given.ts";
import { type OpenPlan, openPlan } from "../query/open-plan.ts";
import { openQuery } from "../query/open-query.ts";
import { planStatement } from "../query/plan.ts";
import { batchOfResult } from "../query/run-query.ts";
import { listTables, NO_KEY } from "../tables/catalog.ts";
import { columnsOf } from "../tables/columns.ts";
import { tableKeys, withCatalog } from "../tables/listing.ts";
import { counterpartOf, nameOf } from "../tables/names.ts";
import { keyNameOf } from "../tables/rule-text.ts";
import { readShape } from "../tables/table-shape.ts";
import { unsupported } from "../text/check-statement.ts";
import { isSameName } from "../text/clauses.ts";
import { numericCasts } from "../text/numeric-casts.ts";
import { tokensOf } from "../text/tokens.ts";
import { atomically } from "../transaction/guarded-writes.ts";
import type { Work } from "../transaction/work.ts";
import { asExact, NUMERIC_TYPE } from "../values/exact-numeric.ts";
import { sqlTypeOf } from "../values/sql-type.ts";
import { alterTable, apply, renameColumn, renameTable } from "./alter-table.ts";
import { dropReferrers } from "./edit-constraints.ts";
import { type FoundTable, findTable, invalid, keyFor, present } from "./find-table.ts";
import { runSequenceStatement } from "./run-sequence.ts";
import { TableEdit } from "./table-edit.ts";
import { truncate } from "./truncate.ts";
import { writeEdit } from "./write-edit.ts";

type Query = (text: string) => Promise<RecordBatch>;

/** @returns the number of rows that the statement has stored or removed */
export async function runDefinition(
  context: ChangeContext,
  work: Work,
  definition: Definition,
  parameters: RecordBatch | undefined,
): Promise<number> {
  const query: Query = (text) => rowsOfQuery(context, work, text, parameters);
  if (definition.kind === "create") return createTable(context, definition, query);
  if (definition.kind === "truncate") return truncate(context, definition.tables, definition.cascades);
  await runOther(context, definition, query);
  return 0;
}

async function runOther(
  context: ChangeContext,
  definition: Exclude<Definition, { kind: "create" | "truncate" }>,
  query: Query,
): Promise<void> {
  const { snapshot } = context;
  switch (definition.kind) {
    case "none":
      return;
    case "verify":
      return verifyReferences(snapshot.tx);
    case "drop":
      return dropTables(context, definition.tables, definition);
    case "dropSchema":
      return dropSchema(context, definition.name);
    case "dropIndex": {
      const { name, ifExists, cascades } = definition;
      return alterIndex(context, name, ifExists, {
        kind: "dropConstraint",
        name: name.at(-1)!,
        ifExists,
        cascades,
      });
    }
    case "renameIndex": {
      const { name, ifExists, to } = definition;
      return alterIndex(context, name, ifExists, { kind: "renameConstraint", name: name.at(-1)!, to });
    }
    case "alter":
    case "renameColumn":
    case "renameTable": {
      const table = await findTable(snapshot, definition.table, definition.ifExists);
      if (table === undefined) return;
      if (definition.kind === "alter") return alterTable(context, table, definition.actions);
      if (definition.kind === "renameTable") return renameTable(context, table, definition.to);
      return renameColumn(context, table, definition.column, definition.to);
    }
    default:
      return runSequenceStatement(context, definition, query);
  }
}

async function createTable(context: ChangeContext, statement: CreateTable, query: Query): Promise<number> {
  const { tx, written, write } = context.snapshot;
  const old = await findTable(context.snapshot, statement.table, true);
  if (old !== undefined && statement.ifPresent === "keep") return 0;
  if (old !== undefined && statement.ifPresent === "fail") throw present(old.key);
  const key = old?.key ?? keyFor(statement.table);
  const dropOld = () => old && tx.delete(key);
  if (statement.elements !== undefined) {
    const edit = new TableEdit(context, key, undefined);
    edit.otherWrites.set(key, dropOld);
    await apply(edit, { kind: "add", ifNotExists: false, ...statement.elements });
    if (statement.partition !== undefined) await apply(edit, statement.partition);
    await writeEdit(edit);
    return 0;
  }
  const { schema, data, numRows } = await query(statement.query!);
  const { names = [] } = statement;
  if (names.length > schema.fields.length)
    throw invalid("The table has more column names than the query has columns");
  const given = schema.fields.map((field, i) => field.clone({ name: names[i] ?? field.name }));
  const fields = columnsOf(new Schema(given)).map(({ name }, i) => given[i]!.clone({ name, nullable: true }));
  const rows = batchFromColumns(fields, data.children, numRows, new Map([[NO_KEY, "true"]]));
  await write([{ key }], () => atomically(tx, [dropOld, () => tx.write(key, rows)]));
  written.add(key);
  return numRows;
}

async function rowsOfQuery(
  context: ChangeContext,
  work: Work,
  query: string,
  parameters: RecordBatch | undefined,
): Promise<RecordBatch> {
  const { engine, cache, snapshot, signal } = context;
  const given = new GivenBatch(parameters, signal);
  function* planned(): Flow<OpenPlan> {
    return yield* openPlan(
      snapshot,
      yield* wait(planStatement(engine, snapshot, query, signal, true)),
      given,
      false,
    );
  }
  const {
    plan: { tables, schema, isSchemaKnown },
    result,
  } = await openQuery(
    { get: async () => ({ engine, cache }) },
    work,
    { snapshot, signal },
    { planned, given, keepsTimeUnits: false },
  );
  if (result === undefined) throw invalid("Syntax error: expected a query after AS");
  const rows = await batchOfResult(result);
  // The engine does not tell which of the columns with this type come from a NUMERIC without a precision.
  const hasExact =
    numericCasts(tokensOf(query), true).length > 0 ||
    tables.some(({ columns }) => columns.some(({ isExact }) => isExact));
  const fields = rows.schema.fields.map((own, i) => {
    // The engine names an expression after its text, which may have got checks.
    const field = isSchemaKnown ? own.clone({ name: schema.fields[i]!.name }) : own;
    return hasExact && sqlTypeOf(field)?.includes(NUMERIC_TYPE) ? asExact(field) : field;
  });
  return batchFromColumns(fields, rows.data.children, rows.numRows);
}

/** References among the dropped tables go with them, and those of other tables only with CASCADE. */
async function dropTables(
  context: ChangeContext,
  names: readonly Path[],
  { ifExists, cascades }: Dropping,
): Promise<void> {
  const { tx, write, written } = context.snapshot;
  const tables = new Map<string, FoundTable>();
  for (const name of names) {
    const table = await findTable(context.snapshot, name, ifExists);
    if (table !== undefined) tables.set(table.key, table);
  }
  const steps: (() => unknown)[] = [];
  for (const [key, table] of tables) {
    const edit = new TableEdit(context, key, table);
    await dropReferrers(edit, (_, referrer) => cascades || tables.has(referrer));
    steps.push(...edit.otherWrites.values());
  }
  for (const key of tables.keys()) steps.push(() => tx.delete(key));
  if (steps.length > 0) await write([], () => atomically(tx, steps));
  for (const key of tables.keys()) written.add(key);
}

/** A schema exists as long as it has a table, so there is nothing to do for an empty one. */
async function dropSchema({ snapshot }: ChangeContext, name: string): Promise<void> {
  for (const key of await tableKeys(snapshot))
    if (
      spellingsOf(key).some((each) => isSameName(nameOf(each).schema, name)) &&
      (await readShape(snapshot, { key })) !== undefined
    )
      throw unsupported("DROP SCHEMA for a schema with tables", "Drop its tables.");
}

/** The key, and the same name with or without the schema `public` (SQ-19). */
function spellingsOf(key: string): readonly string[] {
  return [key, counterpartOf(key) ?? key];
}

/** An index is named within its table, so `table.index` disambiguates a name that several tables use. */
async function alterIndex(
  context: ChangeContext,
  parts: Path,
  ifExists: boolean,
  action: Action,
): Promise<void> {
  const { snapshot } = context;
  const [name, owner] = [parts.at(-1)!, parts.slice(0, -1).join("/")];
  const keys = (await withCatalog(snapshot, listTables))
    .filter(({ key, schema, indexes, rules }) => {
      // The key can be renamed as an index, and the index of a reference belongs to the store.
      const names = indexes.map(
        (index) => index.name || (action.kind === "renameConstraint" ? keyNameOf(key, schema) : ""),
      );
      return (
        names.some((each) => isSameName(each, name)) &&
        !rules.references.some((each) => isSameName(each.name, name))
      );
    })
    .map(({ key }) => key);
  const isOwner = (key: string) =>
    owner === "" || isSameName(key, owner) || isSameName(nameOf(key).schema, owner);
  const [key, other] = keys.some(isOwner)
    ? keys.filter(isOwner)
    : keys.filter((each) => spellingsOf(each).some(isOwner));
  if (key === undefined && ifExists) return;
  if (key === undefined) throw invalid(`There is no index ${JSON.stringify(name)}`);
  if (other !== undefined)
    throw invalid(`Several tables have an index ${JSON.stringify(name)}: write table.index`);
  await alterTable(context, { key, ...(await readShape(snapshot, { key }))! }, [action]);
}
