/** Gives the rows of a key the form and the layout of the restored table (BK-7). */
import { Khonsu } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { batchOfColumns, emptyBatchOf, loadRows, NO_RULES, rulesIfAny } from "@khonsu/core/tables";
import type { TablePlan, UsedKey } from "./table-plan.ts";

/**
 * The rows pass through a store in memory, which fills in defaults and verifies unique indexes and checks as
 * for any writer. References are verified at the end of the restore.
 *
 * @returns the rows by the keys of their partitions
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_SCHEMA_MISMATCH`
 */
export async function convertRows(
  plan: TablePlan,
  { numbers, source }: UsedKey,
  rows: RecordBatch,
): Promise<Map<string, RecordBatch>> {
  const { layout, schema } = plan;
  const renamed = plan.form.renamed.get(source)!;
  const columns = rows.schema.fields
    .map((field, i) => ({ field: field.clone({ name: renamed.get(field.name) ?? field.name }), i }))
    .filter(({ field }) => schema.names.includes(field.name));
  const named = batchOfColumns(
    new Schema(columns.map(({ field }) => field)),
    columns.map(({ i }) => rows.data.children[i]!),
  );
  await using store = await Khonsu.open();
  await store.transact(async (tx) => {
    await loadRows(tx, layout.table, emptyBatchOf(schema), {
      mode: "replace",
      definition: definitionOf(plan),
    });
    if (named.numRows > 0) await tx.append(layout.table, named);
  });
  const converted = (await store.transact((tx) => tx.read(layout.table)))!;
  const parts = layout.split(converted);
  return new Map(numbers.map((number) => [layout.keys[number]!, parts.get(number) ?? emptyBatchOf(schema)]));
}

/** Of the rules, only the default of a required column fills stored rows. Those of SQL are in the schema. */
function definitionOf({ definition, layout, schema }: TablePlan) {
  const { checks, defaults } = definition.rules ?? NO_RULES;
  const required = schema.fields.filter(({ nullable }) => !nullable).map(({ name }) => name);
  const applied = defaults.filter(({ column, kind }) => kind !== "sequence" && required.includes(column));
  const rules = rulesIfAny({ ...NO_RULES, checks, defaults: applied });
  return { ...definition, rules, partitioning: { by: layout.partitioning.by, count: 1 } };
}
