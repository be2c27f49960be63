/**
 * The methods that this package needs of a store. The embedded store, a node and a cluster client have them.
 */
import type { IsolationLevel, MaybePromise, OpenTransaction, TransactionContext } from "@khonsu/core";
import type { UploadingStore } from "@khonsu/core/tables";

export interface SqlStore extends UploadingStore {
  begin(options: { readonly isolation?: IsolationLevel | undefined }): OpenTransaction;
  transact<R>(
    body: (tx: TransactionContext) => MaybePromise<R>,
    options: {
      readonly isolation?: IsolationLevel | undefined;
      readonly readOnly?: boolean | undefined;
      readonly signal?: AbortSignal | undefined;
    },
  ): Promise<R>;
}
