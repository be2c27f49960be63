/**
 * Before `MARKED_NAMES_VERSION`, a replica lost the byte order mark at the start of a name when it encoded
 * the rows that it had completed, and then refused them (AV-25).
 */
import { KhonsuError } from "@khonsu/core";
import type { Field, Schema } from "@khonsu/core/apache-arrow";
import { someType } from "@khonsu/core/values";

/** @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` */
export function refuseMarkedNames({ fields }: Schema, key: string): void {
  const isMarked = ({ name }: Field) => name.startsWith("\ufeff");
  if (
    !fields.some((field) => isMarked(field) || someType(field.type, (type) => type.children?.some(isMarked)))
  )
    return;
  const why = "the name of a column begins with a byte order mark";
  throw new KhonsuError(
    "KHONSU_SCHEMA_MISMATCH",
    `Cannot complete the rows of ${JSON.stringify(key)}: ${why}`,
  );
}
