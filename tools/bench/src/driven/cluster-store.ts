/**
 * A cluster as the workloads use it: one connection, with a session for each caller. If the outcome of a
 * commit is in doubt, the store asks the cluster for it, so that a workload's own accounts stay correct.
 */
import type { ClusterError, ClusterSession } from "@khonsu/cluster";
import type { TransactionContext, TransactOptions } from "@khonsu/core";
import type { ClusterClient } from "@khonsu/transport-connect";
import type { TransactionStore } from "../workloads/records.ts";

const MAX_RETRIES = 10_000;
/** How often the store asks the cluster for an outcome. Each attempt may take 10 s. */
const REQUESTS_MAX = 18;

export class ClusterStore {
  readonly #client: ClusterClient;
  readonly #callers = new Map<number, CallerStore>();

  constructor(client: ClusterClient) {
    this.#client = client;
  }

  forCaller(caller: number): CallerStore {
    let store = this.#callers.get(caller);
    if (store === undefined) {
      store = new CallerStore(this.#client, this.#callers.get(0));
      this.#callers.set(caller, store);
    }
    return store;
  }

  close(): Promise<void> {
    return this.#client.close();
  }
}

class CallerStore implements TransactionStore {
  readonly #client: ClusterClient;
  readonly #session: ClusterSession;

  /**
   * @param loader the session that loaded the workload. Callers begin at or after its position. Without this,
   * the first attempt of a new session might begin at an earlier snapshot, without the loaded data.
   */
  constructor(client: ClusterClient, loader: CallerStore | undefined) {
    this.#client = client;
    this.#session = client.session();
    if (loader !== undefined) this.#session.observe(loader.#session.observed);
  }

  async transact<R>(
    body: (tx: TransactionContext) => Promise<R>,
    { readOnly }: TransactOptions = {},
  ): Promise<R> {
    for (;;) {
      let last: { readonly result: R } | undefined;
      const kept = async (tx: TransactionContext) => {
        last = { result: await body(tx) };
        return last.result;
      };
      try {
        return await this.#session.transact(kept, { readOnly, maxRetries: MAX_RETRIES });
      } catch (error) {
        const committed = await this.#hasCommitted(error);
        if (committed && last !== undefined) return last.result;
      }
    }
  }

  /**
   * Whether the transaction has committed, if the error reports that its outcome is in doubt.
   * @throws the error itself in all other cases
   */
  async #hasCommitted(error: unknown): Promise<boolean> {
    const { code, transactionId } = error as Partial<ClusterError>;
    if (code !== "KHONSU_IN_DOUBT" || transactionId === undefined) throw error;
    for (let attempt = 0; attempt < REQUESTS_MAX; attempt++) {
      const { outcome } = await this.#client.outcomeOf(transactionId);
      if (outcome === "committed" || outcome === "not-applied") return outcome === "committed";
    }
    throw error;
  }
}
