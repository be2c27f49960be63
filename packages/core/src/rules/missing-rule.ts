/**
 * TB-33: a write never ignores a rule that its row type states. Only the table's definition is enforced, and
 * a write changes no definition that exists. So if a program adds a check to its row type, and forgets
 * `defineTable`, its writes are refused instead of being stored unchecked.
 *
 * A table has a rule if it enforces the same thing under any name, since SQL chooses its own names. A rule
 * that `alterTable` has dropped, or whose column it has renamed or dropped, is not missing: the previous
 * version of a program keeps running while the next one changes the table (TB-12).
 */
import { KhonsuError } from "../errors.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { columnsOfCondition, NO_RULES, type Reference } from "../schema/rules.ts";
import type { TableDefinition } from "../table/definition.ts";

/** Whether the row type has a unique index, a check or a reference. */
export function statesRules({ indexes, rules = NO_RULES }: SomeRowType): boolean {
  return rules.checks.length + rules.references.length > 0 || Object.values(indexes).some((on) => on.unique);
}

/** The refusal of a write through the row type, if the table lacks one of its rules. */
export function missingRule(
  table: string,
  type: SomeRowType,
  definition: TableDefinition,
): KhonsuError | undefined {
  const missing = firstMissing(type, definition);
  if (missing === undefined) return undefined;
  const name = JSON.stringify(table);
  return new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot write to ${name}: the table lacks the ${missing} of the row type. ` +
      `Call defineTable(${name}, rowType) first`,
  );
}

function firstMissing(type: SomeRowType, definition: TableDefinition): string | undefined {
  const { key, indexes, retiredColumns, retiredIndexes, rules: stored = NO_RULES } = definition;
  const { checks, references } = type.rules ?? NO_RULES;
  const isRetired = (name: string, columns: readonly string[]) =>
    retiredIndexes.includes(name) || columns.some((column) => retiredColumns.includes(column));
  const uniques = [key, ...indexes.filter(({ unique }) => unique).map(({ on }) => on)];
  for (const [name, { on, unique }] of Object.entries(type.indexes)) {
    const isImplied = uniques.some((columns) => columns.every((column) => on.includes(column)));
    if (unique && !isImplied && !isRetired(name, on)) return `unique index ${JSON.stringify(name)}`;
  }
  for (const { name, condition } of checks) {
    const isStored = stored.checks.some((each) => isSame(each.condition, condition));
    if (!isStored && !isRetired(name, columnsOfCondition(condition))) return `check ${JSON.stringify(name)}`;
  }
  for (const reference of references) {
    const isStored = stored.references.some((each) => enforces(each, reference));
    if (!isStored && !isRetired(reference.name, reference.on))
      return `reference ${JSON.stringify(reference.name)}`;
  }
  return undefined;
}

/**
 * A reference that has kept its name may have followed a renamed parent. Its actions are not compared, since
 * they apply to writes of the parent.
 */
function enforces(stored: Reference, wanted: Reference): boolean {
  const hasSameParent =
    stored.table === wanted.table && (wanted.to.length === 0 || isSame(stored.to, wanted.to));
  return isSame(stored.on, wanted.on) && (hasSameParent || stored.name === wanted.name);
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
