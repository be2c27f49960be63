/** The columns and the definition of a table at one time, and which of two such forms is the later one. */
import type { Schema } from "@khonsu/core/apache-arrow";
import { encodeDefinition, NO_RULES, type TableDefinition } from "@khonsu/core/tables";

export interface TableForm {
  readonly schema: Schema;
  /** Undefined for a table that was not declared yet. */
  readonly definition: TableDefinition | undefined;
}

export interface DeclaredForm extends TableForm {
  readonly definition: TableDefinition;
}

/** Says why the rows of one form cannot get another. */
export class Irreconcilable extends Error {}

/** Equal for equal forms. The referrers are left out, since a restore adds those of the target. */
export function textOfForm({ definition, schema }: TableForm): string {
  const columns = schema.fields.map((field) => [`${field}`, field.nullable, [...field.metadata].sort()]);
  const rules = { ...(definition?.rules ?? NO_RULES), referrers: [] };
  return JSON.stringify([columns, definition && encodeDefinition({ ...definition, rules })]);
}

/**
 * Positive if `a` is the later form, and 0 if nothing shows the order. Neither a backup nor a store records
 * when a definition changed, but a definition remembers each name that it has ever had (TB-12).
 */
export function compareForms(a: TableForm, b: TableForm): number {
  const more = (of: (form: TableForm) => readonly string[]) =>
    Number(hasOther(of(a), of(b))) - Number(hasOther(of(b), of(a)));
  return more(knownNames) || more(retiredNames);
}

/** The names of its indexes, references and checks. */
export function ruleNames(definition: TableDefinition | undefined): string[] {
  const { checks, references } = definition?.rules ?? NO_RULES;
  return [...(definition?.indexes ?? []), ...references, ...checks].map(({ name }) => name);
}

function hasOther(names: readonly string[], others: readonly string[]): boolean {
  return names.some((name) => !others.includes(name));
}

function knownNames(form: TableForm): string[] {
  return [...tagged(form.schema.names as string[], ruleNames(form.definition)), ...retiredNames(form)];
}

function retiredNames({ definition, schema }: TableForm): string[] {
  const { retiredColumns = [], retiredIndexes = [] } = definition ?? {};
  // Earlier releases have restored partitions with their own columns, but the definition of the marker.
  const gone = retiredColumns.filter((name) => !schema.names.includes(name));
  return tagged(gone, retiredIndexes);
}

function tagged(columns: readonly string[], rules: readonly string[]): string[] {
  return [...columns.map((name) => `column ${name}`), ...rules.map((name) => `rule ${name}`)];
}
