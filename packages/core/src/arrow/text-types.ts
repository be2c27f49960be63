/** UUID and JSON values, which are stored as text in columns that metadata marks. */
import { DataType, type Field } from "apache-arrow";

/** Field metadata with an SQL type that the Arrow type alone does not imply. @internal */
export const LOGICAL_TYPE = "khonsu:type";

/** Whether the values of the column are text, in any layout. @internal */
export function holdsText({ type: stored }: Field): boolean {
  const type = DataType.isDictionary(stored) ? stored.dictionary : stored;
  return DataType.isUtf8(type) || DataType.isLargeUtf8(type) || DataType.isUtf8View(type);
}

/** Metadata can come from any client, so it counts only for a column of text. @internal */
export function textTypeOf(field: Field): "UUID" | "JSON" | undefined {
  const { metadata } = field;
  const name = metadata.get("ARROW:extension:name") === "arrow.json" ? "JSON" : metadata.get(LOGICAL_TYPE);
  return (name === "UUID" || name === "JSON") && holdsText(field) ? name : undefined;
}

/** Whether the column has Arrow's own type for UUIDs, whose values are 16 bytes. @internal */
export function holdsUuidBytes({ metadata, type: stored }: Field): boolean {
  if (metadata.get("ARROW:extension:name") !== "arrow.uuid") return false;
  const type = DataType.isDictionary(stored) ? stored.dictionary : stored;
  return DataType.isFixedSizeBinary(type) && type.byteWidth === 16;
}

/** The stored form of a UUID, which sorts like its number. Undefined if the text is no UUID. @internal */
export function canonicalUuid(text: string): string | undefined {
  const digits = /^[\da-f]{32}$|^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text);
  return digits ? uuidOfDigits(text.replaceAll("-", "").toLowerCase()) : undefined;
}

/** @param digits 32 hexadecimal digits @internal */
export function uuidOfDigits(digits: string): string {
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

/** Like DuckDB, it accepts NaN and Infinity, which Python writes by default. @internal */
export function isJson(text: string): boolean {
  try {
    // Inside a string the replacement is harmless, since no escape sequence contains its first character.
    JSON.parse(text.replace(/NaN|-?Infinity/g, " 0 "));
    return true;
  } catch {
    return false;
  }
}
