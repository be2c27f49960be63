/**
 * AP-18: one live query of the store, for one version of the app and one token. It has one _part_ for each
 * set of arguments. All parts run in one transaction, so the pages of a list always show one snapshot.
 */
import { isKhonsuError, type TransactionContext } from "@khonsu/core";
import type { SteppedQuery } from "@khonsu/core/internal";
import { clusterInternalsOf } from "@khonsu/core/tables";
import { CallError } from "../errors.ts";
import { type Caller, checkAccess, validArguments } from "../execution/admission.ts";
import { runBody } from "../execution/body-run.ts";
import { type Call, failureReply, isOutage, UNAVAILABLE } from "../execution/call.ts";
import { StuckError } from "../execution/stuck-calls.ts";
import { isolate } from "../execution/supervisor.ts";
import { errorReply } from "../reply.ts";
import { isPartitionRoute, routeFor } from "../route.ts";
import type { WatchListener, WatchRequest } from "../watch/watch.ts";
import type { QuerySource } from "./query-source.ts";

export interface QueryResult {
  readonly replies: readonly string[];
  /** The timestamp of the snapshot. */
  readonly at: number;
}

/** It is not called after `stop`. */
export interface RunListener
  extends Pick<Required<WatchListener>, "onConnectionChange" | "onEnd" | "onFailure"> {
  /** @param result "waits" if the query waits in `retry`. It then runs again automatically. */
  onResult(result: QueryResult | "waits"): void;
  /** What the last run has read may have changed. */
  onChange(): void;
}

export class QueryRun {
  readonly #source: QuerySource;
  readonly #name: string;
  readonly #listener: RunListener;
  #query: SteppedQuery<readonly string[]> | undefined = undefined;
  #at = 0;
  #runCount = 0;
  #isStopped = false;
  #isConnected = true;

  /** Begins the first run, which includes every commit that was acknowledged before. */
  constructor(source: QuerySource, caller: Caller, request: WatchRequest, listener: RunListener) {
    this.#source = source;
    this.#name = request.name;
    this.#listener = listener;
    this.#start(caller, request).catch((error) => this.#fail(error));
  }

  /** Whether the store serves it. */
  get isConnected(): boolean {
    return this.#isConnected;
  }

  /** Call it only after a result. Queries of one store that do so in the same turn read the same snapshot. */
  runAgain(): void {
    this.#query!.outdate();
    this.#run().catch((error) => this.#fail(error));
  }

  /** Whether the last result includes every commit that was acknowledged before. */
  isCurrent(): Promise<boolean> {
    return this.#query!.isCurrent();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#query?.return();
  }

  async #start(caller: Caller, request: WatchRequest): Promise<void> {
    const calls = await this.#admit(caller, request);
    if (this.#isStopped) return;
    if (this.#source.isClosed) return this.#listener.onEnd(UNAVAILABLE);
    this.#query = this.#source.store.live((tx) => this.#runParts(calls, tx), {
      onConnectionChange: (connected) => {
        this.#isConnected = connected;
        if (!this.#isStopped) this.#listener.onConnectionChange(connected);
      },
    }) as SteppedQuery<readonly string[]>;
    await this.#run();
  }

  async #run(): Promise<void> {
    const number = ++this.#runCount;
    const { done, value: replies } = await this.#query!.next();
    if (this.#isStopped) return;
    // The store has been closed.
    if (done) return this.#listener.onEnd(UNAVAILABLE);
    this.#listener.onResult({ replies, at: this.#at });
    await this.#query!.changed();
    if (!this.#isStopped && number === this.#runCount) this.#listener.onChange();
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    const failed = { name: this.#name, onFailure: this.#listener.onFailure };
    if (error instanceof CallError) this.#listener.onEnd(errorReply(error));
    else
      this.#listener.onEnd(
        isOutage(error) ? UNAVAILABLE : failureReply(failed, error, this.#source.environment),
      );
  }

  /** AP-1. @throws CallError; the error of the validator */
  async #admit(caller: Caller, { name, parts }: WatchRequest): Promise<Call[]> {
    const { app, environment } = this.#source;
    const definition = Object.hasOwn(app.functions, name) ? app.functions[name] : undefined;
    if (definition?.kind !== "query")
      throw new CallError(
        "KHONSU_FUNCTION_UNKNOWN",
        `There is no query ${JSON.stringify(name.slice(0, 128))}`,
      );
    checkAccess(name, definition, caller);
    const user = caller.kind === "user" ? caller.user : undefined;
    const { onFailure } = this.#listener;
    const shared = {
      name,
      definition,
      tables: app.tables,
      jobs: undefined,
      isJob: false,
      user,
      onFailure,
      outcome: undefined,
      position: undefined,
    };
    const calls = parts.map((args) => ({
      ...shared,
      id: args,
      args,
      takeArguments: () => validArguments(name, definition, args || undefined, environment),
    }));
    await Promise.all(
      calls.map(
        async (call) => environment.validations?.run(call, call.takeArguments) ?? call.takeArguments(),
      ),
    );
    return calls;
  }

  async #runParts(calls: readonly Call[], tx: TransactionContext): Promise<readonly string[]> {
    const { limits, runtime, supervisor } = this.#source.environment;
    this.#source.onRun?.(this.#name);
    const { route } = calls[0]!.definition;
    // A copied table is then read beside the route, as in a call.
    if (isPartitionRoute(route))
      clusterInternalsOf(tx)?.routeTo(routeFor(route, calls[0]!.args || undefined));
    tx.onCommit((at) => {
      this.#at = at;
    });
    if (supervisor !== undefined) await isolate(supervisor);
    let cancel = (): void => {};
    const timeout = new Promise<never>((_, reject) => {
      const message = () => `${this.#name} did not finish within ${limits.timeoutMs} ms`;
      const arm = (): void => {
        // A shard that is down is no fault of the query, and the store tries it again.
        cancel = runtime.schedule(limits.timeoutMs, () =>
          this.#isConnected ? reject(new CallError("KHONSU_TIMEOUT", message())) : arm(),
        );
      };
      arm();
    });
    try {
      const replies: string[] = [];
      for (const call of calls) replies.push(await Promise.race([this.#runPart(call, tx), timeout]));
      return replies;
    } finally {
      cancel();
    }
  }

  /** The error of a body is a result like any other: it stays until the data that caused it changes. */
  #runPart(call: Call, tx: TransactionContext): Promise<string> {
    const { environment } = this.#source;
    return runBody(call, tx, environment).catch((error) => {
      const isRetry = isKhonsuError(error, "KHONSU_RETRY_OUTSIDE_TRANSACT");
      if (isRetry && !this.#isStopped) this.#listener.onResult("waits");
      if (error instanceof StuckError) throw error;
      if (isRetry || this.#isStopped || isOutage(error) || (isKhonsuError(error) && error.retryable))
        throw error;
      return failureReply(call, error, environment);
    });
  }
}
