/** The errors that name an index. */
import type { Schema } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { constraintViolated, type IndexDefinition, type TableDefinition } from "./definition.ts";
import { showKey } from "./key-column.ts";
import type { SortValue } from "./sort-value.ts";

/** The error for two rows with these values in a unique index. */
export function duplicateIn(
  { fields }: Schema,
  { name, on }: IndexDefinition,
  values: readonly SortValue[],
  table: string,
): KhonsuError {
  const shown = values.map((value, i) => showKey(fields.find((field) => field.name === on[i])!.type, value!));
  return constraintViolated(table, name, shown.length === 1 ? shown[0]! : `[${shown.join(", ")}]`);
}

export function unknownIndex(
  table: string,
  index: string,
  definition: TableDefinition | undefined,
): KhonsuError {
  const names = (definition?.indexes ?? []).map(({ name }) => JSON.stringify(name));
  const known = names.length === 0 ? "" : `, only ${names.join(", ")}`;
  const advice = definition?.retiredIndexes.includes(index)
    ? "It was dropped, and defineTable adds it only with { reuseNames: true }"
    : "defineTable adds it";
  const message = `${JSON.stringify(table)} has no index ${JSON.stringify(index)}${known}. ${advice}`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", message);
}
