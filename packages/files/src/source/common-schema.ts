/** Decides one schema for all files of a table. */
import {
  type DataType,
  Dictionary,
  type Field,
  Schema,
  type TimeUnit,
  DataType as Types,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { FileError } from "../file-error.ts";
import { commonField } from "../values/common-type.ts";
import { fieldsOf, mapType } from "../values/map-columns.ts";
import { commonMetadata } from "../values/metadata.ts";
import { schemaText, typeText } from "../values/type-text.ts";

export interface Column {
  readonly field: Field;
  /** Whether the type was inferred from text, which can also be read as another type. */
  readonly isInferred: boolean;
  /** Whether no value was found in the text of the column. */
  readonly isEmpty: boolean;
}

/** The columns of one file. */
export interface Head {
  readonly name: string;
  readonly columns: readonly Column[];
  /** Whether the file may lack columns, as JSON omits names whose value is null. */
  readonly isOpen: boolean;
  /** The metadata of the schema, in formats that have it. */
  readonly metadata?: ReadonlyMap<string, string>;
}

/** Spark, Avro and Iceberg trust these copies of the schema, which are wrong once the columns change. */
const SCHEMA_COPIES = ["org.apache.spark.sql.parquet.row.metadata", "parquet.avro.schema", "iceberg.schema"];

/**
 * @param finest see `commonType`
 * @throws FileError `KHONSU_FILE_INVALID` with the file and the column that do not match
 */
export function commonSchema(heads: readonly Head[], finest: TimeUnit): Schema {
  const columns = new Map<string, Column & { readonly file: string }>();
  let closed: Head | undefined;
  for (const head of heads) {
    const differs = (why: string): FileError =>
      new FileError("KHONSU_FILE_INVALID", `Cannot read ${head.name} with the other files: ${why}`);
    for (const column of head.columns) {
      const { name, type } = column.field;
      const known = columns.get(name);
      if (known === undefined && closed !== undefined)
        throw differs(`it has a column ${JSON.stringify(name)}, which ${closed.name} does not have`);
      const common = known === undefined ? column : merged(known, column, finest);
      if (common === undefined) {
        const there = `${typeText(known!.field.type)} in ${known!.file}`;
        throw differs(`its column ${JSON.stringify(name)} is ${typeText(type)}, and ${there}`);
      }
      const isSame = known !== undefined && typeText(known.field.type) === typeText(common.field.type);
      columns.set(name, { ...common, file: isSame ? known.file : head.name });
    }
    const names = new Set(head.columns.map(({ field }) => field.name));
    for (const [name, column] of columns) {
      if (names.has(name)) continue;
      if (!head.isOpen) throw differs(`it has no column ${JSON.stringify(name)}, which ${column.file} has`);
      columns.set(name, { ...column, field: column.field.clone({ nullable: true }) });
    }
    if (!head.isOpen) closed ??= head;
  }
  if (columns.size === 0)
    throw new FileError(
      "KHONSU_FILE_INVALID",
      `Cannot read ${heads[0]!.name}: it has no rows to infer a schema from`,
    );
  const fields = [...columns.values()].map(({ field }) =>
    field.clone({ type: mapType(field.type, withOwnId) }),
  );
  const all = heads.flatMap(({ metadata }) => (metadata === undefined ? [] : [metadata]));
  return new Schema(fields, new Map(all.length === 0 ? [] : all.reduce(commonMetadata)));
}

/** The schema without metadata that describes a different set of columns. */
export function withoutStaleCopies(schema: Schema, { columns }: Head): Schema {
  const { fields } = schema;
  const isSame = schemaText(new Schema(fields)) === schemaText(new Schema(columns.map(({ field }) => field)));
  return new Schema(
    fields,
    new Map([...schema.metadata].filter(([key]) => isSame || !SCHEMA_COPIES.includes(key))),
  );
}

/** Dictionaries of different files may have the same id. */
function withOwnId(type: DataType): DataType {
  return Types.isDictionary(type)
    ? new Dictionary(type.dictionary, type.indices, null, type.isOrdered)
    : type;
}

function merged(a: Column, b: Column, finest: TimeUnit): Column | undefined {
  const withField = (field: Field): Column => ({
    field: field.clone({ nullable: a.field.nullable || b.field.nullable }),
    isInferred: a.isInferred && b.isInferred,
    isEmpty: a.isEmpty && b.isEmpty,
  });
  const isNull = ({ field }: Column): boolean => Types.isNull(field.type);
  if (isNull(a) || isNull(b))
    return { ...(isNull(a) ? b : a), field: withField((isNull(a) ? b : a).field).field };
  if (a.isEmpty || b.isEmpty) return withField(b.isEmpty ? a.field : b.field);
  const common = commonField(a.field, b.field, finest);
  if (a.isInferred !== b.isInferred) {
    // Text is read as the type that the other file declares, unless that cannot hold its fractions.
    const [text, typed] = a.isInferred ? [a.field, b.field] : [b.field, a.field];
    return withField(Types.isFloat(text.type) && Types.isInt(typed.type) ? common! : typed);
  }
  if (common !== undefined) return withField(common);
  const isPlain = [a, b].every(({ field }) => fieldsOf(field.type).length === 0);
  return a.isInferred && isPlain ? withField(a.field.clone({ type: new Utf8() })) : undefined;
}
