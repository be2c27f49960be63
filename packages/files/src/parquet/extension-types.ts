/** Maps Parquet's UUID and JSON to the canonical extension types of Arrow, which parquet-wasm does not. */
import { type Field, type Schema, Type, DataType as Types } from "@khonsu/core/apache-arrow";
import { leafFields } from "../values/map-columns.ts";
import { ELEMENT } from "./footer.ts";
import { ThriftStruct, thrift } from "./thrift.ts";

const NAME = "ARROW:extension:name";
const PARAMETERS = "ARROW:extension:metadata";
/** Members of the `LogicalType` union. */
const LOGICAL = { json: 12, uuid: 14 };
const CONVERTED_JSON = 19;

/**
 * Marks the fields of a newly decoded schema in place.
 *
 * @param leaves the file's schema elements that have values
 */
export function markExtensions({ fields }: Schema, leaves: readonly ThriftStruct[]): void {
  for (const [i, { metadata }] of fields.flatMap(leafFields).entries()) {
    const name = leaves[i] && extensionOf(leaves[i]);
    if (name !== undefined && !metadata.has(NAME)) metadata.set(NAME, name).set(PARAMETERS, "");
  }
}

function extensionOf(element: ThriftStruct): string | undefined {
  const logical = element.struct(ELEMENT.logicalType);
  if (logical?.struct(LOGICAL.uuid)) return "arrow.uuid";
  const isJson = logical?.struct(LOGICAL.json) || element.number(ELEMENT.convertedType) === CONVERTED_JSON;
  return isJson ? "arrow.json" : undefined;
}

/** The schema element with the logical type that corresponds to the field's extension type, if any. */
export function withLogicalType(element: ThriftStruct, { type, metadata }: Field): ThriftStruct {
  const logical = (member: number): ThriftStruct =>
    element.with({
      [ELEMENT.logicalType]: thrift.struct(
        new ThriftStruct({ [member]: thrift.struct(new ThriftStruct({})) }),
      ),
    });
  const name = metadata.get(NAME);
  if (name === "arrow.uuid" && Types.isFixedSizeBinary(type) && type.byteWidth === 16)
    return logical(LOGICAL.uuid);
  if (name === "arrow.json" && [Type.Utf8, Type.LargeUtf8, Type.Utf8View].includes(type.typeId))
    return logical(LOGICAL.json).with({ [ELEMENT.convertedType]: thrift.i32(CONVERTED_JSON) });
  return element;
}
