/** Gives a type to the columns that have none, because the rows that created their table had only nulls. */
import { DataType, type Field, Schema } from "@khonsu/core/apache-arrow";
import { fieldsOf, withFields } from "./map-columns.ts";

/**
 * The columns of a table, with the types that new rows have where the table has the type `null`.
 *
 * @returns `table` itself if there is no such place
 * @internal
 */
export function withNullsTyped(table: Schema, rows: Schema): Schema {
  const fields = table.fields.map((field) => typed(field, named(rows.fields, field)));
  return fields.every((field, i) => field === table.fields[i]) ? table : new Schema(fields, table.metadata);
}

function named(fields: readonly Field[], { name }: Field): Field | undefined {
  return fields.find((field) => field.name === name);
}

function typed(field: Field, given: Field | undefined): Field {
  if (given === undefined || DataType.isNull(given.type)) return field;
  if (DataType.isNull(field.type)) {
    // The id of a dictionary may be taken in the table.
    const type = DataType.isDictionary(given.type) ? given.type.dictionary : given.type;
    return given.clone({ name: field.name, type, nullable: true });
  }
  const [own, others] = [fieldsOf(field.type), fieldsOf(given.type)];
  const parts = own.map((part, i) =>
    typed(part, DataType.isStruct(field.type) ? named(others, part) : others[i]),
  );
  return parts.every((part, i) => part === own[i])
    ? field
    : field.clone({ type: withFields(field.type, parts) });
}
