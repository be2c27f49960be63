/** Changes of a table's definition, as data that a transaction records and every kind of store applies. */

import { DataType, Dictionary, Field, type RecordBatch, Schema } from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { checkSchema } from "../arrow/checks/check-batch.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { withChildFields } from "../arrow/dictionaries/index-types.ts";
import { positionsByName, storedName } from "../arrow/schema.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import { keyNameOf } from "../row-codec/composite-key.ts";
import { haveSameValues } from "../row-codec/recode.ts";
import {
  checkPartitionColumns,
  checkPartitionOptions,
  type PartitionOptions,
  partitioningOfOptions,
  type WantedPartitioning,
} from "../schema/partitioning.ts";
import { checkedIndex, type IndexOptions, type SomeRowType } from "../schema/row-type.ts";
import { normalRules, rulesOfOptions } from "../schema/rule-options.ts";
import { type DefaultOptions, type RuleOptions, rulesIfAny, type TableRules } from "../schema/rules.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import { type IndexDefinition, isNames, keyMismatch, type TableDefinition } from "./definition.ts";
import { keyColumnIndex } from "./key-column.ts";
import { columnWithNull, withNullability } from "./nullability.ts";

/** The options of `alterTable`. Indexes are dropped first, then columns are dropped, and then renamed. */
export interface AlterOptions {
  /** New column names, keyed by the old names. */
  readonly rename?: Readonly<Record<string, string>> | undefined;
  /** Columns to remove. They must not be part of the key or of a remaining index. */
  readonly drop?: readonly string[] | undefined;
  readonly dropIndexes?: readonly string[] | undefined;
  /** New index names, keyed by the old names. */
  readonly renameIndexes?: Readonly<Record<string, string>> | undefined;
  /** References and checks to remove. */
  readonly dropRules?: readonly string[] | undefined;
  /** Columns whose defaults are removed. */
  readonly dropDefaults?: readonly string[] | undefined;
  /** The next values of sequences, keyed by their columns. */
  readonly restartSequences?: Readonly<Record<string, number>> | undefined;
  /**
   * Rewrites the table with these partition columns, after the other changes. An empty array copies it to
   * every partition, and null makes it an ordinary table.
   */
  readonly partitionBy?: readonly string[] | null | undefined;
  /** Rewrites the table with this many partitions: a power of two up to 256. */
  readonly partitions?: number | undefined;
  /** The constant SQL defaults in the metadata of columns, as text; null removes one. @internal */
  readonly sqlDefaults?: Readonly<Record<string, string | null>> | undefined;
}

/** Creates the table, or adds the columns and indexes that it lacks. @internal */
export interface Define {
  readonly kind: "define";
  readonly schema: Schema;
  readonly key: readonly string[];
  readonly indexes: readonly IndexDefinition[];
  /** Whether names that were dropped or renamed are added again, as an explicit SQL statement does. */
  readonly reusesNames?: boolean | undefined;
  /** Whether a write through a row type has made it. Only the writing transaction knows that (RW-23). */
  readonly isImplicit?: boolean | undefined;
  /**
   * Whether existing columns take the declared nullability, and a unique index is refused instead of skipped
   * (TB-14). Log entries of earlier releases lack it, and so keep their outcomes.
   */
  readonly isStrict?: boolean | undefined;
  /** Replaces all rules of the table. The writer has checked them (TB-26). Default: they stay. */
  readonly rules?: TableRules | undefined;
}

/** @internal */
export interface Alter {
  readonly kind: "alter";
  readonly rename: readonly (readonly [string, string])[];
  readonly drop: readonly string[];
  readonly dropIndexes: readonly string[];
  /** The further properties need feature version 8. */
  readonly renameIndexes?: readonly (readonly [string, string])[] | undefined;
  readonly sqlDefaults?: readonly (readonly [string, string | null])[] | undefined;
  /** As in `Define`. */
  readonly rules?: TableRules | undefined;
  /** The names of the references and checks that `rules` lacks. */
  readonly retiredRules?: readonly string[] | undefined;
}

/** @internal */
export type TableChange = Define | Alter;

/** The options of `defineTable`. */
export interface DefineOptions {
  /** Adds a column or index even if `alterTable` dropped or renamed that name. Default: false. */
  readonly reuseNames?: boolean | undefined;
}

/** An alternative to a row type for `defineTable`, for programs that learn the columns at run time. */
export interface TableOptions extends DefineOptions, RuleOptions, PartitionOptions {
  /** Default: the columns that the table has. */
  readonly schema?: Schema | undefined;
  readonly key: string | readonly string[];
  readonly indexes?: Readonly<Record<string, IndexOptions>> | undefined;
  /** Keyed by their columns. */
  readonly defaults?: Readonly<Record<string, DefaultOptions>> | undefined;
}

/** The parts of a row type that define a table. @internal */
export type DefiningType = Pick<SomeRowType, "schema" | "indexes"> & {
  readonly keyColumns: readonly string[];
};

/** The change that a call of `defineTable` makes. @internal */
export function strictDefineOf(type: DefiningType | TableOptions, options?: DefineOptions): Define {
  refuseUnknownOptions("defineTable", options ?? {}, ["reuseNames"]);
  const change = defineOf(type);
  return {
    ...change,
    reusesNames: change.reusesNames === true || options?.reuseNames === true,
    isStrict: true,
  };
}

/** The change that declares a table with its first write. Existing columns stay as they are. @internal */
export function defineOf(type: DefiningType | TableOptions): Define {
  const indexes = Object.entries(type.indexes ?? {}).map(([name, index]) => {
    refuseUnknownOptions(`the index ${JSON.stringify(name)}`, index, ["on", "unique"]);
    if (!isNames(index.on)) throw invalid(`the index ${JSON.stringify(name)} needs { on: [columns] }`);
    return { name, on: storable(index.on), unique: index.unique === true };
  });
  if ("keyColumns" in type)
    return { kind: "define", schema: ownSchema(type.schema), key: type.keyColumns, indexes };
  refuseUnknownOptions("defineTable", type, [
    "schema",
    "key",
    "indexes",
    "reuseNames",
    "defaults",
    "references",
    "checks",
    "partitionBy",
    "partitions",
  ]);
  const key = typeof type.key === "string" ? [type.key] : type.key;
  if (!isNames(key) || key.length === 0) throw invalid("key must be a column, or an array of columns");
  const schema = type.schema === undefined ? new Schema([]) : ownSchema(type.schema);
  if (schema.fields.length > 0) checkSchema(schema);
  return { kind: "define", schema, key: storable(key), indexes, reusesNames: type.reuseNames === true };
}

/** The parts of a definition that the rules of the writer apply, and no `Define`. @internal */
export interface Wanted {
  readonly rules: TableRules | undefined;
  readonly partitioning: WantedPartitioning | undefined;
}

/** What a call of `defineTable` asks for. Undefined if its `Define` has everything. @internal */
export function wantedOf(type: (DefiningType & Wanted) | TableOptions): Wanted | undefined {
  const { rules, partitioning } =
    "keyColumns" in type
      ? type
      : { rules: rulesOfOptions(type, type.defaults), partitioning: partitioningOfOptions(type) };
  return (rules ?? partitioning) === undefined ? undefined : { rules, partitioning };
}

const RULE_OPTIONS = [
  "renameIndexes",
  "dropRules",
  "dropDefaults",
  "restartSequences",
  "sqlDefaults",
] as const;

/**
 * Whether the options need what only the rules do, and what only replicas that know rules can apply.
 * @internal
 */
export function altersRules(options: AlterOptions): boolean {
  if (options.partitionBy !== undefined || options.partitions !== undefined) return true;
  return RULE_OPTIONS.some((name) => Object.keys(options[name] ?? {}).length > 0);
}

/** The change of the columns and indexes. `alterRules` completes it for a table with rules. @internal */
export function alterOf(options: AlterOptions): Alter {
  refuseUnknownOptions("alterTable", options, [
    "rename",
    "drop",
    "dropIndexes",
    "partitionBy",
    "partitions",
    ...RULE_OPTIONS,
  ]);
  checkPartitionOptions(options.partitionBy ?? undefined, options.partitions);
  const { dropRules = [], dropDefaults = [] } = options;
  if (!isNames(dropRules) || !isNames(dropDefaults))
    throw invalid("dropRules and dropDefaults must be arrays of names");
  const isText = (value: unknown) => typeof value === "string";
  const renameIndexes = pairsOf("renameIndexes", options.renameIndexes, "names", isText);
  const sqlDefaults = pairsOf(
    "sqlDefaults",
    options.sqlDefaults,
    "text",
    (value) => value === null || isText(value),
  );
  pairsOf("restartSequences", options.restartSequences, "safe integers", Number.isSafeInteger);
  const { rename = {}, drop = [], dropIndexes = [] } = options;
  const isRenaming =
    typeof rename === "object" && rename !== null && !Array.isArray(rename) && isNames(Object.values(rename));
  if (!isRenaming || !isNames(drop) || !isNames(dropIndexes)) {
    throw invalid("rename must be an object of names, and drop and dropIndexes must be arrays of names");
  }
  storable(Object.values(rename));
  const change = { rename: Object.entries(rename), drop: [...drop], dropIndexes: [...dropIndexes] };
  return { kind: "alter", ...change, renameIndexes, sqlDefaults };
}

/** Undefined if there are none, so that the encoded change stays one of earlier releases. */
function pairsOf<T>(
  option: string,
  given: Readonly<Record<string, T>> = {},
  what: string,
  isValid: (value: unknown) => boolean,
): [string, T][] | undefined {
  if (
    typeof given !== "object" ||
    given === null ||
    Array.isArray(given) ||
    !Object.values(given).every(isValid)
  )
    throw invalid(`${option} must be an object of ${what}`);
  return Object.keys(given).length === 0 ? undefined : Object.entries(given);
}

/** Field metadata with a constant default of SQL, as text. @internal */
export const SQL_DEFAULT = "khonsu:default";
/** Field metadata of the key that SQL adds to a table without one, and does not show. @internal */
export const SQL_HIDDEN = "khonsu:hidden";

function withSqlDefault(field: Field, text: string | null | undefined): Field {
  if (text === undefined) return field;
  const metadata = new Map(field.metadata);
  if (text === null) metadata.delete(SQL_DEFAULT);
  else metadata.set(SQL_DEFAULT, text.toWellFormed());
  return new Field(field.name, field.type, field.nullable, metadata);
}

/** The part of a definition with the rules after a change. It is empty without rules. */
function rulesAfter(old: TableDefinition | undefined, change: TableChange): Pick<TableDefinition, "rules"> {
  const rules = change.rules === undefined ? old?.rules : rulesIfAny(normalRules(change.rules));
  return rules === undefined ? {} : { rules };
}

function keepsRules(old: TableDefinition, change: TableChange): boolean {
  return (
    change.rules === undefined || JSON.stringify(old.rules) === JSON.stringify(rulesAfter(old, change).rules)
  );
}

/** Copies the column names of a definition. A stored schema would lose a lone surrogate in them (AV-25). */
function storable(columns: readonly string[]): string[] {
  const wrong = columns.find((name) => !name.isWellFormed());
  if (wrong === undefined) return [...columns];
  throw invalid(`the column name ${JSON.stringify(wrong)} is not well-formed UTF-16`);
}

/** What a change of the definition depends on. */
export interface TableFacts {
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
  hasRows(): boolean;
  batches(): readonly RecordBatch[];
}

/** The table after a change of its definition. */
export interface TablePlan {
  readonly schema: Schema;
  /** For each column, its former position, or -1 if it is new. Undefined if the columns stay as they are. */
  readonly sources: readonly number[] | undefined;
  readonly definition: TableDefinition;
}

/**
 * @param base undefined if there is no such table
 * @returns undefined if the table is already as the change asks
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_UNSUPPORTED_TYPE`,
 *   `KHONSU_INVALID_OPTION`
 * @internal
 */
export function planTableChange(
  base: TableFacts | undefined,
  change: TableChange,
  key: string,
): TablePlan | undefined {
  return change.kind === "define" ? define(base, change, key) : alter(base, change, key);
}

function define(base: TableFacts | undefined, change: Define, name: string): TablePlan | undefined {
  const old = base?.definition;
  const { retiredColumns = [], retiredIndexes = [] } = old ?? {};
  const isRetired = (names: readonly string[], each: string) =>
    change.reusesNames !== true && names.includes(each);
  if (new Set(change.key).size < change.key.length) throw invalid("the key lists a column twice");
  if (old !== undefined && keyNameOf(old.key) !== keyNameOf(change.key))
    throw keyMismatch(name, old.key, change.key);
  const table = base ?? emptyTable(change.schema, name);
  keyColumnIndex(table.schema, keyNameOf(change.key), name);
  const added = addedFields(table, change.schema, name).filter(
    (field) => !isRetired(retiredColumns, field.name),
  );
  for (const field of added) {
    if (field.nullable || !table.hasRows()) continue;
    throw definitionRefusal(
      name,
      `the new column ${JSON.stringify(field.name)} must be optional, since the table has rows`,
    );
  }
  // A table with a column of a malformed type would accept no more rows.
  if (added.length > 0) checkRows(emptyBatchOf(new Schema(added)));
  const existing = existingColumns(table.schema, change);
  const fields = [...existing.fields, ...withOwnDictionaryIds(added, table.schema)];
  const schema = added.length === 0 ? existing : new Schema(fields, table.schema.metadata);
  const isGone = (column: string) =>
    !fields.some((field) => field.name === column) && isRetired(retiredColumns, column);
  if (new Set(change.indexes.map((index) => index.name)).size < change.indexes.length)
    throw invalid("two indexes have the same name");
  const indexes = change.indexes.filter((index) => {
    const gone = index.on.find(isGone);
    if (gone === undefined && !isRetired(retiredIndexes, index.name)) return isNewIndex(old, index, name);
    if (change.isStrict === true) refuseSkippedUnique(old!, index, gone, name);
    return false;
  });
  for (const index of indexes) checkedIndex(schema, index.name, { on: index.on, unique: index.unique });
  checkPartitionColumns(schema, change.key, indexes, old?.partitioning?.by ?? []);
  if (old !== undefined && schema === table.schema && indexes.length === 0 && keepsRules(old, change))
    return undefined;
  const withNull = columnWithNull(table.schema, existing, () => table.batches());
  if (withNull !== undefined) {
    const advice = "Replace its nulls first, or keep it optional";
    throw definitionRefusal(
      name,
      `the column ${JSON.stringify(withNull)} holds null, so it cannot be required. ${advice}`,
    );
  }
  const named = [...indexes, ...(change.rules?.references ?? []), ...(change.rules?.checks ?? [])];
  const definition: TableDefinition = {
    key: change.key,
    indexes: [...(old?.indexes ?? []), ...indexes],
    retiredColumns: retiredColumns.filter((each) => !added.some((field) => field.name === each)),
    retiredIndexes: retiredIndexes.filter((each) => !named.some((other) => other.name === each)),
    ...rulesAfter(old, change),
    ...(old?.partitioning && { partitioning: old.partitioning }),
  };
  if (schema === table.schema) return { schema, sources: undefined, definition };
  const sources = fields.map((_, i) => (i < table.schema.fields.length ? i : -1));
  return { schema, sources, definition };
}

/** Whether the change alters the nullability of a column of a table with this schema. @internal */
export function changesNullability(schema: Schema | undefined, change: TableChange): boolean {
  return schema !== undefined && change.kind === "define" && existingColumns(schema, change) !== schema;
}

function existingColumns(schema: Schema, change: Define): Schema {
  return change.isStrict === true ? withNullability(schema, change.schema, change.key) : schema;
}

/**
 * A read through any other skipped index fails, but without a unique index duplicates would go unnoticed.
 *
 * @param gone an indexed column that was dropped or renamed
 */
function refuseSkippedUnique(
  old: TableDefinition,
  index: IndexDefinition,
  gone: string | undefined,
  table: string,
): void {
  // An index follows its renamed column.
  if (!index.unique || old.indexes.some(({ name, unique }) => name === index.name && unique)) return;
  const cause = gone === undefined ? "was dropped" : `uses the former column ${JSON.stringify(gone)}`;
  const advice = "Pass { reuseNames: true } to create it, or remove it from the definition";
  throw definitionRefusal(table, `the unique index ${JSON.stringify(index.name)} ${cause}. ${advice}`);
}

function emptyTable(schema: Schema, name: string): TableFacts {
  if (schema.fields.length === 0)
    throw definitionRefusal(name, "there is no such table, and no columns were given");
  return { schema, definition: undefined, hasRows: () => false, batches: () => [] };
}

function addedFields(table: TableFacts, schema: Schema, name: string): Field[] {
  const positions = positionsByName(table.schema.fields, storedName);
  return schema.fields.filter((field) => {
    const present = table.schema.fields[positions.get(storedName(field)) ?? -1];
    if (present !== undefined && !haveSameValues(present.type, field.type))
      throw definitionRefusal(
        name,
        `the type of ${JSON.stringify(field.name)} is ${typeText(present.type, true)}, and cannot become ${typeText(field.type, true)}`,
      );
    return present === undefined;
  });
}

function isNewIndex(old: TableDefinition | undefined, index: IndexDefinition, table: string): boolean {
  const present = old?.indexes.find(({ name }) => name === index.name);
  if (present === undefined) return true;
  if (present.unique === index.unique && keyNameOf(present.on) === keyNameOf(index.on)) return false;
  throw definitionRefusal(
    table,
    `its index ${JSON.stringify(index.name)} is defined differently. Use a new name, or drop it with ` +
      "alterTable and then pass { reuseNames: true }",
  );
}

function alter(base: TableFacts | undefined, change: Alter, name: string): TablePlan | undefined {
  const { rename, drop, dropIndexes, renameIndexes = [], retiredRules = [] } = change;
  const sqlDefaults = new Map(change.sqlDefaults);
  const old = base?.definition;
  if (old === undefined) {
    throw definitionRefusal(
      name,
      base === undefined ? "there is no such table" : "it is not declared. Call defineTable first",
    );
  }
  const { schema } = base!;
  const { fields } = schema;
  const indexNames = new Map(renameIndexes);
  for (const index of [...dropIndexes, ...indexNames.keys()]) {
    if (!old.indexes.some((each) => each.name === index))
      throw definitionRefusal(name, `it has no index ${JSON.stringify(index)}`);
  }
  const indexes = old.indexes
    .filter((index) => !dropIndexes.includes(index.name))
    .map((index) => ({ ...index, name: indexNames.get(index.name) ?? index.name }));
  for (const to of indexNames.values()) {
    if (to === "" || indexes.filter((index) => index.name === to).length > 1)
      throw definitionRefusal(name, `an index cannot get the name ${JSON.stringify(to)}`);
  }
  const renamed = new Map(rename);
  for (const column of [...drop, ...renamed.keys(), ...sqlDefaults.keys()]) {
    const isThere =
      fields.some((field) => field.name === column) && !(drop.includes(column) && renamed.has(column));
    if (!isThere) throw definitionRefusal(name, `it has no column ${JSON.stringify(column)}`);
  }
  for (const column of drop) {
    const user = old.key.includes(column) ? "the key" : indexes.find(({ on }) => on.includes(column))?.name;
    if (user !== undefined)
      throw definitionRefusal(name, `${user} uses the column ${JSON.stringify(column)}`);
  }
  const nameOf = (column: string) => renamed.get(column) ?? column;
  const sources = fields.flatMap((field, i) => (drop.includes(field.name) ? [] : [i]));
  const kept = sources
    .map((i) => withSqlDefault(fields[i]!, sqlDefaults.get(fields[i]!.name)))
    .map((f) => new Field(nameOf(f.name), f.type, f.nullable, f.metadata));
  const names = kept.map((field) => field.name);
  const twice = names.find((each, i) => each === "" || names.indexOf(each) < i);
  if (twice !== undefined)
    throw definitionRefusal(name, `a column cannot get the name ${JSON.stringify(twice)}`);
  const definition: TableDefinition = {
    key: old.key.map(nameOf),
    indexes: indexes.map((index) => ({ ...index, on: index.on.map(nameOf) })),
    retiredColumns: [...new Set([...old.retiredColumns, ...drop, ...renamed.keys()])].filter(
      (each) => !names.includes(each),
    ),
    retiredIndexes: [
      ...new Set([...old.retiredIndexes, ...dropIndexes, ...indexNames.keys(), ...retiredRules]),
    ].filter((each) => !renameIndexes.some(([, to]) => to === each)),
    ...rulesAfter(old, change),
    ...(old.partitioning && { partitioning: { ...old.partitioning, by: old.partitioning.by.map(nameOf) } }),
  };
  if (drop.length + renamed.size + sqlDefaults.size > 0)
    return { schema: new Schema(kept, schema.metadata), sources, definition };
  const isSame = dropIndexes.length + indexNames.size === 0 && keepsRules(old, change);
  return isSame ? undefined : { schema, sources: undefined, definition };
}

export function definitionRefusal(table: string, why: string): KhonsuError {
  return new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot change the definition of ${JSON.stringify(table)}: ${why}`,
  );
}

function invalid(why: string): KhonsuError {
  return new KhonsuError("KHONSU_INVALID_OPTION", `Cannot change the definition of a table: ${why}`);
}

/** Columns with one dictionary id share a dictionary, so an added column needs unused ids. */
function withOwnDictionaryIds(added: readonly Field[], table: Schema): Field[] {
  let next = Math.max(-1, ...table.dictionaries.keys()) + 1;
  const renumbered = (field: Field): Field => {
    const { name, type, nullable, metadata } = field;
    if (!DataType.isDictionary(type)) return withChildFields(field, (type.children ?? []).map(renumbered));
    const values = renumbered(new Field("", type.dictionary)).type;
    return new Field(name, new Dictionary(values, type.indices, next++, type.isOrdered), nullable, metadata);
  };
  return added.map(renumbered);
}
