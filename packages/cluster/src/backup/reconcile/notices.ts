/** Tells the operator what a restore does to reconcile the partitions of a table, or why it cannot (BK-7). */
import { KhonsuError } from "@khonsu/core";
import { hasForm, type TablePlan } from "./table-plan.ts";

const quote = (name: string) => JSON.stringify(name);

/** Empty if all rows are restored as they are. */
export function conversionNotices(plan: TablePlan): string[] {
  const { form, layout, schema, used } = plan;
  const converted = new Set(used.map(({ source }) => source).filter((source) => !hasForm(source, plan)));
  if (converted.size === 0) return [];
  const changes = [...converted].flatMap((source) =>
    source.schema.fields.flatMap(({ name }) => {
      const to = form.renamed.get(source)!.get(name);
      if (to !== undefined) return `${quote(name)} is renamed to ${quote(to)}`;
      return schema.names.includes(name) ? [] : `${quote(name)} is dropped`;
    }),
  );
  const optional = form.madeOptional.map((name) => `${quote(name)} becomes optional, since rows may lack it`);
  const what = `the partitions of ${quote(layout.table)} have different definitions, and all get the latest`;
  return [[what, ...new Set(changes), ...optional].join("; ")];
}

/** @param remedy how the caller lets a restore set rows aside */
export function irreconcilable(plans: readonly TablePlan[], remedy: string): KhonsuError {
  const reasons = plans.map(
    ({ layout, misfits }) =>
      `The partitions of ${quote(layout.table)} do not fit one definition: ${[...misfits.values()].join("; ")}`,
  );
  const advice =
    `Nothing was changed. With ${remedy}, the rows that do not fit go to a table of their own, such as ` +
    `${quote(asideName(plans[0]!.layout.table, 1))}. Copy them back with INSERT … SELECT after the last backup is restored`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", [...reasons, advice].join(". "));
}

export function asideName(table: string, number: number): string {
  return `${table}_rescued${number === 1 ? "" : `_${number}`}`;
}
