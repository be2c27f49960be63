/**
 * The runs of one live query in a cluster. The first attempt is strict, so that it includes every commit
 * that was acknowledged before. Later ones read a snapshot at or after the change that the session has seen.
 * They never conflict with writers, and never delay them.
 */
import type { TransactOptions } from "@khonsu/core";
import { type AbortScope, awaitChange, type LiveHost } from "@khonsu/core/transactions";
import { ClusterError } from "../../errors.ts";
import { backoff } from "../../time/pause.ts";
import { ClusterAttempts } from "../attempts.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { ClusterTransaction } from "../cluster-transaction.ts";
import { noteSilence, RECONNECT_MAX_MS, RECONNECT_MIN_MS, ShardWait } from "./shard-wait.ts";

export class LiveAttempts extends ClusterAttempts implements LiveHost<ClusterState, ClusterTransaction> {
  /**
   * A request cannot be cancelled, so successive runs share the requests to shards whose reads are unchanged.
   */
  #waits = new Map<number, ShardWait>();
  #hasRead = false;
  #hasResponded = true;
  #report: () => void = () => {};

  override begin(options: TransactOptions): ClusterState {
    const state = this.host.begin({ ...options, consistency: this.#hasRead ? "snapshot" : "strict" }, true);
    const onSilence = (): void => {
      // An attempt that has ended may have left a request behind.
      if (state.status === "open" || state.status === "committing") this.#setResponded(false);
    };
    state.onWait = (response) => noteSilence(this.runtime, response, onSilence);
    return state;
  }

  override async commit(
    state: ClusterState,
    abort: AbortScope | undefined,
  ): ReturnType<ClusterAttempts["commit"]> {
    const timestamp = await this.host.commit(state, abort);
    this.#hasRead = true;
    this.#setResponded(true);
    return timestamp;
  }

  override isConflict(error: unknown): boolean {
    if (!(error instanceof ClusterError)) return false;
    const isOutage = error.code === "KHONSU_UNAVAILABLE";
    if (isOutage) this.#setResponded(false);
    if (error.code === "KHONSU_SERIALIZATION_FAILURE") this.#hasRead = true;
    return isOutage || error.retryable;
  }

  override pauseBefore(retry: number): number {
    return backoff(this.runtime, retry, this.#hasResponded ? 1 : RECONNECT_MIN_MS, RECONNECT_MAX_MS);
  }

  override waitForChange(state: ClusterState, abort: AbortScope | undefined): Promise<void> {
    this.#setResponded(true);
    return awaitChange(this, state, abort);
  }

  watchReads(state: ClusterState, onChange: () => void): (() => void) | undefined {
    const waits = new Map<number, ShardWait>();
    for (const [shard, validation] of state.validations()) {
      const open = this.#waits.get(shard);
      const isAdopted = open?.adopt(validation) === true;
      waits.set(shard, isAdopted ? open : new ShardWait(this.host, shard, validation, () => this.#report()));
    }
    this.#waits = waits;
    if (waits.size === 0) return undefined;
    for (const wait of waits.values()) wait.onChange = onChange;
    return () => {
      for (const wait of waits.values()) if (wait.onChange === onChange) wait.onChange = undefined;
    };
  }

  async validateReads(): Promise<boolean> {
    const verdicts = await Promise.all(Array.from(this.#waits.values(), (wait) => wait.isValid()));
    return !verdicts.includes(false);
  }

  watchConnection(listener: (connected: boolean) => void): () => void {
    const { connection } = this.host;
    this.#report = () => {
      const areReachable = [...this.#waits.values()].every((wait) => wait.isReachable || wait.isOver);
      listener(this.#hasResponded && areReachable && connection?.isConnected !== false);
    };
    const unwatch = connection?.watch(() => this.#report());
    this.#report();
    return () => {
      unwatch?.();
      this.#report = () => {};
    };
  }

  #setResponded(hasResponded: boolean): void {
    this.#hasResponded = hasResponded;
    this.#report();
  }
}
