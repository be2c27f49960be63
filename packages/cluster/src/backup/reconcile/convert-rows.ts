/** Gives the rows of a key the form and the layout of the restored table (BK-7). */
import { type ColumnDefault, Khonsu } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  batchOfColumns,
  emptyBatchOf,
  loadRows,
  NO_RULES,
  rulesIfAny,
  SQL_DEFAULT,
} from "@khonsu/core/tables";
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

/** With the defaults that stored rows get with a new column: those of required columns, and those of SQL. */
function definitionOf({ definition, layout, schema }: TablePlan) {
  const { checks, defaults } = definition.rules ?? NO_RULES;
  const applied = schema.fields.flatMap(({ metadata, name: column, nullable }): ColumnDefault[] => {
    const own = defaults.find((each) => each.column === column);
    if (own !== undefined) return nullable || own.kind === "sequence" ? [] : [own];
    return metadata.has(SQL_DEFAULT) ? [{ column, kind: "constant", value: metadata.get(SQL_DEFAULT)! }] : [];
  });
  const rules = rulesIfAny({ ...NO_RULES, checks, defaults: applied });
  return { ...definition, rules, partitioning: { by: layout.partitioning.by, count: 1 } };
}
