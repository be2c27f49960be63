/**
 * AP-16: drops the long replies that their callers have confirmed. A confirmation is only a hint: a reply
 * whose confirmation is lost or forgotten stays until it expires.
 */
import type { TransactionContext } from "@khonsu/core";
import { type AppStore, SERIALIZABLE } from "./call.ts";
import type { Environment } from "./environment.ts";
import { dropReply, type OutcomeKey, outcomeTableName } from "./outcomes.ts";

const AWAITED_MAX = 10_000;
/** Confirmations collect for this many milliseconds, and then share a commit. */
const DELAY_MS = 500;

export class Confirmations {
  readonly #store: AppStore;
  readonly #environment: Environment;
  /** The routes of the long replies that were sent, by key, oldest first. */
  readonly #awaited = new Map<string, string>();
  readonly #confirmed: OutcomeKey[] = [];
  #cancel: (() => void) | undefined = undefined;

  constructor(store: AppStore, environment: Environment) {
    this.#store = store;
    this.#environment = environment;
  }

  get isIdle(): boolean {
    return this.#awaited.size === 0;
  }

  /** @param outcome has been committed in a row of its own */
  expect({ key, route }: OutcomeKey): void {
    if (this.#awaited.size >= AWAITED_MAX) this.#awaited.delete(this.#awaited.keys().next().value!);
    this.#awaited.set(key, route);
  }

  confirm(key: string): void {
    const route = this.#awaited.get(key);
    if (route === undefined) return;
    this.#awaited.delete(key);
    this.#confirmed.push({ key, route });
    this.#cancel ??= this.#environment.runtime.schedule(DELAY_MS, () => this.#drop());
  }

  close(): void {
    this.#cancel?.();
  }

  /** Each shard commits alone, since a commit of them all would wait for any one that is down. */
  #drop(): void {
    const store = this.#store;
    const byShard = Map.groupBy(this.#confirmed.splice(0), ({ route }) =>
      store.shardOf?.(outcomeTableName(route)),
    );
    const options = { ...SERIALIZABLE, timeout: this.#environment.limits.timeoutMs };
    this.#cancel = undefined;
    for (const outcomes of byShard.values()) {
      const drop = (tx: TransactionContext): void => {
        for (const outcome of outcomes) dropReply(tx, outcome);
      };
      store.transact(drop, options).catch(() => {});
    }
  }
}
