/** What this package asks of a store: the embedded store, a node and the client of a cluster have it. */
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
