/** A table's metadata as a transaction sees it, and the row type derived from it. */
import { Field, type RecordBatch, Schema } from "apache-arrow";
import { declaredSchema } from "../arrow/dictionaries/index-types.ts";
import { KhonsuError } from "../errors.ts";
import { columnsOfKey, ownKeyOf } from "../row-codec/composite-key.ts";
import type { Row } from "../row-codec/row-codec.ts";
import { RowType, type SomeRowType } from "../schema/row-type.ts";
import { normalRules } from "../schema/rule-options.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { TableDescription } from "../transaction/table-api.ts";

/** @internal */
export interface TableMetadata {
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
  /** The primary key of a declared table. Any other table may have an `inferredKey`. */
  readonly keyColumn: string | undefined;
}

/** The metadata of a plain batch, which has neither a definition nor a key. */
export function metadataOfBatch({ schema }: RecordBatch): TableMetadata {
  return { schema, definition: undefined, keyColumn: undefined };
}

/** @internal */
export function describeTable(
  { schema, definition, keyColumn }: TableMetadata,
  rowCount: number,
): TableDescription {
  const indexes = (definition?.indexes ?? []).map(({ name, on, unique }) => [name, { on: [...on], unique }]);
  const own = ownKeyOf({ keyColumn });
  const key = definition === undefined ? (own === undefined ? [] : [own]) : [...definition.key];
  const isNullable = (name: string) => definition === undefined || !key.includes(name);
  return {
    columns: declaredSchema(schema).fields.map(({ name, type, nullable }) => ({
      name,
      type,
      nullable: nullable && isNullable(name),
    })),
    key,
    indexes: Object.fromEntries(indexes),
    rowCount,
    isDeclared: definition !== undefined,
    // The caller may change its copy.
    ...(definition?.rules === undefined ? {} : { rules: normalRules(definition.rules) }),
    ...(definition?.partitioning && {
      partitionBy: [...definition.partitioning.by],
      partitions: definition.partitioning.count,
    }),
  };
}

const knownTypes = new WeakMap<Schema, Map<string, SomeRowType<Row>>>();

/**
 * The row type of `tx.table(name)`.
 *
 * @internal
 * @param defaultKey the store's `keyColumn`, for a table without a primary key
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING` if the table is absent or has no key
 */
export function rowTypeOf(
  name: string,
  metadata: TableMetadata | undefined,
  defaultKey: string | undefined,
): SomeRowType<Row> {
  const table = JSON.stringify(name);
  if (metadata === undefined) {
    throw new KhonsuError(
      "KHONSU_KEY_COLUMN_MISSING",
      `Cannot use ${table} without a row type: there is no such table`,
    );
  }
  const keyColumn =
    ownKeyOf(metadata) ?? metadata.schema.fields.find(({ name }) => name === defaultKey)?.name;
  if (keyColumn === undefined) {
    const message = `Cannot use ${table} without a row type: it has no key. Call defineTable(${table}, { key })`;
    throw new KhonsuError("KHONSU_KEY_COLUMN_MISSING", message);
  }
  return typeByKey(metadata, keyColumn);
}

function typeByKey({ schema, definition }: TableMetadata, keyColumn: string): SomeRowType<Row> {
  const known = knownTypes.get(schema) ?? new Map<string, SomeRowType<Row>>();
  let type = known.get(keyColumn);
  if (type === undefined) {
    const key = definition === undefined ? [keyColumn] : columnsOfKey(keyColumn);
    const fields = declaredSchema(schema).fields.map((field) =>
      key.includes(field.name) ? new Field(field.name, field.type, false, field.metadata) : field,
    );
    const names = key.length === 1 ? key[0]! : key;
    type = new RowType<Row, string, unknown>(new Schema(fields), names, {}, [], keyColumn);
    knownTypes.set(schema, known.set(keyColumn, type));
  }
  return type;
}
