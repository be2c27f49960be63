/** The list of tables, with their keys and rules. */
import type { TableRules, TransactionContext } from "@khonsu/core";
import { Schema } from "@khonsu/core/apache-arrow";
import {
  type IndexDefinition,
  keyIndexOf,
  NO_RULES,
  offeredInternalsOf,
  ownKeyOf,
  SEQUENCES,
} from "@khonsu/core/tables";
import { ownSchema } from "@khonsu/core/values";
import { hasHiddenKey, visibleIndexes } from "./hidden-key.ts";
import { summariesOf } from "./listing.ts";
import { mapInSlices } from "./many-keys.ts";
import { nameOf } from "./names.ts";
import { keyNameOf } from "./rule-text.ts";

/** Schema metadata of a table that CREATE TABLE made without a key. No key is inferred for it. */
export const NO_KEY = "khonsu:no_key";

export interface ListedTable {
  readonly key: string;
  readonly schema: Schema;
  readonly rows: number;
  /** Those of a declared table, with the key first unless it is hidden. The key has no name. */
  readonly indexes: readonly IndexDefinition[];
  readonly rules: TableRules;
}

/** All tables in the order of their keys, except the one in which the store counts for sequences. */
export async function listTables(tx: TransactionContext): Promise<readonly ListedTable[]> {
  const tables = (await summariesOf(tx)).filter(({ key }) => key !== SEQUENCES);
  return mapInSlices(tables, ({ key, schema, rows, definition }) => ({
    key,
    schema: ownSchema(schema),
    rows,
    indexes: definition
      ? visibleIndexes(schema, [{ name: "", on: definition.key, unique: true }, ...definition.indexes])
      : [],
    rules: definition?.rules ?? NO_RULES,
  }));
}

/** The table's own key, or else the store's key column if the table has it. */
export async function primaryKeyOf(
  tx: TransactionContext,
  { indexes, key, schema }: ListedTable,
): Promise<readonly string[]> {
  if (hasHiddenKey(schema)) return [];
  if (indexes.length > 0) return indexes[0]!.on;
  const table = offeredInternalsOf(tx).batchTable?.(key);
  const keyColumn = ownKeyOf(await table?.metadata());
  if (keyColumn !== undefined) return keyIndexOf(keyColumn).on;
  const inferred = table?.defaultKey ?? "id";
  return !schema.metadata.has(NO_KEY) && schema.fields.some(({ name }) => name === inferred)
    ? [inferred]
    : [];
}

/** A reference as the catalogs of keys show it. */
export interface SqlForeignKey {
  readonly name: string;
  readonly columns: readonly string[];
  /** The referenced table, with the name and the columns of its key or unique index. */
  readonly parent: {
    readonly schema: string;
    readonly name: string;
    readonly keyName: string;
    readonly columns: readonly string[];
  };
  readonly onDelete: "restrict" | "cascade" | "set null";
  /** Absent unless "set null" sets only some of the columns. */
  readonly setNull?: readonly string[] | undefined;
  readonly onUpdate: "restrict" | "cascade";
}

/** A reference may list the columns of a key in any order. */
export function areSameColumns(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name) => b.includes(name));
}

export function foreignKeysOf({ rules }: ListedTable, all: readonly ListedTable[]): readonly SqlForeignKey[] {
  return rules.references.map(({ name, on, table, to, onDelete, setNull, onUpdate }) => {
    const parent = all.find(({ key }) => key === table);
    const index = parent?.indexes.find((each) => each.unique && areSameColumns(each.on, to));
    const keyName = index?.name || keyNameOf(table, parent?.schema ?? new Schema([]));
    return {
      name,
      columns: on,
      parent: { ...nameOf(table), keyName, columns: to },
      onDelete,
      ...(setNull && { setNull }),
      onUpdate,
    };
  });
}
