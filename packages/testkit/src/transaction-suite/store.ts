/** A store as the suite uses it: the common interface of an embedded store and a session of a cluster. */
import type { Store, TransactOptions } from "@khonsu/core";

export type SuiteTransactOptions = TransactOptions;

export type SuiteStore = Pick<Store, "transact" | "begin" | "watch" | "live">;

/** Two clients of one empty store. */
export interface SuiteStores {
  readonly first: SuiteStore;
  readonly second: SuiteStore;
  /** Whether a commit may call its conflict resolver again after it has lost a race. Default: false. */
  readonly repeatsResolvers?: boolean;
  /** Waits for a promise. A store under virtual time advances time meanwhile. */
  settle<T>(promise: Promise<T>): Promise<T>;
  close(): Promise<void>;
}
