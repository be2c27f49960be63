/** Which writes go through `TransactionRules`. The others go straight to the store. */
import type { Field, RecordBatch } from "apache-arrow";
import type { TableMetadata } from "../access/table-metadata.ts";
import { sqlDefaultPositions } from "../engine/sql-defaults.ts";
import { isGuarded, type TableDefinition } from "../table/definition.ts";

/**
 * Whether a write has to pass the rules. That includes a write of a partitioned table, and rows which omit a
 * required column with a default of SQL, which a shard below feature version 9 would refuse.
 *
 * @internal
 */
export function needsRules(table: Omit<TableMetadata, "keyColumn"> | undefined, rows?: RecordBatch): boolean {
  if (table?.definition === undefined) return false;
  const { definition, schema } = table;
  if (isGuarded(definition)) return true;
  const isOmitted = (field: Field) =>
    isRequired(field, definition) && !rows!.schema.names.includes(field.name);
  return rows !== undefined && sqlDefaultPositions(schema).some((at) => isOmitted(schema.fields[at]!));
}

export function isRequired({ name, nullable }: Field, { key }: TableDefinition): boolean {
  return !nullable || key.includes(name);
}
