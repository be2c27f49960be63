/** Converts a constant to the value that a column stores, or is compared with. */

import type { Field } from "@khonsu/core/apache-arrow";
import { canonicalUuid, holdsUuidBytes, isJson } from "@khonsu/core/internal";
import { converted, type Scalar } from "./scalar.ts";
import { logicalTypeOf } from "./sql-type.ts";

/** As `converted`, and with the rules of the column's logical type. */
export function columnValue(scalar: Scalar, field: Field): Scalar | undefined {
  const logical = logicalTypeOf(field);
  if (logical === "JSON") return isPlainJson(scalar) ? converted(scalar, field.type) : undefined;
  if (logical !== "UUID") return converted(scalar, field.type);
  const value = uuidOf(scalar);
  if (value === undefined) return undefined;
  if (!holdsUuidBytes(field)) return { kind: "text", value };
  return { kind: "bytes", value: Buffer.from(value.replaceAll("-", ""), "hex").toString("latin1") };
}

/** The engine takes more than JavaScript does, but refuses the escape of a lone surrogate. */
function isPlainJson({ kind, value }: Scalar): boolean {
  return kind === "text" && !/\\ud[89a-f]|NaN|Infinity/i.test(value) && isJson(value);
}

function uuidOf({ kind, value }: Scalar): string | undefined {
  if (kind === "bytes") return canonicalUuid(Buffer.from(value, "latin1").toString("hex"));
  return kind === "text" ? canonicalUuid(value) : undefined;
}
