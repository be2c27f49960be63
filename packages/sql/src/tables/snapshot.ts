/** What a statement reads from. */
import type { TransactionContext } from "@khonsu/core";
import type { SqlStore } from "../store.ts";
import type { TableRef } from "./names.ts";

/** A transaction, with the keys that it has written so far. */
export interface Snapshot {
  readonly tx: TransactionContext;
  readonly written: ReadonlySet<string>;
  /** Set if only SQL writes in the transaction, so that `written` is complete. */
  readonly store?: SqlStore | undefined;
  /** Whether the transaction has only this statement. */
  readonly isImplicit?: boolean | undefined;
  /** Collects what a change reads, if the program can roll back writes while it runs (SQ-11). */
  readonly reads?: TableRef[] | undefined;
}

export interface WorkSnapshot extends Snapshot {
  readonly written: Set<string>;
}
