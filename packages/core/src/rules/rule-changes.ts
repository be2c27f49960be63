/**
 * `defineTable` and `alterTable` on tables with rules (TB-26). The writer works out the new rules of each
 * table that is concerned, and its changes carry them whole. The caller undoes a change that fails.
 */

import { DataType, type Field, Schema } from "apache-arrow";
import { type Flow, wait } from "../access/flow.ts";
import type { TableMetadata } from "../access/table-metadata.ts";
import { concatWidening } from "../arrow/concat.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { typeText } from "../arrow/type-text.ts";
import { columnsOfKey, ownKeyOf } from "../row-codec/composite-key.ts";
import { haveSameValues } from "../row-codec/recode.ts";
import { withCount } from "../schema/partitioning.ts";
import {
  type Check,
  type ColumnDefault,
  columnsOfCondition,
  NO_RULES,
  type Reference,
  type TableRules,
  withColumns,
  withReferringColumns,
} from "../schema/rules.ts";
import type { IndexDefinition, TableDefinition } from "../table/definition.ts";
import {
  type Alter,
  type AlterOptions,
  alterOf,
  type Define,
  definitionRefusal,
  planTableChange,
  type Wanted,
} from "../table/table-change.ts";
import { omittedBy, withDefaults } from "./defaults.ts";
import { referencesTo, verifyRows } from "./references.ts";
import { alterPartitioning, refuseOtherPartitioning, repartition } from "./repartition.ts";
import { guardedRows, type RuleStore, tableIn } from "./rule-store.ts";
import { RuledTable } from "./ruled-table.ts";
import { largestOf } from "./sequences/largest-values.ts";
import { newSequenceId } from "./sequences/sequence-marks.ts";

const NO_COLUMNS = new Schema([]);

/** Makes the change, and adds the wanted rules that the table lacks. */
export function* defineRules(
  store: RuleStore,
  name: string,
  change: Define,
  given: Wanted | undefined,
): Flow<void> {
  const { rules: wanted = NO_RULES, partitioning } = given ?? {};
  const before = yield* wait(store.metadata(name));
  if (partitioning !== undefined && before?.definition !== undefined)
    refuseOtherPartitioning(name, before.definition.partitioning, partitioning);
  const stored = before?.definition?.rules ?? NO_RULES;
  const isGone = (column: string) =>
    change.reusesNames !== true && before?.definition?.retiredColumns.includes(column) === true;
  // A new sequence is told the values in the transaction. Committed rows are searched at first use (TB-29).
  const isOwn = store.guards.hasReplaced(name);
  const newId = (column: string) =>
    newSequenceId(store.guards.uniqueName(), isOwn || before?.schema.names.includes(column) !== true);
  const defaults = mergedDefaults(
    stored.defaults,
    wanted.defaults.filter(({ column }) => !isGone(column)),
    newId,
  );
  if (before !== undefined) yield* fillNewColumns(store, name, before, change, defaults);
  yield* wait(store.changeDefinition(name, change));
  const { definition } = (yield* wait(store.metadata(name)))!;
  const isNew = newRuleTest(name, definition!, change, isGone);
  const references: Reference[] = [];
  for (const each of wanted.references) {
    const reference = yield* withParentColumns(store, name, each);
    if (isNew(reference, reference.on)) references.push(reference);
  }
  const checks = wanted.checks.filter((check) => isNew(check, columnsOfCondition(check.condition)));
  if (references.length + checks.length > 0 || JSON.stringify(defaults) !== JSON.stringify(stored.defaults)) {
    const rules = {
      ...stored,
      defaults,
      references: [...stored.references, ...references],
      checks: [...stored.checks, ...checks],
    };
    yield* setRules(store, name, rules);
    yield* linkParents(store, name, stored, rules);
  }
  for (const filler of (yield* checkFit(store, name)).sequences) {
    const isAdded = !stored.defaults.some(
      (each) => each.kind === "sequence" && each.id === filler.sequence.id,
    );
    if (isOwn && isAdded) store.sequences.note(filler, largestOf(yield* wait(store.readAll(name)), filler));
    if (isAdded && (isOwn || before === undefined)) store.sequences.noteAllKnown(store, filler);
  }
  if (partitioning !== undefined && before?.definition === undefined)
    yield* repartition(store, name, withCount(partitioning), before === undefined);
  if (before === undefined || references.length + checks.length === 0) return;
  const table = (yield* tableIn(store, name))!;
  yield* verifyRows(store, table, table.references.slice(stored.references.length));
}

/** A column keeps its sequence, and otherwise gets the wanted default. */
function mergedDefaults(
  stored: readonly ColumnDefault[],
  wanted: readonly ColumnDefault[],
  newId: (column: string) => string,
): ColumnDefault[] {
  const byColumn = new Map(stored.map((each) => [each.column, each]));
  for (const each of wanted) {
    const old = byColumn.get(each.column);
    if (each.kind !== "sequence") byColumn.set(each.column, each);
    else if (old?.kind !== "sequence") byColumn.set(each.column, { ...each, id: newId(each.column) });
  }
  return [...byColumn.values()];
}

/** Rewrites a table with rows that gains required columns with defaults. */
function* fillNewColumns(
  store: RuleStore,
  name: string,
  { schema, definition }: TableMetadata,
  change: Define,
  defaults: readonly ColumnDefault[],
): Flow<void> {
  const isFilled = ({ name: column, nullable }: Field) =>
    !nullable && !schema.names.includes(column) && defaults.some((each) => each.column === column);
  const added = change.schema.fields.filter(isFilled);
  if (added.length === 0) return;
  const rows = concatWidening([...(yield* guardedRows(store, name))]);
  // The rows have no key yet if it is among the new columns.
  const facts = {
    schema: definition ? declaredSchema(schema) : new Schema([...schema.fields, ...added]),
    definition,
    hasRows: () => false,
    batches: () => [],
  };
  const plan = planTableChange(
    facts,
    { kind: "define", schema: new Schema(added), key: change.key, indexes: [], reusesNames: true },
    name,
  )!;
  const rules = {
    ...NO_RULES,
    defaults: defaults.filter(({ column }) => added.some((field) => field.name === column)),
  };
  const table = RuledTable.of(name, plan.schema, { ...plan.definition, rules });
  // The stored rows lack the column, so no value is taken.
  const omitted = omittedBy(rows, table).map((filler) => ({ ...filler, inIndexes: [] }));
  const filled = yield* withDefaults(store, table, rows, undefined, omitted);
  yield* wait(store.replaceTable(name, filled, plan.definition, { onConflict: "fail" }));
}

/**
 * Returns whether a wanted rule has to be added. As a unique index (TB-14), it is never skipped unnoticed.
 */
function newRuleTest(
  table: string,
  { rules = NO_RULES, retiredIndexes }: TableDefinition,
  { reusesNames }: Define,
  isGone: (column: string) => boolean,
): (rule: Reference | Check, columns: readonly string[]) => boolean {
  return (rule, columns) => {
    const present = [...rules.references, ...rules.checks].find(({ name }) => name === rule.name);
    const refuse = (why: string) => definitionRefusal(table, `its rule ${JSON.stringify(rule.name)} ${why}`);
    // A rule follows its renamed columns.
    if (present !== undefined && (columns.some(isGone) || JSON.stringify(present) === JSON.stringify(rule)))
      return false;
    if (present !== undefined)
      throw refuse(
        "is defined differently. Use a new name, or drop it with alterTable and then pass { reuseNames: true }",
      );
    if (reusesNames !== true && retiredIndexes.includes(rule.name))
      throw refuse("was dropped. Pass { reuseNames: true } to create it, or remove it from the definition");
    return true;
  };
}

/** The reference with `to`. A parent that has no primary key yet is declared by `to`. */
function* withParentColumns(store: RuleStore, child: string, reference: Reference): Flow<Reference> {
  const { name, table, on } = reference;
  const refuse = (why: string) =>
    definitionRefusal(
      child,
      `the reference ${JSON.stringify(name)} goes to ${JSON.stringify(table)}, ${why}`,
    );
  const parent = yield* wait(store.metadata(table));
  if (parent === undefined) throw refuse("and there is no such table. Call defineTable for it first");
  const own = ownKeyOf(parent);
  const key = own === undefined ? reference.to : columnsOfKey(own);
  if (key.length === 0) throw refuse("which has no key. Call defineTable for it first");
  if (parent.definition === undefined)
    yield* wait(store.changeDefinition(table, { kind: "define", schema: NO_COLUMNS, key, indexes: [] }));
  const to = reference.to.length === 0 ? key : reference.to;
  if (to.length !== on.length)
    throw refuse(`whose key (${key.join(", ")}) does not match (${on.join(", ")})`);
  return { ...reference, to };
}

/** Replaces the rules of a declared table, and adds the indexes that its references lack. */
export function* setRules(store: RuleStore, name: string, rules: TableRules): Flow<void> {
  yield* wait(store.requireRules(name));
  const { key, indexes } = (yield* wait(store.metadata(name)))!.definition!;
  yield* wait(store.guardRange(name, undefined));
  const added = indexesFor(rules, key, indexes);
  yield* wait(
    store.changeDefinition(name, {
      kind: "define",
      schema: NO_COLUMNS,
      key,
      indexes: added,
      reusesNames: true,
      rules,
    }),
  );
}

/** The index of a reference has its name. */
export function indexesFor(
  { references }: TableRules,
  key: readonly string[],
  indexes: readonly IndexDefinition[],
): IndexDefinition[] {
  const added: IndexDefinition[] = [];
  for (const { name, on } of references) {
    const serves = (columns: readonly string[]) =>
      on.every((column) => columns.slice(0, on.length).includes(column));
    if (!serves(key) && ![...indexes, ...added].some((index) => serves(index.on)))
      added.push({ name, on, unique: false });
  }
  return added;
}

/** Updates the referrers of the tables that a table has begun or ceased to refer to. */
export function* linkParents(
  store: RuleStore,
  name: string,
  before: TableRules,
  after: TableRules,
): Flow<void> {
  const parents = new Set([...before.references, ...after.references].map(({ table }) => table));
  for (const parent of parents) {
    const definition = (yield* wait(store.metadata(parent)))?.definition;
    const rules = definition?.rules ?? NO_RULES;
    const refers = after.references.some(({ table }) => table === parent);
    if (definition === undefined || rules.referrers.includes(name) === refers) continue;
    const referrers = refers ? [...rules.referrers, name] : rules.referrers.filter((each) => each !== name);
    yield* setRules(store, parent, { ...rules, referrers });
  }
}

/**
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` unless the table suits its own rules and those of its
 * referrers
 */
export function* checkFit(store: RuleStore, name: string): Flow<RuledTable> {
  const table = (yield* tableIn(store, name))!;
  for (const { reference } of table.references) {
    const parent = yield* tableIn(store, reference.table);
    if (parent !== undefined) checkTypes(table, reference, parent);
  }
  for (const { child, bound } of yield* referencesTo(store, table)) checkTypes(child, bound.reference, table);
  return table;
}

function checkTypes(child: RuledTable, reference: Reference, parent: RuledTable): void {
  const { positions } = parent.parentEnd(reference);
  for (const [i, column] of reference.on.entries()) {
    const { type } = child.schema.fields.find(({ name }) => name === column)!;
    const other = parent.schema.fields[positions[i]!]!.type;
    if (haveSameValues(type, other) || (DataType.isInt(type) && DataType.isInt(other))) continue;
    const columns = `${JSON.stringify(column)} of ${typeText(type)} with ${JSON.stringify(reference.to[i])} of ${typeText(other)}`;
    throw definitionRefusal(
      child.name,
      `the reference ${JSON.stringify(reference.name)} cannot compare ${columns}`,
    );
  }
}

export function* alterRules(store: RuleStore, name: string, options: AlterOptions): Flow<void> {
  const change = alterOf(options);
  const table = yield* tableIn(store, name);
  // The change reports that there is nothing to alter.
  if (table === undefined) return yield* wait(store.changeDefinition(name, change));
  const renamed = new Map(change.rename);
  const nameOf = (column: string) => renamed.get(column) ?? column;
  const children = yield* referencesTo(store, table);
  const own = alteredRules(store, table, change, options);
  const rules = withRenamedColumns(withParentRenamed(own, name, nameOf), nameOf);
  const { dropRules = [] } = options;
  const ownIndexes = table.rules.references
    .map((reference) => reference.name)
    .filter(
      (each) =>
        dropRules.includes(each) &&
        table.definition.indexes.some((index) => index.name === each && !index.unique),
    );
  yield* wait(store.requireRules(name));
  yield* wait(store.guardRange(name, undefined));
  const dropIndexes = [...new Set([...change.dropIndexes, ...ownIndexes])];
  yield* wait(store.changeDefinition(name, { ...change, dropIndexes, rules, retiredRules: dropRules }));
  yield* setRules(store, name, rules);
  for (const child of new Set(children.map((each) => each.child)))
    if (child.name !== name) yield* setRules(store, child.name, withParentRenamed(child.rules, name, nameOf));
  yield* linkParents(store, name, table.rules, rules);
  yield* checkFit(store, name);
  yield* alterPartitioning(store, name, options);
}

function alteredRules(
  store: RuleStore,
  { name: table, rules }: RuledTable,
  { drop }: Alter,
  { dropRules = [], dropDefaults = [], restartSequences = {} }: AlterOptions,
): TableRules {
  const refuse = (what: string, name: string) =>
    definitionRefusal(table, `it has no ${what} ${JSON.stringify(name)}`);
  for (const rule of dropRules)
    if (![...rules.references, ...rules.checks].some(({ name }) => name === rule)) throw refuse("rule", rule);
  const defaultOf = (column: string) => rules.defaults.find((each) => each.column === column);
  for (const column of dropDefaults) if (defaultOf(column) === undefined) throw refuse("default for", column);
  const starts = new Map(Object.entries(restartSequences));
  for (const column of starts.keys())
    if (defaultOf(column)?.kind !== "sequence") throw refuse("sequence for", column);
  const isKept = ({ name }: Reference | Check) => !dropRules.includes(name);
  const defaults = rules.defaults
    .filter(({ column }) => !drop.includes(column) && !dropDefaults.includes(column))
    // A new id leaves the blocks behind that others have reserved.
    .map((each) =>
      starts.has(each.column)
        ? { ...each, start: starts.get(each.column)!, id: newSequenceId(store.guards.uniqueName(), true) }
        : each,
    );
  const [references, checks] = [rules.references.filter(isKept), rules.checks.filter(isKept)];
  for (const { name, on } of [
    ...references,
    ...checks.map((each) => ({ ...each, on: columnsOfCondition(each.condition) })),
  ]) {
    const column = on.find((each) => drop.includes(each));
    if (column !== undefined)
      throw definitionRefusal(
        table,
        `the rule ${JSON.stringify(name)} uses the column ${JSON.stringify(column)}`,
      );
  }
  return { ...rules, defaults, references, checks };
}

function withRenamedColumns(rules: TableRules, nameOf: (column: string) => string): TableRules {
  return {
    ...rules,
    defaults: rules.defaults.map((each) => ({ ...each, column: nameOf(each.column) })),
    references: rules.references.map((each) => withReferringColumns(each, nameOf)),
    checks: rules.checks.map(({ name, condition }) => ({ name, condition: withColumns(condition, nameOf) })),
  };
}

function withParentRenamed(
  rules: TableRules,
  parent: string,
  nameOf: (column: string) => string,
): TableRules {
  const references = rules.references.map((each) =>
    each.table === parent ? { ...each, to: each.to.map(nameOf) } : each,
  );
  return { ...rules, references };
}
