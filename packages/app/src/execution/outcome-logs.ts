/** The outcome logs of the routes that share a queue, and the removal of their expired rows (AP-8). */
import { timeOfId } from "../call-id.ts";
import { type AppStore, BATCH_RETRIES, SERIALIZABLE } from "./call.ts";
import type { Environment } from "./environment.ts";
import { OutcomeLog } from "./outcome-log.ts";
import { type OutcomeKey, removeOutcomes, windowAt } from "./outcomes.ts";

/** Expired outcomes are removed this many times per retention period. */
const REMOVALS_PER_RETENTION = 12;

export class OutcomeLogs {
  readonly environment: Environment;
  readonly #store: AppStore;
  readonly #logs = new Map<string, OutcomeLog>();
  /** The routes with calls since the last removal. Any other may have moved to another shard's queue. */
  readonly #used = new Set<string>();
  #nextRemovalAt = Number.NEGATIVE_INFINITY;
  /** How far the time in an id has been ahead of the runtime's clock at most. */
  #idOffsetMs = Number.NEGATIVE_INFINITY;

  constructor(store: AppStore, environment: Environment) {
    this.#store = store;
    this.environment = environment;
  }

  of(route: string): OutcomeLog {
    return this.#logs.getOrInsertComputed(route, () => new OutcomeLog(route, this.environment));
  }

  noteCall({ key, route }: OutcomeKey): void {
    this.#used.add(route);
    this.#idOffsetMs = Math.max(this.#idOffsetMs, timeOfId(key) - this.environment.runtime.now());
  }

  get isRemovalDue(): boolean {
    return this.#used.size > 0 && this.environment.runtime.now() >= this.#nextRemovalAt;
  }

  /**
   * Call it between two batches, because each batch reads the thresholds and would conflict with it.
   *
   * @throws the errors of the store
   */
  async removeExpired(): Promise<void> {
    const { limits, runtime, wallClock } = this.environment;
    this.#nextRemovalAt = runtime.now() + limits.retentionMs / REMOVALS_PER_RETENTION;
    // This is more than a batch adds, so the removal catches up under any load.
    const limit = 4 * limits.batchCallsMax;
    // A clock that is ahead would expire the callers' ids, and so make them adopt its time.
    const end = windowAt(Math.min(wallClock(), runtime.now() + this.#idOffsetMs) - limits.retentionMs);
    const options = { ...SERIALIZABLE, maxRetries: BATCH_RETRIES, timeout: limits.timeoutMs };
    const routes = [...this.#used];
    this.#used.clear();
    for (const log of this.#logs.values()) log.forgetBefore(end);
    const removeFrom = async (route: string): Promise<void> => {
      if (!(await this.#store.transact((tx) => removeOutcomes(tx, route, end, limit), options))) return;
      this.#used.add(route);
      this.#nextRemovalAt = Number.NEGATIVE_INFINITY;
    };
    await Promise.all(routes.map(removeFrom));
  }
}
