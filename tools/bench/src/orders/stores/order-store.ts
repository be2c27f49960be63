/** A store with its callers, as the suite sees it. Neither runs in the suite's own process. */
import type { Totals } from "../audit/totals.ts";
import type { Scale } from "../workload/distributions.ts";
import type { Acknowledged, Ran, Run } from "../workload/drive.ts";
import type { OrderRequest } from "../workload/transactions.ts";

export interface OrderStore extends AsyncDisposable {
  readonly name: string;
  load(scale: Scale): Promise<void>;
  /** @param isolation matters only to PostgreSQL. The others are always serializable */
  drive(run: Run, isolation?: "serializable"): Promise<Ran>;
  /** Runs the requests one after another. */
  execute(requests: readonly OrderRequest[]): Promise<Acknowledged>;
  totals(): Promise<Totals>;
  /** Of the process that has the data, or of the largest node. Undefined if it is not known. */
  residentBytes(): Promise<number | undefined>;
  /** Shuts the store down in an orderly way. */
  stop(): Promise<void>;
  /** Opens the stopped store in new processes. */
  start(): Promise<void>;
}
