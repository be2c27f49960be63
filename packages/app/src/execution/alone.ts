/** Runs a call as a transaction of its own. Queries always do, and mutations that cannot share one. */
import { isKhonsuError, type TransactionContext } from "@khonsu/core";
import { clusterInternalsOf, offeredInternalsOf } from "@khonsu/core/tables";
import { isAppError } from "../errors.ts";
import { refusal } from "../reply.ts";
import { isPartitionRoute, routeFor } from "../route.ts";
import { runBody } from "./body-run.ts";
import {
  type AppStore,
  type Call,
  failureReply,
  guardedHook,
  IN_DOUBT,
  isInDoubt,
  isOutage,
  SERIALIZABLE,
  UNAVAILABLE,
} from "./call.ts";
import type { Environment } from "./environment.ts";
import { holdPosition } from "./hold-position.ts";
import { OwnRowOutcomes } from "./own-row-outcomes.ts";
import { StuckError } from "./stuck-calls.ts";
import { isolate } from "./supervisor.ts";

export class AloneRunner {
  readonly #store: AppStore;
  readonly #environment: Environment;
  readonly #running = new Set<AbortController>();
  #isClosed = false;

  constructor(store: AppStore, environment: Environment) {
    this.#store = store;
    this.#environment = environment;
  }

  /** Resolves with the reply, and never rejects. A batch must have reserved the call's outcome. */
  async run(call: Call): Promise<string> {
    if (this.#isClosed) return UNAVAILABLE;
    const { supervisor } = this.#environment;
    let thrown: unknown;
    /** Defined while the body runs. */
    let running: TransactionContext | undefined;
    // Its handle ends with it, so branches of a failed body that still run cannot write any more.
    const nested = async (tx: TransactionContext) => {
      const onCommit = tx.onCommit.bind(tx);
      tx.onCommit = (hook) => onCommit(guardedHook(hook, call.name, this.#environment));
      try {
        if (supervisor !== undefined) await isolate(supervisor);
        running = tx;
        const reply = await runBody(call, tx, this.#environment);
        await offeredInternalsOf(tx).finishOperations?.();
        return reply;
      } catch (error) {
        // A nested transaction that the body has left open would replace the error.
        if (isAppError(error) || error instanceof StuckError) thrown = error;
        throw error;
      } finally {
        if (running === tx) running = undefined;
      }
    };
    const body = async (tx: TransactionContext) => {
      thrown = undefined;
      try {
        return await tx.nested(nested);
      } catch (error) {
        // AP-23: it may wait for a later call of the same client.
        if (isKhonsuError(error, "KHONSU_RETRY_OUTSIDE_TRANSACT")) call.position?.release();
        if (!isAppError(error)) throw error;
        // AP-2: the store would pass on an error whose reads it cannot validate, but not such a result.
        return failureReply(call, error, this.#environment);
      }
    };
    const awaitsOwnPromise = () =>
      running !== undefined && offeredInternalsOf(running).isAwaitingStore !== true;
    const endHold = call.position && holdPosition(call.position, awaitsOwnPromise, this.#environment);
    try {
      return await this.#transact(call, body);
    } catch (error) {
      if (isInDoubt(error) || isOutage(error)) return this.#storeFailed(call, error);
      const reply = isKhonsuError(error, "KHONSU_TIMEOUT")
        ? refusal(
            "KHONSU_TIMEOUT",
            `${call.name} did not finish within ${this.#environment.limits.timeoutMs} ms`,
          )
        : failureReply(call, thrown ?? error, this.#environment);
      if (call.outcome === undefined) return reply;
      // AP-7: another attempt with this id may have succeeded, or may still try to.
      return this.#transact(call, () => reply).catch((cause) => this.#storeFailed(call, cause));
    } finally {
      endHold?.();
    }
  }

  /** Ends the calls that are running, since they may wait for a long time. */
  close(): void {
    this.#isClosed = true;
    for (const controller of this.#running) controller.abort();
  }

  /** Commits the reply of `body` together with its writes, unless the call has an outcome already. */
  async #transact(call: Call, body: (tx: TransactionContext) => string | Promise<string>): Promise<string> {
    const { limits, onEvent } = this.#environment;
    const { outcome } = call;
    const controller = new AbortController();
    const readOnly = call.definition.kind === "query";
    // Conflicts are no failure of the function, so only its time limits the retries.
    const bounds = { maxRetries: Number.POSITIVE_INFINITY, timeout: limits.timeoutMs };
    const options = { ...SERIALIZABLE, ...bounds, readOnly, signal: controller.signal };
    let committed: string | undefined;
    this.#running.add(controller);
    try {
      return await this.#store.transact(async (tx) => {
        const { route } = call.definition;
        if (isPartitionRoute(route)) clusterInternalsOf(tx)?.routeTo(routeFor(route, call.args));
        const outcomes = outcome && new OwnRowOutcomes(outcome.route, tx, this.#environment);
        const stored = outcomes && (await outcomes.find(outcome.key));
        if (stored !== undefined) return stored;
        const reply = await body(tx);
        outcomes?.add(outcome!.key, reply);
        tx.onCommit(() => {
          committed = reply;
        });
        return reply;
      }, options);
    } catch (error) {
      if (committed === undefined) throw error;
      // AP-6: only a hook of a nested transaction can fail after the commit.
      onEvent({ kind: "hookFailed", name: call.name, error });
      return committed;
    } finally {
      this.#running.delete(controller);
    }
  }

  #storeFailed({ definition }: Call, error: unknown): string {
    if (!this.#isClosed) this.#environment.onEvent({ kind: "storeFailed", error });
    // AP-57: shards may certify the reads of a query too, but it has nothing to apply.
    return isInDoubt(error) && definition.kind !== "query" ? IN_DOUBT : UNAVAILABLE;
  }
}
