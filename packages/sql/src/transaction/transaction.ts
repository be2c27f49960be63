/** A transaction of several statements. */
import type { IsolationLevel, OpenTransaction } from "@khonsu/core";
import type { SqlStore } from "../store.ts";
import { inOrder } from "./statement-order.ts";

/** What a statement works on, with the keys that the transaction has written. */
export interface OpenSnapshot {
  readonly tx: OpenTransaction;
  readonly written: Set<string>;
  readonly store: SqlStore;
}

export class SqlTransaction {
  readonly #store: SqlStore;
  readonly #isolation: IsolationLevel | undefined;
  #open: OpenSnapshot | undefined;
  #ingests: Promise<unknown> | undefined = undefined;
  #ending: "commit" | "rollback" | undefined = undefined;

  /** @internal */
  constructor(store: SqlStore, isolation: IsolationLevel | undefined) {
    this.#store = store;
    this.#isolation = isolation;
  }

  /**
   * The snapshot is taken at the first statement, so that an idle transaction holds nothing.
   *
   * @internal
   */
  get snapshot(): OpenSnapshot {
    this.#open ??= {
      tx: this.#store.begin({ isolation: this.#isolation }),
      written: new Set(),
      store: this.#store,
    };
    // The first statement may have begun before the rollback.
    if (this.#ending === "rollback") this.#open.tx.rollback();
    return this.#open;
  }

  /** Undefined before the first statement. @internal */
  get openTx(): OpenTransaction | undefined {
    return this.#open?.tx;
  }

  /** @throws KhonsuError such as `KHONSU_SERIALIZATION_FAILURE` if the commit is bound to fail */
  async validate(): Promise<void> {
    await this.#open?.tx.validate?.();
  }

  /** @throws KhonsuError such as `KHONSU_WRITE_CONFLICT`; nothing is committed then */
  async commit(): Promise<void> {
    // The source of an ingest may stall, so a rollback still takes effect meanwhile.
    if (this.#ingests !== undefined) await this.#ingests;
    this.#ending ??= "commit";
    await inOrder({ transaction: this }, async () => {
      // Without a snapshot there is nothing to commit, and a later statement must fail.
      if (this.#open === undefined) this.#ending = "rollback";
      await this.#open?.tx.commit();
    });
  }

  /** @internal */
  commitAfter(ingest: Promise<unknown>): void {
    const all = Promise.allSettled([this.#ingests, ingest]).then(() => {
      if (this.#ingests === all) this.#ingests = undefined;
    });
    this.#ingests = all;
  }

  async rollback(): Promise<void> {
    this.#ending ??= "rollback";
    if (this.#ending === "rollback") this.#open?.tx.rollback();
  }
}
