/** The types that the server reports to clients, where JDBC mishandles the exact ones. */
import { Binary, DataType, type Field, Schema, Timestamp, TimeUnit, Type, Utf8 } from "apache-arrow";

/**
 * JDBC sends milliseconds regardless of the declared unit. Other clients send the type of their own values.
 */
export function parametersForClients({ fields }: Schema): Schema {
  return new Schema(
    fields.map((field) =>
      DataType.isTimestamp(field.type)
        ? field.clone({ type: new Timestamp(TimeUnit.MILLISECOND, field.type.timezone) })
        : field,
    ),
  );
}

/** JDBC cannot list a column of type Utf8View or BinaryView. A query returns it as Utf8 or Binary anyway. */
export function columnsForClients({ fields, metadata }: Schema): Schema {
  return new Schema(fields.map(withoutViews), metadata);
}

function withoutViews(field: Field): Field {
  const { typeId } = DataType.isDictionary(field.type) ? field.type.dictionary : field.type;
  if (typeId === Type.Utf8View) return field.clone({ type: new Utf8() });
  return typeId === Type.BinaryView ? field.clone({ type: new Binary() }) : field;
}
