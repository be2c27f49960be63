/** Earlier names of exports. */
import type { ExecuteResult } from "./session.ts";

/** @deprecated Use `ExecuteResult`. */
export type Outcome = ExecuteResult;
export {
  /** @deprecated Moved to `@khonsu/sql/internal`. */
  type Statements,
  /** @deprecated Moved to `@khonsu/sql/internal`. */
  splitStatements,
} from "./internal.ts";
