/** The definition of a declared table. Its columns are those of the table's schema. */

import { memoize } from "../arrow/memoize.ts";
import { KhonsuError } from "../errors.ts";
import { tableOfKey } from "../partition-key.ts";
import { columnsOfKey, isSameKeyName } from "../row-codec/composite-key.ts";
import { isPartitionCount, type Partitioning } from "../schema/partitioning.ts";
import { normalRules } from "../schema/rule-options.ts";
import { hasSetNull, type TableRules } from "../schema/rules.ts";

export interface IndexDefinition {
  readonly name: string;
  readonly on: readonly string[];
  readonly unique: boolean;
}

/** Immutable plain data. It is versioned with the rows (TB-1). */
export interface TableDefinition {
  /** The columns of the primary key. */
  readonly key: readonly string[];
  readonly indexes: readonly IndexDefinition[];
  /** Names that were dropped or renamed, which `defineTable` does not add again (TB-12). */
  readonly retiredColumns: readonly string[];
  /** Also the names of dropped references and checks. */
  readonly retiredIndexes: readonly string[];
  /** Undefined if the table has no rule, and no other table refers to it. */
  readonly rules?: TableRules | undefined;
  /** The marker and all partitions of a table have the same definition (PT-2). */
  readonly partitioning?: Partitioning | undefined;
}

/** The definition of a table that has only a primary key. @internal */
export function definitionOfKey(keyColumn: string): TableDefinition {
  return { key: columnsOfKey(keyColumn), indexes: [], retiredColumns: [], retiredIndexes: [] };
}

const FORMAT = 1;
/**
 * Only a table with rules or partitions has this format. Replicas and clients compare definitions by their
 * text, so an unchanged definition must keep the text that was stored for it.
 */
const RULES_FORMAT = 2;
/** Only a table with a reference that sets some of its columns to null has this one. */
const SET_NULL_FORMAT = 3;

/** The definition as text, for storages, logs and backups. Equal definitions give equal text. @internal */
export const encodeDefinition: (definition: TableDefinition) => string = memoize((definition) => {
  const { key, retiredColumns, retiredIndexes } = definition;
  const indexes = definition.indexes.map(({ name, on, unique }) => ({ name, on, unique }));
  const rules = definition.rules && normalRules(definition.rules);
  const partitioning = definition.partitioning && {
    by: definition.partitioning.by,
    count: definition.partitioning.count,
  };
  const format = hasSetNull(rules) ? SET_NULL_FORMAT : isGuarded(definition) ? RULES_FORMAT : FORMAT;
  return JSON.stringify({ format, partitioning, key, indexes, retiredColumns, retiredIndexes, rules });
});

/**
 * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`; `KHONSU_STORAGE_FORMAT` for a definition from a newer release
 * @internal
 */
export function decodeDefinition(text: string): TableDefinition {
  const { format, partitioning, key, indexes, retiredColumns, retiredIndexes, rules } = parseObject(text);
  const isKnown = format === FORMAT || format === RULES_FORMAT || format === SET_NULL_FORMAT;
  if (typeof format === "number" && !isKnown) {
    throw new KhonsuError("KHONSU_STORAGE_FORMAT", `Cannot read a table definition of format ${format}`);
  }
  const areValid = isNames(key) && key.length > 0 && isNames(retiredColumns) && isNames(retiredIndexes);
  if (!isKnown || !areValid || !Array.isArray(indexes) || !indexes.every(isIndex)) throw malformed();
  const definition = { key, indexes, retiredColumns, retiredIndexes };
  if (format === FORMAT) return definition;
  return {
    ...definition,
    ...(rules === undefined ? {} : { rules: decodeRules(rules) }),
    ...(partitioning === undefined ? {} : { partitioning: decodePartitioning(partitioning, key) }),
  };
}

function decodePartitioning(parsed: unknown, key: readonly string[]): Partitioning {
  const { by, count } = (parsed ?? {}) as Partial<Partitioning>;
  if (!isNames(by) || !by.every((name) => key.includes(name)) || !isPartitionCount(count)) throw malformed();
  return { by, count };
}

/** Whether writers have to name the definition under which they wrote (TB-19). @internal */
export function isGuarded(definition: TableDefinition | undefined): boolean {
  return definition !== undefined && (definition.rules ?? definition.partitioning) !== undefined;
}

/** Whether an encoded definition is that of a marker or a partition. Never throws. @internal */
export function isTextWithPartitioning(text: string | undefined): text is string {
  return text !== undefined && isGuardedText(text) && text.startsWith('"partitioning":', RULES_PREFIX.length);
}

/** Like `isGuarded`, for an encoded definition. Never throws. @internal */
export function isGuardedText(text: string): boolean {
  return text.startsWith(RULES_PREFIX) || isTextWithSetNull(text);
}

/** Like `hasSetNull`, for an encoded definition. Never throws. @internal */
export function isTextWithSetNull(text: string | undefined): boolean {
  return text?.startsWith(SET_NULL_PREFIX) === true;
}

const RULES_PREFIX = `{"format":${RULES_FORMAT},`;
const SET_NULL_PREFIX = `{"format":${SET_NULL_FORMAT},`;

/** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` unless the parsed JSON has the form of `TableRules` */
export function decodeRules(parsed: unknown): TableRules {
  try {
    return normalRules(parsed as TableRules);
  } catch {
    throw malformed();
  }
}

/** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` unless the text is a JSON object */
export function parseObject(text: string): Record<string, unknown> {
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed === "object" && parsed !== null) return parsed as Record<string, unknown>;
  } catch {
    // Reported below.
  }
  throw malformed();
}

export function isNames(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((name) => typeof name === "string");
}

export function isIndex(value: unknown): value is IndexDefinition {
  const { name, on, unique } = (value ?? {}) as Partial<IndexDefinition>;
  return typeof name === "string" && isNames(on) && typeof unique === "boolean";
}

export function malformed(): KhonsuError {
  return new KhonsuError("KHONSU_STORAGE_CORRUPT", "Cannot read a table definition: it is malformed");
}

/** The name of the primary key in errors. */
export const PRIMARY_KEY = "primary key";

/**
 * @param index `PRIMARY_KEY` or the name of an index
 * @param value the duplicate as text; undefined for a null in the key
 * @internal
 */
export function constraintViolated(table: string, index: string, value: string | undefined): KhonsuError {
  const what = index === PRIMARY_KEY ? `the ${index}` : `the unique index ${JSON.stringify(index)}`;
  const why = value === undefined ? `${what} would hold null` : `two rows would have ${value} in ${what}`;
  const error = new KhonsuError(
    "KHONSU_CONSTRAINT_VIOLATED",
    `Cannot change ${JSON.stringify(table)}: ${why}`,
  );
  return Object.assign(error, { table: tableOfKey(table), index, value: value ?? "null" });
}

/** The indexed columns, and then the other columns of the key, which break ties (TB-9). */
export function entryColumns(key: readonly string[], on: readonly string[]): string[] {
  return [...on, ...key.filter((name) => !on.includes(name))];
}

export function keyMismatch(table: string, key: readonly string[], used: readonly string[]): KhonsuError {
  const why = `its primary key is (${key.join(", ")}), not (${used.join(", ")})`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", `Cannot change ${JSON.stringify(table)}: ${why}`);
}

/**
 * @param own the name of the table's key
 * @param used the name of the key by which rows are written
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the table is declared, and the keys differ
 */
export function assertKeyedBy(
  definition: TableDefinition | undefined,
  own: string,
  used: string,
  table: string,
): void {
  if (definition !== undefined && !isSameKeyName(own, used))
    throw keyMismatch(table, definition.key, columnsOfKey(used));
}
