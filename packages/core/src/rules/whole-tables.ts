/** Drops, empties, replaces, restores and renames tables that have rules or get them (TB-26, TB-27). */
import type { RecordBatch } from "apache-arrow";
import { type Flow, wait } from "../access/flow.ts";
import { ALL_ROWS } from "../access/table-guards.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { concatWidening } from "../arrow/concat.ts";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { KhonsuError } from "../errors.ts";
import { isPartitionKey, tableOfKey } from "../partition-key.ts";
import { NO_RULES, rulesIfAny, type TableRules } from "../schema/rules.ts";
import type { TableDefinition } from "../table/definition.ts";
import { layoutOf } from "../table/partition-layout.ts";
import type { WriteOptions } from "../transaction/transaction-context.ts";
import { optionsFor } from "./batch-writes.ts";
import { CheckedBatches, referencesTo, verify, verifyRows } from "./references.ts";
import { checkFit, indexesFor, linkParents, setRules } from "./rule-changes.ts";
import { guardedRows, type RuleStore, tableIn } from "./rule-store.ts";
import type { RuledTable } from "./ruled-table.ts";
import { largestIn, largestOf, largestStored } from "./sequences/largest-values.ts";

export function* dropTable(store: RuleStore, name: string, options: WriteOptions | undefined): Flow<void> {
  const table = yield* tableIn(store, name);
  yield* refuseReferred(store, table);
  yield* wait(store.put(name, undefined, optionsFor(table, options)));
  yield* linkParents(store, name, table?.rules ?? NO_RULES, NO_RULES);
}

/** Removes all rows of some tables, to which no other table may refer. Nothing cascades. */
export function* truncateTables(store: RuleStore, names: readonly string[]): Flow<void> {
  for (const name of names) {
    const table = yield* tableIn(store, name);
    yield* refuseReferred(store, table, "truncate", names);
    if (table !== undefined) store.sequences.noteRemoval(table);
    if (table?.isStrict) yield* wait(store.guardRange(name, ALL_ROWS));
    const schema = (yield* wait(store.metadata(name)))?.schema;
    const none = schema && emptyBatchOf(declaredSchema(schema));
    if (none !== undefined) yield* wait(store.put(name, none, optionsFor(table, undefined)));
  }
}

const REMEDIES = {
  drop: "Drop that rule or its table first",
  truncate: "Name that table too, or add CASCADE",
};

/** @param others the tables that lose their rows together with this one */
function* refuseReferred(
  store: RuleStore,
  table: RuledTable | undefined,
  verb: keyof typeof REMEDIES = "drop",
  others: readonly string[] = [],
): Flow<void> {
  for (const { child, bound } of table === undefined ? [] : yield* referencesTo(store, table)) {
    if (child.name === table!.name || others.includes(child.name)) continue;
    const rule = bound.reference.name;
    const why = `the reference ${JSON.stringify(rule)} of ${JSON.stringify(child.name)} needs it`;
    const error = new KhonsuError(
      "KHONSU_CONSTRAINT_VIOLATED",
      `Cannot ${verb} the table ${JSON.stringify(table!.name)}: ${why}. ${REMEDIES[verb]}`,
    );
    throw Object.assign(error, { table: child.name, rule });
  }
}

/**
 * Replaces the rows and the definition. That drops a parent, unless the definition keeps its referrers.
 * Nothing cascades, and all rules on both sides are verified.
 *
 * @param former the stored rows, if the new ones are made of them. Their values are no explicit ones.
 */
export function* replaceTable(
  store: RuleStore,
  name: string,
  rows: RecordBatch,
  definition: TableDefinition | undefined,
  options: WriteOptions | undefined,
  former: readonly RecordBatch[] = [],
): Flow<void> {
  const old = yield* tableIn(store, name);
  if (old !== undefined) store.sequences.noteRemoval(old);
  const before = old?.rules ?? NO_RULES;
  const after = definition?.rules ?? NO_RULES;
  if (before.referrers.some((each) => !after.referrers.includes(each))) yield* refuseReferred(store, old);
  if (after !== NO_RULES) yield* wait(store.requireRules(name));
  // Another key may no longer serve a reference as its index.
  const indexed = definition && {
    ...definition,
    indexes: [...definition.indexes, ...indexesFor(after, definition.key, definition.indexes)],
  };
  yield* wait(
    store.replaceTable(
      name,
      rows,
      indexed,
      after === NO_RULES ? optionsFor(old, options) : { ...options, onConflict: "fail" },
    ),
  );
  yield* linkParents(store, name, before, after);
  if (after === NO_RULES) return;
  const table = yield* checkFit(store, name);
  for (const filler of table.sequences)
    if (largestIn(rows, filler) !== largestOf(former, filler)) store.sequences.noteColumn(filler, rows);
  for (const obligation of new CheckedBatches(table).add(rows).obligations(true))
    yield* verify(store, obligation);
  for (const { child, bound } of yield* referencesTo(store, table))
    if (child.name !== name) yield* verifyRows(store, child, [bound]);
}

/** Like `replaceTable`, with the definition that the table has. A column that is gone loses its default. */
export function* rewriteTable(
  store: RuleStore,
  name: string,
  rows: RecordBatch,
  key: readonly string[],
): Flow<void> {
  const old = (yield* wait(store.metadata(name)))?.definition;
  const {
    indexes = [],
    retiredColumns = [],
    retiredIndexes = [],
    rules = NO_RULES,
    partitioning,
  } = old ?? {};
  const has = (column: string) => rows.schema.names.includes(column);
  const kept = rulesIfAny({ ...rules, defaults: rules.defaults.filter(({ column }) => has(column)) });
  const definition = {
    key,
    indexes,
    retiredColumns: retiredColumns.filter((each) => !has(each)),
    retiredIndexes,
    ...(partitioning && { partitioning }),
  };
  yield* wait(store.guardRange(name, ALL_ROWS));
  const hasSequences = kept?.defaults.some(({ kind }) => kind === "sequence") === true;
  yield* replaceTable(
    store,
    name,
    rows,
    kept === undefined ? definition : { ...definition, rules: kept },
    undefined,
    hasSequences ? yield* wait(store.readAll(name)) : [],
  );
}

/**
 * Like `replaceTable`, but it verifies nothing, changes no other table, and keeps the referrers of the
 * target. A marker is restored first, and then each of its partitions, which get its definition (PT-2).
 */
export function* restoreTable(
  store: RuleStore,
  name: string,
  rows: RecordBatch,
  definition: TableDefinition | undefined,
  options: WriteOptions | undefined,
): Flow<void> {
  if (isPartitionKey(name) && definition?.partitioning !== undefined)
    return yield* store.restoreKey(name, rows, yield* definitionOfMarker(store, name), options);
  const old = yield* tableIn(store, name);
  if (definition === undefined) yield* refuseReferred(store, old);
  const own = definition?.rules ?? NO_RULES;
  const referrers = [...new Set([...own.referrers, ...(old?.rules.referrers ?? [])])];
  const rules = definition && rulesIfAny({ ...own, referrers });
  yield* store.restoreKey(name, rows, definition && { ...definition, rules }, options);
}

/** Nothing could read or drop a partition without its marker. */
function* definitionOfMarker(store: RuleStore, partition: string): Flow<TableDefinition> {
  const name = tableOfKey(partition);
  const definition = (yield* wait(store.metadataOfKey(name)))?.definition;
  if (layoutOf(name, definition)?.keys.includes(partition) === true) return definition!;
  const why = "it was dropped or changed during the restore. Restore it again from the beginning";
  throw new KhonsuError("KHONSU_INVALID_OPTION", `Cannot restore ${JSON.stringify(name)}: ${why}`);
}

/**
 * Verifies a table after a restore, and lists it among the referrers of its parents.
 *
 * @param key of the table, or of the one partition whose rows are verified
 */
export function* verifyRestored(store: RuleStore, key: string): Flow<void> {
  const name = tableOfKey(key);
  if ((yield* tableIn(store, name)) === undefined) return;
  const table = yield* checkFit(store, name);
  if (table.references.length > 0) yield* verifyRows(store, table, table.references, key);
  yield* linkParents(store, name, NO_RULES, table.rules);
}

/** TB-27: the marks of a backup may be lost or older than its rows. */
export function* raiseRestored(store: RuleStore, name: string): Flow<void> {
  const table = yield* tableIn(store, name);
  if (table !== undefined) yield* wait(store.sequences.retireRanges(table));
  for (const filler of table?.sequences ?? [])
    store.sequences.note(filler, yield* largestStored(store, table!, filler));
  yield* wait(store.sequences.raiseMarks(store));
}

/** @param to an absent key */
export function* renameTable(store: RuleStore, from: string, to: string): Flow<void> {
  const { definition } = (yield* wait(store.metadata(from)))!;
  const rows = concatWidening([...(yield* guardedRows(store, from))]);
  const nameOf = (table: string) => (table === from ? to : table);
  const renamed = (rules: TableRules): TableRules => ({
    ...rules,
    references: rules.references.map((each) => ({ ...each, table: nameOf(each.table) })),
    referrers: [...new Set(rules.referrers.map(nameOf))],
  });
  const rules = definition?.rules;
  if (rules !== undefined) {
    store.sequences.noteRemoval((yield* tableIn(store, from))!);
    yield* wait(store.metadata(to));
    yield* wait(store.requireRules(to));
  }
  yield* wait(store.put(from, undefined, { onConflict: "fail" }));
  yield* wait(
    store.replaceTable(to, rows, rules ? { ...definition!, rules: renamed(rules) } : definition, {
      onConflict: "fail",
    }),
  );
  for (const other of new Set([
    ...(rules?.references.map(({ table }) => table) ?? []),
    ...(rules?.referrers ?? []),
  ])) {
    const ofOther = (yield* wait(store.metadata(other)))?.definition?.rules;
    if (ofOther !== undefined) yield* setRules(store, other, renamed(ofOther));
  }
}
