/** Tells the operator what a restore does to reconcile the partitions of a table, or why it cannot (BK-7). */
import { KhonsuError } from "@khonsu/core";
import { compareForms } from "./table-form.ts";
import { hasForm, type RowSource, type TablePlan } from "./table-plan.ts";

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

/** Warns if the backup replaces rows of the target that must be later than its own. */
export function orderNotices({ layout, misfits, used }: TablePlan, stored: readonly RowSource[]): string[] {
  const ofBackup = used.map(({ source }) => source).filter(({ isOfBackup }) => isOfBackup);
  const isReplaced = (source: RowSource) =>
    ofBackup.some((other) => compareForms(source, other) > 0) &&
    source.keys.some((key) => !used.some((each) => each.source === source && each.key === key));
  if (!stored.some((source) => !misfits.has(source) && isReplaced(source))) return [];
  return [
    `this backup replaces rows of ${quote(layout.table)} that have a later definition. If they came from another backup, restore that one again`,
  ];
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
