/** The types that the server reports to clients, where JDBC mishandles the exact ones. */
import {
  Binary,
  DataType,
  type Field,
  List,
  Schema,
  TimeMillisecond,
  Timestamp,
  TimeUnit,
  Type,
  Utf8,
} from "@khonsu/core/apache-arrow";

/**
 * JDBC sends milliseconds regardless of the declared unit. Other clients send the type of their own values.
 */
export function parametersForClients({ fields }: Schema): Schema {
  return new Schema(fields.map(inMilliseconds));
}

function inMilliseconds(field: Field): Field {
  const { type } = field;
  if (DataType.isTimestamp(type))
    return field.clone({ type: new Timestamp(TimeUnit.MILLISECOND, type.timezone) });
  if (DataType.isTime(type)) return field.clone({ type: new TimeMillisecond() });
  return DataType.isList(type) ? field.clone({ type: new List(inMilliseconds(type.valueField)) }) : field;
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
