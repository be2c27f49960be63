/**
 * Finds the columns that the key and the indexes of a stored table name. In format 4 and in backups, a schema
 * could lose a leading byte order mark or a lone surrogate of a name, while the definition kept it (AV-25).
 */
import type { Schema } from "apache-arrow";
import { columnsOfKey, inferredKey, isInferredKey, keyNameOf } from "../row-codec/composite-key.ts";
import { decodeDefinition, type TableDefinition } from "./definition.ts";

/** @throws KhonsuError as `decodeDefinition` @internal */
export function storedDefinition(schema: Schema, text: string): TableDefinition {
  const definition = decodeDefinition(text);
  const indexes = definition.indexes.map((index) => ({ ...index, on: namesIn(schema, index.on) }));
  return { ...definition, key: namesIn(schema, definition.key), indexes };
}

export function storedKeyName(schema: Schema, keyName: string): string {
  const name = keyNameOf(namesIn(schema, columnsOfKey(keyName)));
  return isInferredKey(keyName) ? inferredKey(name) : name;
}

function namesIn({ fields }: Schema, names: readonly string[]): string[] {
  return names.map((name) =>
    fields.some((field) => field.name === name) ? name : name.replace(/^\ufeff/, "").toWellFormed(),
  );
}
