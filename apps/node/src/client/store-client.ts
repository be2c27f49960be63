/**
 * The interface between commands and their store, which is a cluster or an embedded store in a directory.
 * Both run the same transactions, so a command need not know which one it uses.
 */
import type { ClusterTransaction } from "@khonsu/cluster";
import type {
  ChangedPart,
  CommitTimestamp,
  IsolationLevel,
  KeySelection,
  OpenTransaction,
  TransactionContext,
} from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { UploadingStore } from "@khonsu/core/tables";

export type RescueReport = NonNullable<ClusterTransaction["rescueReport"]>;

export interface ClientTransactOptions {
  readonly signal?: AbortSignal | undefined;
  readonly isolation?: IsolationLevel | undefined;
  readonly onConflict?: "fail" | "ignore" | "replace" | "append" | undefined;
  readonly readOnly?: boolean | undefined;
  /**
   * "snapshot": a read-only transaction on a cluster that concurrent writes never restart. "available": a
   * stale read from the reachable nodes. An embedded store is always current.
   */
  readonly consistency?: "snapshot" | "available" | undefined;
  /** With "available": how old the data may be, in milliseconds. Default: no limit. */
  readonly maxAge?: number | undefined;
  /** With "available": reads the newest state of each shard, and passes a report to `onAge`. */
  readonly isRescue?: boolean | undefined;
  /** With "available" in a cluster: called with the age of the data, in milliseconds, once it was read. */
  readonly onAge?: ((ageMs: number, report?: RescueReport) => void) | undefined;
}

/** The changes of one commit to the watched keys. In a cluster an event has the changes in one shard. */
export interface WatchEvent {
  readonly timestamp: CommitTimestamp;
  readonly changes: readonly (ChangedPart & {
    readonly kind: "put" | "delete";
    readonly batch: RecordBatch | undefined;
  })[];
}

export type ClientWatchOptions = KeySelection & {
  readonly fromTimestamp?: CommitTimestamp | undefined;
  readonly signal?: AbortSignal | undefined;
};

export interface StoreClient extends AsyncDisposable, UploadingStore {
  /** Whether the store is one node without its cluster, so that every read is "available". */
  readonly isPartial?: boolean;
  /** Whether that node lacks shards or cannot tell, or has a damaged log. */
  readonly lacksData?: boolean;
  /** Begins a transaction that the caller commits. */
  begin(options: { readonly isolation?: IsolationLevel | undefined }): OpenTransaction;
  /** Runs the body in a transaction. The body may run more than once. */
  transact<R>(body: (tx: TransactionContext) => R | Promise<R>, options?: ClientTransactOptions): Promise<R>;
  watch(options: ClientWatchOptions): AsyncIterable<WatchEvent>;
  /**
   * Resolves once new snapshots include every commit that was acknowledged before the call. Stores whose
   * snapshots always do omit this method.
   */
  readonly settled?: () => Promise<void>;
}
