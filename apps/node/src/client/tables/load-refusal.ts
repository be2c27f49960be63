/** Explains in terms of the input why a store has refused a load, and names only flags that help. */
import { codeOf, messageOf } from "@khonsu/core/errors";
import { withColumns } from "@khonsu/files/internal";
import { CommandError } from "../../failure.ts";
import { type Input, locationsOfRefused, type RefusingTable } from "./refused-rows.ts";

export interface RefusedLoad {
  readonly table: RefusingTable;
  /** The columns of the input. */
  readonly columns: readonly string[];
  /** Whether the command would use another column with `--key-column`. */
  readonly takesKeyColumn?: boolean;
  /** Whether the error comes from comparing the flags with the columns. */
  readonly isOfFlags?: boolean;
  readonly rows: Input;
}

const OF_COLUMNS = new Set(["KHONSU_KEY_COLUMN_MISSING", "KHONSU_SCHEMA_MISMATCH"]);
const OF_KEY_COLUMN = new Set(["KHONSU_KEY_COLUMN_MISSING", "KHONSU_KEY_COLUMN_DUPLICATE"]);

/** The result has the code of the error. Any error that is not about the input is returned as it is. */
export async function explainRefusal(error: unknown, load: RefusedLoad | undefined): Promise<unknown> {
  const code = codeOf(error);
  if (code === undefined || error instanceof CommandError) return error;
  // The refusal matters more than a failure to read the input again.
  const locations = load ? await locationsOfRefused(error, load.table, load.rows).catch(() => []) : [];
  const isOfColumns = OF_COLUMNS.has(code) || (code === "KHONSU_INVALID_OPTION" && load?.isOfFlags === true);
  if (locations.length === 0 && !isOfColumns && !OF_KEY_COLUMN.has(code)) return error;
  const sentences = [isOfColumns ? withColumns(messageOf(error), load?.columns ?? []) : messageOf(error)];
  if (locations.length > 0) sentences.push(`See ${locations.join(" and ")}`);
  if (OF_KEY_COLUMN.has(code) && load?.takesKeyColumn === true)
    sentences.push("If another column identifies the rows, name it with --key-column");
  return new CommandError(sentences.join(". "), { code, cause: error });
}
