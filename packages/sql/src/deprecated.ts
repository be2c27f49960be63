/** Earlier names of exports. */
import type { ExecuteResult } from "./session.ts";

/** @deprecated Use `ExecuteResult`. */
export type Outcome = ExecuteResult;
