/**
 * The key of a table that has an index or a rule, but no primary key (SQ-17). A definition needs a key, so
 * such a table gets a last column of UUIDs, which statements do not see.
 */
import { randomUUID } from "node:crypto";
import { type Data, Field, type Schema, Utf8 } from "@khonsu/core/apache-arrow";
import { bytesColumn } from "@khonsu/core/internal";
import { type IndexDefinition, SQL_HIDDEN } from "@khonsu/core/tables";

export const HIDDEN_KEY = "_khonsu_key";

export function hiddenKeyField(): Field {
  return new Field(HIDDEN_KEY, new Utf8(), false, new Map([[SQL_HIDDEN, "true"]]));
}

export function hiddenKeys(length: number): Data {
  return bytesColumn(
    new Utf8(),
    Array.from({ length }, () => Buffer.from(randomUUID(), "latin1")),
  );
}

export function hasHiddenKey({ fields }: Schema): boolean {
  return fields.length > 1 && fields.at(-1)!.name === HIDDEN_KEY && fields.at(-1)!.metadata.has(SQL_HIDDEN);
}

export function visibleFields(schema: Schema): readonly Field[] {
  return hasHiddenKey(schema) ? schema.fields.slice(0, -1) : schema.fields;
}

export function visibleIndexes(schema: Schema, all: readonly IndexDefinition[]): readonly IndexDefinition[] {
  return hasHiddenKey(schema) ? all.filter(({ on }) => !on.includes(HIDDEN_KEY)) : all;
}
