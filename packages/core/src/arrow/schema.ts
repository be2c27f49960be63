/**
 * Decides whether the schema of new rows fits the schema of a committed value.
 *
 * Compared: the number, order and names of fields, their types, recursively (bit widths, units, time zones,
 * precision and scale, sizes, type ids and mode of unions, sorted keys of maps, index and value type and
 * order of dictionaries), and nullability. Ignored: metadata, dictionary ids, and the names that lists and
 * maps give to their items, which libraries choose differently.
 */
import {
  type DataType,
  type Decimal,
  type Dictionary,
  type Field,
  type FixedSizeBinary,
  type FixedSizeList,
  type Float,
  type Int,
  type Map_,
  type Schema,
  type Time,
  type Timestamp,
  Type,
  type Union,
} from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { childFields, childTypes } from "./layout.ts";
import { memoize } from "./memoize.ts";
import { typeText } from "./type-text.ts";

/**
 * Checks that rows of the schema `incoming` can be added to a value of the schema `committed`. A non-nullable
 * column fits a nullable one, but not the other way round.
 *
 * @param key the key of the value, for the message
 * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` naming the first field that does not fit and both types
 * @internal
 */
export function assertSchemaFits(committed: Schema, incoming: Schema, key: string): void {
  assertFits(committed, incoming, key, false);
}

/**
 * Like `assertSchemaFits`, but dictionaries may have any index type (AV-24). For rows added to a value, whose
 * own index types depend on its rows.
 * @internal
 */
export function assertRowsFit(committed: Schema, incoming: Schema, key: string): void {
  assertFits(committed, incoming, key, true);
}

/** Whether a column of the type `incoming` can be added to one of `committed`, as in `assertRowsFit`. */
export function doesTypeFit(committed: DataType, incoming: DataType): boolean {
  return typeFits(committed, incoming, true);
}

/** Whether `assertRowsFit` holds. @internal */
export function doRowsFit(committed: Schema, incoming: Schema): boolean {
  return committed === incoming || fieldsFit(committed.fields, incoming.fields, true, true);
}

/** The error for a column that does not fit. One of the fields may be absent. */
export function columnMismatch(
  key: string,
  committed: Field | undefined,
  incoming: Field | undefined,
): KhonsuError {
  const why =
    committed === undefined
      ? `it has no column ${describe(incoming)}`
      : `its column is ${describe(committed)} and the rows have ${incoming === undefined ? "none" : describe(incoming)}`;
  return new KhonsuError("KHONSU_SCHEMA_MISMATCH", `Cannot add rows to ${JSON.stringify(key)}: ${why}`);
}

const SHARED_SCHEMAS_MAX = 256;
const sharedSchemas = new Map<string, Schema>();

/**
 * One object for recent schemas whose fields have the same names, types and nullability. Each table that was
 * loaded has its own schema object, but tables of one shape must share the code that is compiled for it.
 */
export const sharedSchemaOf: (schema: Schema) => Schema = memoize((schema) => {
  const fields = JSON.stringify(schema.fields.map(shapeOf));
  const known = sharedSchemas.get(fields);
  if (known !== undefined) return known;
  if (sharedSchemas.size === SHARED_SCHEMAS_MAX) sharedSchemas.clear();
  sharedSchemas.set(fields, schema);
  return schema;
});

function assertFits(committed: Schema, incoming: Schema, key: string, anyIndices: boolean): void {
  if (committed === incoming || fieldsFit(committed.fields, incoming.fields, true, anyIndices)) return;
  const count = Math.max(committed.fields.length, incoming.fields.length);
  for (let i = 0; i < count; i++) {
    const a = committed.fields[i];
    const b = incoming.fields[i];
    if (a !== undefined && b !== undefined && fieldFits(a, b, true, anyIndices)) continue;
    throw new KhonsuError(
      "KHONSU_SCHEMA_MISMATCH",
      `Cannot add rows to ${JSON.stringify(key)}: column ${i} is ${describe(a)} and the rows have ${describe(b)}`,
    );
  }
}

function describe(field: Field | undefined): string {
  if (field === undefined) return "absent";
  return `${JSON.stringify(field.name)}: ${typeText(field.type, true)}${field.nullable ? "" : " not null"}`;
}

/** All that is compared of a field, and the names of items. */
function shapeOf({ name, nullable, type }: Field): unknown[] {
  return [name, Boolean(nullable), shapeOfType(type)];
}

function shapeOfType(type: DataType): unknown[] {
  const { dictionary, indices } = type as Dictionary;
  const inner =
    type.typeId === Type.Dictionary ? [indices, dictionary].map(shapeOfType) : childFields(type).map(shapeOf);
  return [type.typeId, attributesOf(type), inner];
}

function fieldsFit(
  committed: readonly Field[],
  incoming: readonly Field[],
  named: boolean,
  anyIndices: boolean,
): boolean {
  return (
    committed.length === incoming.length &&
    committed.every((field, i) => fieldFits(field, incoming[i]!, named, anyIndices))
  );
}

function fieldFits(committed: Field, incoming: Field, named: boolean, anyIndices: boolean): boolean {
  return (
    (!named || committed.name === incoming.name || storedName(committed) === storedName(incoming)) &&
    (committed.nullable || !incoming.nullable) &&
    typeFits(committed.type, incoming.type, anyIndices)
  );
}

/** The name of a field once it was stored as UTF-8. apache-arrow reads an empty name as null. */
export function storedName({ name }: Field): string {
  return String(name ?? "").toWellFormed();
}

function typeFits(committed: DataType, incoming: DataType, anyIndices: boolean): boolean {
  if (committed === incoming) return true;
  if (committed.typeId !== incoming.typeId) return false;
  const attributes = attributesOf(incoming);
  if (!attributesOf(committed).every((attribute, i) => attribute === attributes[i])) return false;
  if (committed.typeId === Type.Dictionary) {
    const a = committed as Dictionary;
    const b = incoming as Dictionary;
    return (
      (anyIndices || typeFits(a.indices, b.indices, false)) &&
      typeFits(a.dictionary, b.dictionary, anyIndices)
    );
  }
  if (childTypes(committed).length === 0) return childTypes(incoming).length === 0;
  const named = committed.typeId === Type.Struct || committed.typeId === Type.Union;
  if (committed.typeId === Type.Map) return entriesFit(committed as Map_, incoming as Map_, anyIndices);
  return fieldsFit(committed.children, incoming.children, named, anyIndices);
}

/** The entries of a map are a struct whose names carry no meaning. */
function entriesFit(committed: Map_, incoming: Map_, anyIndices: boolean): boolean {
  return fieldsFit(
    committed.children[0]!.type.children,
    incoming.children[0]!.type.children,
    false,
    anyIndices,
  );
}

type Attribute = string | number | boolean;

/** The parameters that distinguish two types with the same type id, as they are stored. Without children. */
function attributesOf(type: DataType): readonly Attribute[] {
  switch (type.typeId) {
    case Type.Int:
      return [(type as Int).bitWidth, Boolean((type as Int).isSigned)];
    case Type.Float:
      return [(type as Float).precision];
    case Type.Decimal:
      return [(type as Decimal).bitWidth, (type as Decimal).precision | 0, (type as Decimal).scale | 0];
    case Type.Date:
    case Type.Interval:
    case Type.Duration:
      return [(type as DataType & { unit: number }).unit];
    case Type.Time:
      return [(type as Time).unit, (type as Time).bitWidth];
    case Type.Timestamp:
      return [(type as Timestamp).unit, String((type as Timestamp).timezone ?? "").toWellFormed()];
    case Type.FixedSizeBinary:
      return [(type as FixedSizeBinary).byteWidth];
    case Type.FixedSizeList:
      return [(type as FixedSizeList).listSize];
    case Type.Map:
      return [Boolean((type as Map_).keysSorted)];
    case Type.Union:
      return [(type as Union).mode, ...(type as Union).typeIds];
    case Type.Dictionary:
      return [Boolean((type as Dictionary).isOrdered)];
    default:
      return [];
  }
}

/** The fields whose names a schema lacks; undefined if there are none. */
export function fieldsNotIn({ names }: Schema, fields: readonly Field[]): readonly Field[] | undefined {
  const missing = fields.filter(({ name }) => !names.includes(name));
  return missing.length === 0 ? undefined : missing;
}

/** The position of the first field of each name. Searching for every column would take quadratic time. */
export function positionsByName(
  fields: readonly Field[],
  nameOf = (field: Field): string => field.name,
): ReadonlyMap<string, number> {
  const positions = new Map<string, number>();
  for (let i = fields.length - 1; i >= 0; i--) positions.set(nameOf(fields[i]!), i);
  return positions;
}

/** Whether rows with these columns can be taken for each other. @internal */
export function areInterchangeable(a: Schema, b: Schema): boolean {
  return a === b || (doRowsFit(a, b) && doRowsFit(b, a));
}
