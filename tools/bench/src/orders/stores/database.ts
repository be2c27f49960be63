/** A store as the process of its callers sees it. */
import type { Totals } from "../audit/totals.ts";
import type { Scale } from "../workload/distributions.ts";
import type { Call, Ran, Run } from "../workload/drive.ts";

export interface Database {
  /** Creates the tables and fills them. */
  load(scale: Scale): Promise<void>;
  readonly call: Call;
  /** Default: all callers run in this thread. */
  drive?(run: Run): Promise<Ran>;
  totals(): Promise<Totals>;
  close(): Promise<void>;
}
