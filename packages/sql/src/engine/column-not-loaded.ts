/** The failure of a statement that reads a column which the engine does not have (SQ-1). */
import { SqlError } from "../sql-error.ts";

/** The message with which such a column fails in the engine. */
export const NOT_LOADED = "khonsu: column not loaded";

/** The statement is run again with all columns, so a caller sees this only after receiving rows. */
export class ColumnNotLoaded extends SqlError {
  constructor() {
    super(
      "KHONSU_SQL_UNSUPPORTED",
      "The statement reads a column that its plan does not list. Refer to the columns by name.",
    );
  }
}

/**
 * An expression that fails if it is evaluated. `error()` would be simpler, but it is volatile, and DuckDB
 * then leaves the tables around a correlated subquery as a cross product. Without `rowid` the expression
 * would be a constant, which DuckDB may evaluate even if nothing reads it.
 */
export function standIn(type: string): string {
  return `('${NOT_LOADED} ' || rowid)::INTEGER::VARCHAR::${type}`;
}
