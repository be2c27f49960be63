/**
 * The index types of dictionaries (AV-24). A column whose values outgrow its index type gets a wider one. Its
 * field then names the declared type in its metadata, so that the declaration survives storages, the network
 * and backups, and a read can restore it.
 */
import { DataType, Dictionary, Field, Int8, Int16, Int32, Schema, Uint8, Uint16, Uint32 } from "apache-arrow";
import { childTypes, someType, typeWith } from "../layout.ts";
import { memoize } from "../memoize.ts";

type IndexType = Dictionary["indices"];

/** The key of the field metadata. Its value is a name such as "Int8". */
const DECLARED_INDICES = "khonsu:declared_index_type";

const SIGNED: readonly IndexType[] = [new Int8(), new Int16(), new Int32()];
const UNSIGNED: readonly IndexType[] = [new Uint8(), new Uint16(), new Uint32()];

/** @internal */
export function hasDictionaries({ fields }: Pick<Schema, "fields">): boolean {
  return fields.some(({ type }) => someType(type, DataType.isDictionary));
}

/** The number of values that an index type can address. @internal */
export function indexCapacity({ bitWidth, isSigned }: IndexType): number {
  return Math.min(2 ** (isSigned ? bitWidth - 1 : bitWidth), 2 ** 31 - 1);
}

export function isSameIndexType(a: IndexType, b: IndexType): boolean {
  return a.bitWidth === b.bitWidth && a.isSigned === b.isSigned;
}

/** Whether two schemas that differ at most in their index types have the same ones. */
export function haveSameIndexTypes(a: Schema, b: Schema): boolean {
  return a === b || a.fields.every(({ type }, i) => haveSameIndices(type, b.fields[i]!.type));
}

function haveSameIndices(a: DataType, b: DataType): boolean {
  if (a === b) return true;
  if (DataType.isDictionary(a) && DataType.isDictionary(b)) {
    return isSameIndexType(a.indices, b.indices) && haveSameIndices(a.dictionary, b.dictionary);
  }
  const others = childTypes(b);
  return childTypes(a).every((child, i) => haveSameIndices(child, others[i]!));
}

/** `indices` if it addresses `size` values, otherwise the smallest wider type of the same signedness. */
export function indexTypeFor(indices: IndexType, size: number): IndexType {
  if (size <= indexCapacity(indices)) return indices;
  return (indices.isSigned ? SIGNED : UNSIGNED).find((wider) => size <= indexCapacity(wider))!;
}

/** The dictionary field with other index and value types. */
export function withDictionaryTypes(field: Field, indices: IndexType, values: DataType): Field {
  const type = field.type as Dictionary;
  const hasSameValues = haveSameIndices(type.dictionary, values);
  if (indices === type.indices && hasSameValues) return field;
  const declared = declaredIndicesOf(field);
  const metadata = new Map(field.metadata);
  if (isSameIndexType(indices, declared)) metadata.delete(DECLARED_INDICES);
  else metadata.set(DECLARED_INDICES, String(declared));
  const changed = new Dictionary(hasSameValues ? type.dictionary : values, indices, type.id, type.isOrdered);
  return new Field(field.name, changed, field.nullable, metadata);
}

/** The nested field with other children. */
export function withChildFields(field: Field, children: readonly Field[]): Field {
  const { type } = field;
  if (children.every((child, i) => child === type.children[i])) return field;
  return new Field(field.name, typeWith(type, { children }), field.nullable, field.metadata);
}

/** The schema with other fields; the same object if they are its own. */
export function withFields(schema: Schema, fields: readonly Field[]): Schema {
  const isSame = fields.every((field, i) => field === schema.fields[i]);
  return isSame ? schema : new Schema([...fields], schema.metadata);
}

/** The schema with the index types that were declared; the same object if none was widened. */
export function declaredSchema(schema: Schema): Schema {
  return withIndexTypes(schema, declaredIndicesOf);
}

/**
 * The schema with index types that address any number of values. Rows for a value can be built in it before
 * their values are counted, and then be `narrowed`.
 * @internal
 */
export function widestSchema(schema: Schema): Schema {
  return schemaForSizes(schema, () => 2 ** 31 - 1);
}

/** Whether a dictionary could outgrow its index type. */
export const canWiden: (schema: Schema) => boolean = memoize((schema) => widestSchema(schema) !== schema);

/** The schema with index types that address so many values of each dictionary. */
export function schemaForSizes(schema: Schema, sizeOf: (id: number) => number): Schema {
  return withIndexTypes(schema, (field) => {
    const { indices, id } = field.type as Dictionary;
    return indexTypeFor(indices, sizeOf(id));
  });
}

function withIndexTypes(schema: Schema, indicesOf: (field: Field) => IndexType): Schema {
  const changed = (field: Field): Field => {
    const { type } = field;
    if (!DataType.isDictionary(type)) return withChildFields(field, (type.children ?? []).map(changed));
    return withDictionaryTypes(field, indicesOf(field), changed(new Field("", type.dictionary)).type);
  };
  return hasDictionaries(schema) ? withFields(schema, schema.fields.map(changed)) : schema;
}

/** Metadata that names no narrower type of the same signedness is ignored. */
function declaredIndicesOf({ metadata, type }: Field): IndexType {
  const { indices } = type as Dictionary;
  const name = metadata.get(DECLARED_INDICES);
  const declared = (indices.isSigned ? SIGNED : UNSIGNED).find((each) => String(each) === name);
  return declared !== undefined && declared.bitWidth < indices.bitWidth ? declared : indices;
}
