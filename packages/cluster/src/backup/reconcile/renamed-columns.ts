/**
 * Finds out which columns a later form of a table has renamed. Its definition says only that their former
 * names are retired, as it does for dropped columns. But the key, indexes and rules follow a renamed column,
 * and it keeps its type and its position, whereas a new column comes last.
 */
import type { Field } from "@khonsu/core/apache-arrow";
import {
  columnsOfCondition,
  haveSameValues,
  NO_RULES,
  SQL_DEFAULT,
  type TableDefinition,
} from "@khonsu/core/tables";
import { type DeclaredForm, Irreconcilable, type TableForm } from "./table-form.ts";

/** @returns the later names by the earlier ones @throws Irreconcilable if there are several possibilities */
export function renamedColumns(earlier: TableForm, later: DeclaredForm): Map<string, string> {
  const renamed = new Map<string, string>();
  const isGone = ({ name }: Field) =>
    !renamed.has(name) &&
    !later.schema.names.includes(name) &&
    later.definition.retiredColumns.includes(name);
  const isNew = ({ name }: Field) =>
    !earlier.schema.names.includes(name) && ![...renamed.values()].includes(name);
  const laterUses = columnUses(later.definition);
  for (const [use, name] of earlier.definition ? columnUses(earlier.definition) : []) {
    const from = earlier.schema.fields.find((field) => field.name === name);
    const to = later.schema.fields.find((field) => field.name === laterUses.get(use));
    if (from && to && isGone(from) && isNew(to) && haveSameValues(from.type, to.type))
      renamed.set(from.name, to.name);
  }
  const laterName = (name: string) => renamed.get(name) ?? name;
  const kept = new Set(earlier.schema.fields.map(({ name }) => laterName(name)));
  const added = byNextColumn(later.schema.fields, isNew, (name) => (kept.has(name) ? name : undefined));
  const gone = byNextColumn(earlier.schema.fields, isGone, (name) =>
    later.schema.names.includes(laterName(name)) ? laterName(name) : undefined,
  );
  for (const [next, from] of gone) {
    const to = added.get(next) ?? [];
    // A table with rows cannot gain a required column without a default.
    const certain =
      next === undefined ? to.findLastIndex((field) => needsValues(field, later)) + 1 : to.length;
    for (const [a, b] of pairs(from, to, certain)) renamed.set(a.name, b.name);
  }
  for (const to of later.schema.fields.filter(isNew)) {
    const from = namesakeBefore(to, earlier.schema.fields, later.schema.fields, laterName);
    if (from !== undefined) renamed.set(from.name, to.name);
  }
  return renamed;
}

/**
 * The earlier column in the place of `to`, if a column that was added later has its name. SQL allows that,
 * and the name is then no longer retired.
 *
 * @throws Irreconcilable if both columns are at the end, where both may be new
 */
function namesakeBefore(
  to: Field,
  earlier: readonly Field[],
  later: readonly Field[],
  laterName: (name: string) => string,
): Field | undefined {
  const following = later.slice(later.indexOf(to) + 1).map(({ name }) => name);
  const [from, ...others] = earlier.filter(({ name }) => following.includes(laterName(name)));
  if (from === undefined || laterName(from.name) !== from.name || !haveSameValues(from.type, to.type))
    return undefined;
  const between = following.slice(0, following.indexOf(from.name));
  if (others.some(({ name }) => between.includes(laterName(name)))) return from;
  if (others.length === 0) throw droppedOrRenamed(from, to);
  return undefined;
}

function droppedOrRenamed(from: Field, to: Field): Irreconcilable {
  const [a, b] = [from, to].map(({ name }) => JSON.stringify(name));
  return new Irreconcilable(`nothing shows whether the column ${a} was dropped, or renamed to ${b}`);
}

/** Whether rows that lack the column cannot get it. */
function needsValues({ name, nullable, metadata }: Field, { definition }: DeclaredForm): boolean {
  const hasDefault = definition.rules?.defaults.some(({ column }) => column === name);
  return !nullable && !hasDefault && !metadata.has(SQL_DEFAULT);
}

/** The column at each position of the key, and of each index and rule. */
function columnUses({ indexes, key, rules = NO_RULES }: TableDefinition): Map<string, string> {
  const users = [
    { name: "", on: key },
    ...indexes,
    ...rules.references,
    ...rules.checks.map(({ condition, name }) => ({ name, on: columnsOfCondition(condition) })),
  ];
  return new Map(
    users.flatMap(({ name, on }) => on.map((column, i) => [`${i} ${on.length} ${name}`, column])),
  );
}

/** Groups some columns by the next one that both forms have. Undefined stands for the end. */
function byNextColumn(
  fields: readonly Field[],
  isWanted: (field: Field) => boolean,
  commonName: (name: string) => string | undefined,
): Map<string | undefined, Field[]> {
  return Map.groupBy(fields.filter(isWanted), (field) =>
    fields
      .slice(fields.indexOf(field) + 1)
      .map(({ name }) => commonName(name))
      .find((name) => name !== undefined),
  );
}

/** @param certain how many of the first columns of `to` cannot have been added */
function pairs(from: readonly Field[], to: readonly Field[], certain: number): [Field, Field][] {
  return from.flatMap((field) => {
    const isAlike = ({ type }: Field) => haveSameValues(type, field.type);
    const [sources, targets] = [from.filter(isAlike), to.filter(isAlike)];
    if (targets.length === 0) return [];
    if (to.slice(0, certain).filter(isAlike).length === sources.length)
      return [[field, targets[sources.indexOf(field)]!] as [Field, Field]];
    throw droppedOrRenamed(field, targets[0]!);
  });
}
