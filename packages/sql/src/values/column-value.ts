/** Converts a constant to the value that a column stores, or is compared with. */

import type { Field } from "@khonsu/core/apache-arrow";
import { canonicalUuid, holdsUuidBytes } from "@khonsu/core/internal";
import { converted, type Scalar } from "./scalar.ts";
import { logicalTypeOf } from "./sql-type.ts";

/** As `converted`, and with the rules of the column's logical type. */
export function columnValue(scalar: Scalar, field: Field): Scalar | undefined {
  const logical = logicalTypeOf(field);
  // The engine has its own rules for what is JSON.
  if (logical === "JSON") return undefined;
  if (logical !== "UUID") return converted(scalar, field.type);
  const value = uuidOf(scalar);
  if (value === undefined) return undefined;
  if (!holdsUuidBytes(field)) return { kind: "text", value };
  return { kind: "bytes", value: Buffer.from(value.replaceAll("-", ""), "hex").toString("latin1") };
}

function uuidOf({ kind, value }: Scalar): string | undefined {
  if (kind === "bytes") return canonicalUuid(Buffer.from(value, "latin1").toString("hex"));
  return kind === "text" ? canonicalUuid(value) : undefined;
}
