/** Converts a constant to the value that a column stores, or is compared with. */

import type { Field } from "@khonsu/core/apache-arrow";
import { canonicalUuid } from "@khonsu/core/internal";
import { converted, type Scalar } from "./scalar.ts";
import { logicalTypeOf } from "./sql-type.ts";

/** As `converted`, and with the rules of the column's logical type. */
export function columnValue(scalar: Scalar, field: Field): Scalar | undefined {
  const logical = logicalTypeOf(field);
  // The engine has its own rules for what is JSON.
  if (logical === "JSON") return undefined;
  if (logical !== "UUID") return converted(scalar, field.type);
  const value = scalar.kind === "text" ? canonicalUuid(scalar.value) : undefined;
  return value === undefined ? undefined : { kind: "text", value };
}
