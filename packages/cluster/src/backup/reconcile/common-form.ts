/** Works out the form that a table gets if its partitions come from different times (BK-7). */

import { type Field, Schema } from "@khonsu/core/apache-arrow";
import { messageOf } from "@khonsu/core/errors";
import { typeText } from "@khonsu/core/internal";
import {
  columnsOfCondition,
  haveSameValues,
  NO_RULES,
  planTableChange,
  SQL_DEFAULT,
  type TableDefinition,
  withColumns,
  withReferringColumns,
} from "@khonsu/core/tables";
import { renamedColumns } from "./renamed-columns.ts";
import { compareForms, type DeclaredForm, Irreconcilable, ruleNames, type TableForm } from "./table-form.ts";

export interface CommonForm extends DeclaredForm {
  /** For each given form, the new names of its renamed columns. */
  readonly renamed: ReadonlyMap<TableForm, ReadonlyMap<string, string>>;
  /** The columns that the latest form requires, but for which the rows of another may have no value. */
  readonly madeOptional: readonly string[];
}

/**
 * The latest form, together with whatever the others have and it has never heard of.
 *
 * @param forms the latest first. At least one is declared.
 * @throws Irreconcilable
 */
export function commonForm(table: string, forms: readonly TableForm[]): CommonForm {
  const latest = forms.find((form): form is DeclaredForm => form.definition !== undefined)!;
  const renamed = new Map<TableForm, ReadonlyMap<string, string>>();
  let common = latest;
  for (const form of forms) {
    renamed.set(form, renamedColumns(form, common));
    const nameOf = (name: string) => renamed.get(form)!.get(name) ?? name;
    refuseConflicts(form, common, nameOf);
    common = withUnknownParts(table, common, form, nameOf, compareForms(latest, form) <= 0);
  }
  const { definition, schema } = common;
  const mayLackValues = (field: Field) =>
    !definition.key.includes(field.name) &&
    forms.some((form) => {
      const own = form.schema.fields.find(
        ({ name }) => (renamed.get(form)!.get(name) ?? name) === field.name,
      );
      return own === undefined ? !canBeFilled(field, definition) : own.nullable;
    });
  const loose = schema.fields.filter((field) => !field.nullable && mayLackValues(field));
  const fields = schema.fields.map((field) =>
    loose.includes(field) ? field.clone({ nullable: true }) : field,
  );
  const madeOptional = loose.map(({ name }) => name);
  return { definition, schema: new Schema(fields, schema.metadata), renamed, madeOptional };
}

/** New values of a sequence could repeat those of the other partitions. */
function canBeFilled({ metadata, name }: Field, { rules }: TableDefinition): boolean {
  const kind = rules?.defaults.find(({ column }) => column === name)?.kind;
  return kind === undefined ? metadata.has(SQL_DEFAULT) : kind !== "sequence";
}

function refuseConflicts(form: TableForm, common: DeclaredForm, nameOf: (name: string) => string): void {
  const { key } = common.definition;
  const own = form.definition?.key ?? key.filter((name) => form.schema.names.includes(name));
  if (JSON.stringify(own.map(nameOf)) !== JSON.stringify(key))
    throw new Irreconcilable(`the primary key is (${key.join(", ")}) only in some partitions`);
  for (const { name, type } of form.schema.fields) {
    const other = common.schema.fields.find((field) => field.name === nameOf(name))?.type;
    if (other !== undefined && !haveSameValues(type, other))
      throw new Irreconcilable(
        `the column ${JSON.stringify(name)} has the types ${typeText(type, true)} and ${typeText(other, true)}`,
      );
  }
}

/** @param mayBeLater whether the form's defaults may be new. A dropped one leaves no trace. */
function withUnknownParts(
  table: string,
  common: DeclaredForm,
  { definition: own, schema }: TableForm,
  nameOf: (name: string) => string,
  mayBeLater: boolean,
): DeclaredForm {
  const { key, retiredColumns, retiredIndexes, rules = NO_RULES } = common.definition;
  const known = [...ruleNames(common.definition), ...retiredIndexes];
  const isKept = (name: string) => common.schema.names.includes(name) || !retiredColumns.includes(name);
  const unknown = <T extends { readonly name: string }>(all: readonly T[] = []) =>
    all.filter(({ name }) => !known.includes(name));
  const hasColumns = ({ on }: { readonly on: readonly string[] }) => on.every(isKept);
  const indexes = unknown(own?.indexes).map((each) => ({ ...each, on: each.on.map(nameOf) }));
  const references = unknown(own?.rules?.references).map((each) => withReferringColumns(each, nameOf));
  const defaults = (mayBeLater ? (own?.rules?.defaults ?? []) : [])
    .map((each) => ({ ...each, column: nameOf(each.column) }))
    .filter(({ column }) => isKept(column) && !rules.defaults.some((each) => each.column === column));
  const checks = unknown(own?.rules?.checks)
    .map(({ name, condition }) => ({ name, condition: withColumns(condition, nameOf) }))
    .filter(({ condition }) => columnsOfCondition(condition).every(isKept));
  const change = {
    kind: "define",
    schema: new Schema(schema.fields.filter(({ name }) => !common.schema.names.includes(name))),
    key,
    indexes: indexes.filter(hasColumns),
    rules: {
      defaults: [...rules.defaults, ...defaults],
      references: [...rules.references, ...references.filter(hasColumns)],
      checks: [...rules.checks, ...checks],
      referrers: [...new Set([...rules.referrers, ...(own?.rules?.referrers ?? [])])],
    },
  } as const;
  try {
    // It leaves out the retired columns.
    return planTableChange({ ...common, hasRows: () => false, batches: () => [] }, change, table) ?? common;
  } catch (cause) {
    throw new Irreconcilable(messageOf(cause), { cause });
  }
}
