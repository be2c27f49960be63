/** Checks whether two schemas fit each other, using the check that the store makes before it adds rows. */
import type { Schema } from "apache-arrow";
import { assertSchemaFits } from "../../src/arrow/schema.ts";
import { isKhonsuError } from "../../src/errors.ts";

/** Whether rows of either schema can be added to a value of the other one. */
export function schemasMatch(a: Schema, b: Schema): boolean {
  try {
    assertSchemaFits(a, b, "k");
    assertSchemaFits(b, a, "k");
    return true;
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_SCHEMA_MISMATCH")) return false;
    throw error;
  }
}
