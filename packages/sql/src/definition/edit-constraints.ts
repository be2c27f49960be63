/** The actions on the key, the indexes and the rules of a table. */
import type { Reference } from "@khonsu/core";
import { columnsOfCondition } from "@khonsu/core/tables";
import type { AddIndex, Constraint, Dropping, ForeignKey } from "../parse/definition.ts";
import { areSameColumns } from "../tables/catalog.ts";
import { hasHiddenKey } from "../tables/hidden-key.ts";
import { counterpartOf } from "../tables/names.ts";
import { canMean } from "../tables/similar-ref.ts";
import { readShape } from "../tables/table-shape.ts";
import { isSameName } from "../text/clauses.ts";
import { conditionOf } from "./check-condition.ts";
import { columnNamed, findTable, invalid, keyFor } from "./find-table.ts";
import type { TableEdit } from "./table-edit.ts";

export async function addConstraint(edit: TableEdit, constraint: Constraint): Promise<void> {
  if (constraint.kind === "reference") return addReference(edit, constraint);
  if (constraint.kind === "check") {
    const condition = await conditionOf(edit, constraint.condition);
    const used = columnsOfCondition(condition);
    const name = edit.newName(constraint.name, used.length === 1 ? used : [], "check");
    edit.checks = [...edit.checks, { name, condition }];
    return;
  }
  const on = edit.namesOf(constraint.on);
  if (constraint.kind === "unique") {
    edit.indexes = [...edit.indexes, { name: edit.newName(constraint.name, on, "key"), on, unique: true }];
    return;
  }
  if (edit.primaryKey !== undefined) throw invalid("The table already has a primary key");
  if (new Set(on).size < on.length) throw invalid("The primary key lists a column twice");
  edit.primaryKey = { on, name: constraint.name };
  if (edit.stored === undefined) requireKeyColumns(edit);
}

export function addIndex(edit: TableEdit, { name, on: columns, unique, ifNotExists }: AddIndex): void {
  if (ifNotExists && name !== undefined && edit.hasName(name)) return;
  const on = edit.namesOf(columns);
  edit.indexes = [...edit.indexes, { name: edit.newName(name, on, "idx"), on, unique }];
}

async function addReference(edit: TableEdit, given: ForeignKey): Promise<void> {
  const { snapshot } = edit.context;
  const named = keyFor(given.table);
  // A table that is being created cannot be found yet.
  const meansOwn = canMean(named, edit.key) || canMean(counterpartOf(named) ?? named, edit.key);
  const found = named === edit.key ? undefined : await findTable(snapshot, given.table, meansOwn);
  const parent = found?.key === edit.key ? undefined : found;
  const hasKey = parent === undefined ? edit.primaryKey !== undefined : !hasHiddenKey(parent.schemaOfRows);
  const table = parent?.key ?? edit.key;
  if (given.to === undefined && !hasKey)
    throw invalid(`The table ${JSON.stringify(table)} has no primary key`);
  const to =
    given.to?.map((name) => (parent ? columnNamed(parent, name) : edit.column(name).field.name)) ?? [];
  const on = edit.namesOf(given.on);
  const setNull = given.setNull && [...new Set(edit.namesOf(given.setNull))];
  const other = setNull?.find((column) => !on.includes(column));
  if (other !== undefined)
    throw invalid(`The column ${JSON.stringify(other)} of SET NULL is not part of the foreign key`);
  const { onDelete, onUpdate, isDeferred: deferred } = given;
  const name = edit.newName(given.name, on, "fkey");
  edit.references = [...edit.references, { name, on, table, to, onDelete, setNull, onUpdate, deferred }];
}

export async function dropConstraint(
  edit: TableEdit,
  name: string,
  { ifExists, cascades }: Dropping,
): Promise<void> {
  const isOther = (each: { readonly name: string }) => !isSameName(each.name, name);
  const isKey = !edit.hasName(name) && isSameName(edit.keyName ?? "", name);
  if (!isKey && !edit.hasName(name)) {
    if (ifExists) return;
    throw noConstraint(edit, name);
  }
  const unique = isKey ? edit.primaryKey : edit.indexes.find((index) => index.unique && !isOther(index));
  if (unique !== undefined && cascades) await dropReferrers(edit, (to) => areSameColumns(to, unique.on));
  if (isKey) dropKey(edit);
  edit.indexes = edit.indexes.filter(isOther);
  edit.references = edit.references.filter(isOther);
  edit.checks = edit.checks.filter(isOther);
}

export function dropKey(edit: TableEdit): void {
  requireKeyColumns(edit);
  edit.primaryKey = undefined;
}

/** As in PostgreSQL, the columns of a key are NOT NULL, and stay so without it. */
function requireKeyColumns({ columns, primaryKey }: TableEdit): void {
  for (const column of columns)
    if (column.field.nullable && primaryKey!.on.includes(column.field.name))
      column.field = column.field.clone({ nullable: false });
}

export function renameConstraint(edit: TableEdit, name: string, to: string): void {
  if (!edit.hasName(name) && !isSameName(edit.keyName ?? "", name)) throw noConstraint(edit, name);
  if (!isSameName(name, to)) edit.newName(to, [], "");
  if (!edit.hasName(name)) edit.primaryKey = { on: edit.primaryKey!.on, name: to };
  const renamed = <T extends { readonly name: string }>(each: T): T =>
    isSameName(each.name, name) ? { ...each, name: to } : each;
  edit.indexes = edit.indexes.map(renamed);
  edit.references = edit.references.map(renamed);
  edit.checks = edit.checks.map(renamed);
}

/** Drops the references to the table whose referenced columns pass a test, for CASCADE. */
export async function dropReferrers(
  edit: TableEdit,
  isAffected: (to: readonly string[], referrer: string) => boolean,
): Promise<void> {
  const { snapshot } = edit.context;
  const depends = ({ table, to }: Reference, referrer: string) =>
    table === edit.key && isAffected(to, referrer);
  edit.references = edit.references.filter((reference) => !depends(reference, edit.key));
  for (const key of edit.definition?.rules?.referrers ?? []) {
    if (key === edit.key) continue;
    const { references = [] } = (await readShape(snapshot, { key }))?.metadata?.definition?.rules ?? {};
    for (const { name } of references.filter((reference) => depends(reference, key)))
      edit.otherWrites.set(JSON.stringify([key, name]), () =>
        snapshot.tx.alterTable(key, { dropRules: [name] }),
      );
  }
}

function noConstraint({ key }: TableEdit, name: string): Error {
  return invalid(`The table ${JSON.stringify(key)} has no constraint ${JSON.stringify(name)}`);
}
