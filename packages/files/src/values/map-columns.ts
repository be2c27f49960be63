/** Replaces parts of columns at any depth, and rebuilds the types around them. */

import {
  Data,
  type DataType,
  Dictionary,
  type Field,
  FixedSizeList,
  LargeList,
  List,
  Map_,
  type RecordBatch,
  Schema,
  Struct,
  Type,
  DataType as Types,
  Vector,
} from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";

/**
 * Returns the replacement of a column or of a part of it, or `data` itself. It gets children before their
 * parents.
 *
 * @param model the type at the same position in another schema
 * @param column the field at the top level
 */
export type Mapping = (data: Data, model: DataType | undefined, column: Field) => Data;

/** @returns the batch itself if nothing changes */
export function mapColumns(batch: RecordBatch, mapping: Mapping, model?: Schema): RecordBatch {
  const { fields, metadata } = batch.schema;
  const columns = batch.data.children.map((column, i) => {
    const other = model?.fields[i];
    return mapData(column, other?.name === fields[i]!.name ? other.type : undefined, fields[i]!, mapping);
  });
  if (columns.every((column, i) => column === batch.data.children[i])) return batch;
  const changed = fields.map((field, i) => field.clone({ type: columns[i]!.type }));
  return uncheckedBatch(new Schema(changed, metadata), columns, batch.numRows);
}

function mapData(data: Data, model: DataType | undefined, column: Field, mapping: Mapping): Data {
  const { type, length, offset } = data;
  if (Types.isDictionary(type)) {
    const before = data.dictionary!.data;
    const inner = Types.isDictionary(model) ? model.dictionary : undefined;
    const chunks = before.map((chunk) => mapData(chunk, inner, column, mapping));
    if (chunks.every((chunk, i) => chunk === before[i])) return mapping(data, model, column);
    const changed = new Dictionary(chunks[0]!.type, type.indices, type.id, type.isOrdered);
    const rebuilt = new Data(changed, offset, length, data.nullCount, data as never, [], new Vector(chunks));
    return mapping(rebuilt, model, column);
  }
  const fields = fieldsOf(type);
  const models = model === undefined ? [] : fieldsOf(model);
  const children = fields.map((_, i) => mapData(data.children[i]!, models[i]?.type, column, mapping));
  if (children.every((child, i) => child === data.children[i])) return mapping(data, model, column);
  const changed = withFields(
    type,
    fields.map((field, i) => field.clone({ type: children[i]!.type })),
  );
  return mapping(new Data(changed, offset, length, data.nullCount, data as never, children), model, column);
}

/** Replaces types at any depth, children before their parents. Returns `type` itself if nothing changes. */
export function mapType(type: DataType, mapping: (type: DataType) => DataType): DataType {
  const fields = fieldsOf(type);
  const types = fields.map((field) => mapType(field.type, mapping));
  if (types.every((child, i) => child === fields[i]!.type)) return mapping(type);
  const changed = fields.map((field, i) => field.clone({ type: types[i]! }));
  return mapping(withFields(type, changed));
}

/** The fields of a list, struct or map. Dictionaries and unions count as single values. */
export function fieldsOf(type: DataType): readonly Field[] {
  return Types.isDictionary(type) || Types.isUnion(type) ? [] : ((type.children ?? []) as readonly Field[]);
}

/** The fields that hold values, at any depth. */
export function leafFields(field: Field): readonly Field[] {
  const fields = fieldsOf(field.type);
  return fields.length === 0 ? [field] : fields.flatMap(leafFields);
}

export function withFields(type: DataType, fields: Field[]): DataType {
  if (Types.isStruct(type)) return new Struct(fields);
  if (Types.isMap(type)) return new Map_(fields[0] as Map_["children"][0], type.keysSorted);
  if (Types.isFixedSizeList(type)) return new FixedSizeList(type.listSize, fields[0]!);
  return type.typeId === Type.LargeList ? new LargeList(fields[0]!) : new List(fields[0]!);
}
