/** Runs ALTER TABLE. */
import { internalsOf } from "@khonsu/core/tables";
import { toRecordBatch } from "@khonsu/core/values";
import type { ChangeContext } from "../change/change-run.ts";
import type { Action } from "../parse/definition.ts";
import { keyOf, nameOf } from "../tables/names.ts";
import { atomically } from "../transaction/guarded-writes.ts";
import {
  addColumns,
  dropColumn,
  restart,
  setDefault,
  setRequired,
  setType,
  takenName,
} from "./edit-columns.ts";
import { addConstraint, addIndex, dropConstraint, renameConstraint } from "./edit-constraints.ts";
import { setPartitioning } from "./edit-partitioning.ts";
import { type FoundTable, findNamedTable, keyFor, present } from "./find-table.ts";
import { TableEdit } from "./table-edit.ts";
import { writeEdit } from "./write-edit.ts";

export async function alterTable(
  context: ChangeContext,
  table: FoundTable,
  actions: readonly Action[],
): Promise<void> {
  const edit = new TableEdit(context, table.key, table);
  for (const action of actions) await apply(edit, action);
  await writeEdit(edit);
}

export async function apply(edit: TableEdit, action: Action): Promise<void> {
  switch (action.kind) {
    case "add": {
      const { columns, constraints, ifNotExists } = action;
      const exists = () =>
        columns.length > 0
          ? edit.findColumn(columns[0]!.name) !== undefined
          : edit.hasName(constraints[0]!.name ?? "");
      if (ifNotExists && exists()) return;
      if (columns.length > 0) await addColumns(edit, columns);
      // A reference to the same table needs its key.
      for (const each of constraints) if (each.kind === "key") await addConstraint(edit, each);
      for (const each of constraints) if (each.kind !== "key") await addConstraint(edit, each);
      return;
    }
    case "addIndex":
      return addIndex(edit, action);
    case "partition":
      return setPartitioning(edit, action);
    case "dropColumn":
      if (action.ifExists && edit.findColumn(action.column) === undefined) return;
      return dropColumn(edit, edit.column(action.column), action.cascades);
    case "dropConstraint":
      return dropConstraint(edit, action.name, action);
    case "renameConstraint":
      return renameConstraint(edit, action.name, action.to);
    case "setDefault":
      return setDefault(edit, edit.column(action.column), action.default);
    case "dropIdentity": {
      const column = edit.column(action.column);
      if (column.rule?.kind === "sequence") column.rule = undefined;
      return;
    }
    case "restart":
      return restart(edit.column(action.column), action.next);
    case "setRequired":
      return setRequired(edit, edit.column(action.column), action.isRequired);
    case "setType":
      return setType(edit, edit.column(action.column), action.type, action.using);
  }
}

export async function renameColumn(
  context: ChangeContext,
  table: FoundTable,
  from: string,
  to: string,
): Promise<void> {
  const { tx, write, written } = context.snapshot;
  const edit = new TableEdit(context, table.key, table);
  const column = edit.column(from);
  if ((edit.findColumn(to) ?? column) !== column) throw takenName(to);
  const { name } = column.field;
  column.field = column.field.clone({ name: to });
  if (edit.definition === undefined) return writeEdit(edit);
  await write([], () => tx.alterTable(table.key, { rename: { [name]: to } }));
  written.add(table.key);
}

export async function renameTable(
  { snapshot }: ChangeContext,
  { key, metadata }: FoundTable,
  name: string,
): Promise<void> {
  const { tx, write, written } = snapshot;
  const to = keyFor([keyOf({ schema: nameOf(key).schema, name })]);
  const other = await findNamedTable(snapshot, to);
  if (other !== undefined && other.key !== key) throw present(other.key);
  if (to === key) return;
  const rows = metadata?.definition === undefined ? toRecordBatch((await tx.read(key))!) : undefined;
  const steps =
    rows === undefined
      ? [() => internalsOf(tx).batchTable(key).rename(to)]
      : [() => tx.delete(key), () => tx.write(to, rows)];
  await write([{ key }, { key: to }], () => atomically(tx, steps));
  written.add(key).add(to);
}
