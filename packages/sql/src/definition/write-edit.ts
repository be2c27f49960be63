/**
 * Writes an edited table as one operation. What the store can change in a definition leaves the rows in
 * place. New values, another key, and any change of columns in an undeclared table rewrite them.
 */
import type { AlterOptions, TableOptions } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { internalsOf, isSamePartitioning, NO_RULES, SQL_DEFAULT } from "@khonsu/core/tables";
import { batchFromColumns } from "../batches/fitted.ts";
import { NO_KEY } from "../tables/catalog.ts";
import { HIDDEN_KEY, hasHiddenKey, hiddenKeyField, hiddenKeys } from "../tables/hidden-key.ts";
import { KEY_NAME, keyNameOf } from "../tables/rule-text.ts";
import { verify } from "../tables/verify.ts";
import { atomically } from "../transaction/guarded-writes.ts";
import { checkPartitioning } from "./edit-partitioning.ts";
import { invalid } from "./find-table.ts";
import { type EditedColumn, ownIndexes, type TableEdit } from "./table-edit.ts";

export async function writeEdit(edit: TableEdit): Promise<void> {
  const { key, definition, context } = edit;
  const { tx, write, written } = context.snapshot;
  if (edit.columns.length === 0) throw invalid("The only column cannot be dropped");
  checkPartitioning(edit);
  const keyColumns = keyColumnsOf(edit);
  const rows = needsRewrite(edit, keyColumns) ? await rewrittenRows(edit, keyColumns) : undefined;
  const steps = [...edit.otherWrites.values()];
  const removals = definition && removalsOf(edit);
  if (removals !== undefined) steps.push(() => tx.alterTable(key, removals));
  if (rows !== undefined)
    steps.push(() =>
      definition === undefined
        ? tx.write(key, rows)
        : internalsOf(tx).batchTable(key).rewrite(rows, keyColumns!),
    );
  const additions = keyColumns && additionsOf(edit, keyColumns, rows !== undefined);
  if (additions !== undefined) steps.push(() => tx.defineTable(key, additions));
  if (!isSamePartitioning(definition?.partitioning, edit.partitioning)) {
    const { by = null, count } = edit.partitioning ?? {};
    // The other changes may not fit the former partition columns.
    if (steps.length > 0 && definition?.partitioning !== undefined)
      steps.unshift(() => tx.alterTable(key, { partitionBy: null }));
    steps.push(() => tx.alterTable(key, { partitionBy: by, partitions: count }));
  }
  const isKeyNew = keyColumns?.join("\0") !== definition?.key.join("\0");
  const hasNewUnique = edit.indexes.some(({ unique, storedName }) => unique && storedName === undefined);
  if (
    edit.stored !== undefined &&
    keyColumns !== undefined &&
    (isKeyNew || hasNewUnique || rows !== undefined)
  )
    steps.push(() => verify(context.snapshot, key));
  await write(rows === undefined ? [] : [{ key }], () => atomically(tx, steps));
  written.add(key);
}

/** @returns undefined if the table needs no definition */
function keyColumnsOf(edit: TableEdit): readonly string[] | undefined {
  const { primaryKey, definition, stored, columns } = edit;
  if (primaryKey !== undefined) return primaryKey.on;
  if (definition !== undefined) return [HIDDEN_KEY];
  const needsKey =
    edit.indexes.length + edit.references.length + edit.checks.length > 0 || columns.some(({ rule }) => rule);
  if (!needsKey) return undefined;
  // In a cluster, a table that an earlier release has written may still have a working key (TB-34).
  const working = stored?.constraints[0]?.on;
  return working?.every((name) => edit.findColumn(name) !== undefined) ? working : [HIDDEN_KEY];
}

function isHidden(edit: TableEdit, keyColumns: readonly string[] | undefined): boolean {
  return edit.primaryKey === undefined && keyColumns?.[0] === HIDDEN_KEY;
}

function needsRewrite(edit: TableEdit, keyColumns: readonly string[] | undefined): boolean {
  const { stored, definition, columns } = edit;
  if (stored === undefined || columns.some(({ data }) => data !== undefined)) return true;
  const schema = stored.schemaOfRows;
  if (isHidden(edit, keyColumns) !== hasHiddenKey(schema)) return true;
  if (edit.keyName !== undefined && edit.keyName !== keyNameOf(edit.key, schema)) return true;
  if (definition === undefined)
    return (
      columns.length !== stored.columns.length || columns.some(({ field }, i) => field !== schema.fields[i])
    );
  // A hidden key has to stay the last column.
  const movesKey = hasHiddenKey(schema) && columns.some(({ source }) => source < 0);
  return movesKey || keyColumns!.join("\0") !== definition.key.join("\0");
}

async function rewrittenRows(
  edit: TableEdit,
  keyColumns: readonly string[] | undefined,
): Promise<RecordBatch> {
  const [old, { schema, data, numRows }] = [await edit.storedRows(), await edit.rows()];
  const withNull = schema.fields.find(({ nullable }, i) => !nullable && data.children[i]!.nullCount > 0);
  if (withNull !== undefined)
    throw invalid(`The column ${JSON.stringify(withNull.name)} is NOT NULL, and would hold null`);
  const metadata = new Map(old.schema.metadata);
  if (edit.stored === undefined && keyColumns === undefined) metadata.set(NO_KEY, "true");
  if (edit.primaryKey?.name === undefined) metadata.delete(KEY_NAME);
  else metadata.set(KEY_NAME, edit.primaryKey.name);
  if (!isHidden(edit, keyColumns)) return batchFromColumns(schema.fields, data.children, numRows, metadata);
  const keys = edit.definition && hasHiddenKey(old.schema) ? old.data.children.at(-1)! : hiddenKeys(numRows);
  return batchFromColumns([...schema.fields, hiddenKeyField()], [...data.children, keys], numRows, metadata);
}

/** The changes of what a declared table has already. @returns undefined if there are none */
function removalsOf(edit: TableEdit): AlterOptions | undefined {
  const { columns, indexes, primaryKey } = edit;
  const [definition, { fields }] = [edit.definition!, edit.stored!.schemaOfRows];
  const { defaults, references, checks } = definition.rules ?? NO_RULES;
  const kept = columns.filter(({ source }) => source >= 0);
  const keptAs = (name: string) => kept.find(({ field }) => field.name === name);
  const keepsDefault = (name: string) =>
    (name === HIDDEN_KEY && primaryKey === undefined) || defaults.some((rule) => rule === keptAs(name)?.rule);
  const hasOtherConstant = ({ field, source }: EditedColumn) =>
    field.metadata.get(SQL_DEFAULT) !== fields[source]!.metadata.get(SQL_DEFAULT);
  return withoutEmpty({
    dropRules: [...references, ...checks]
      .filter((rule) => ![...edit.references, ...edit.checks].includes(rule))
      .map(({ name }) => name),
    dropDefaults: defaults.map(({ column }) => column).filter((name) => !keepsDefault(name)),
    dropIndexes: ownIndexes(definition)
      .map(({ name }) => name)
      .filter((name) => !indexes.some(({ storedName }) => storedName === name)),
    // The columns of the former key go with the rewrite.
    drop: fields.map(({ name }) => name).filter((name) => !keptAs(name) && !definition.key.includes(name)),
    renameIndexes: Object.fromEntries(
      indexes.flatMap(({ name, storedName = name }) => (storedName === name ? [] : [[storedName, name]])),
    ),
    restartSequences: Object.fromEntries(
      kept.flatMap(({ field, restart }) => (restart === undefined ? [] : [[field.name, restart]])),
    ),
    sqlDefaults: Object.fromEntries(
      kept
        .filter((column) => column.data === undefined && hasOtherConstant(column))
        .map(({ field }) => [field.name, field.metadata.get(SQL_DEFAULT) ?? null]),
    ),
  });
}

/** @returns undefined if the table is declared, and gets nothing new */
function additionsOf(
  edit: TableEdit,
  key: readonly string[],
  isRewritten: boolean,
): TableOptions | undefined {
  const { defaults, references, checks } = edit.definition?.rules ?? NO_RULES;
  const isStored = (rule: unknown) => [...defaults, ...references, ...checks].some((each) => each === rule);
  const needsKeys = isHidden(edit, key) && !defaults.some(({ column }) => column === HIDDEN_KEY);
  const additions = withoutEmpty({
    indexes: Object.fromEntries(
      edit.indexes.flatMap(({ name, on, unique, storedName }) =>
        storedName === undefined ? [[name, { on, unique }]] : [],
      ),
    ),
    references: Object.fromEntries(
      edit.references.filter((rule) => !isStored(rule)).map(({ name, ...options }) => [name, options]),
    ),
    checks: Object.fromEntries(
      edit.checks.filter((rule) => !isStored(rule)).map(({ name, condition }) => [name, condition]),
    ),
    defaults: Object.fromEntries([
      ...edit.columns.flatMap(({ field, rule }) =>
        rule === undefined || isStored(rule) ? [] : [[field.name, rule]],
      ),
      ...(needsKeys ? [[HIDDEN_KEY, { kind: "uuid", version: 4 }]] : []),
    ]),
  });
  const isChanged = ({ field, source }: EditedColumn) =>
    field.nullable !== edit.stored!.schemaOfRows.fields[source]?.nullable;
  const fields = isRewritten ? [] : edit.columns.filter(isChanged).map(({ field }) => field);
  if (edit.definition !== undefined && additions === undefined && fields.length === 0) return undefined;
  return { ...additions, ...(fields.length > 0 && { schema: new Schema(fields) }), key, reuseNames: true };
}

/** Leaves out the options that list nothing. @returns undefined if none remains */
function withoutEmpty<T extends Record<string, object>>(options: T): Partial<T> | undefined {
  const entries = Object.entries(options).filter(([, value]) => Object.keys(value).length > 0);
  return entries.length === 0 ? undefined : (Object.fromEntries(entries) as Partial<T>);
}
