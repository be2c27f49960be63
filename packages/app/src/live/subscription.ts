/**
 * Keeps the results of a query function current for one caller, as a live query of the store. A subscription
 * has one _part_ for each set of arguments. All parts run in one transaction, so the pages of a list always
 * show one snapshot.
 */
import { isKhonsuError, type LiveQuery, type TransactionContext } from "@khonsu/core";
import { type Caller, checkAccess, validArguments } from "../admission.ts";
import { CallError } from "../errors.ts";
import { type Call, failureReply, isOutage, runBody, UNAVAILABLE } from "../execution/call.ts";
import { errorReply } from "../reply.ts";
import type { QuerySource } from "./query-source.ts";
import type { WatchListener, WatchRequest } from "./watch.ts";

/** The minimum time between two runs in milliseconds, so that a hot row does not make them fill the node. */
const RERUN_MS = 50;

export class Subscription {
  readonly #request: WatchRequest;
  readonly #listener: WatchListener;
  #source: QuerySource;
  #caller: Caller;
  #run: QueryRun | undefined = undefined;
  /** The replies that the listener has; undefined until it has been called. */
  #sent: readonly string[] | undefined = undefined;
  /** They wait for the next replies. */
  #waiting: (() => void)[] = [];

  constructor(source: QuerySource, caller: Caller, request: WatchRequest, listener: WatchListener) {
    this.#source = source;
    this.#caller = caller;
    this.#request = request;
    this.#listener = listener;
  }

  /** Also replaces the running query. The next replies include every commit that was acknowledged before. */
  start(source = this.#source, caller = this.#caller): void {
    this.#source.onClose.delete(this.#onClose);
    this.#source = source;
    this.#caller = caller;
    source.onClose.add(this.#onClose);
    this.#run?.stop();
    const run = new QueryRun(source, this.#listener, (replies) => this.#deliver(replies));
    this.#run = run;
    void run.follow(caller, this.#request).then((reply) => {
      if (reply !== undefined && this.#run === run) this.end(reply);
    });
  }

  /** Resolves once the listener has replies that include every commit that was acknowledged before. */
  async catchUp(): Promise<void> {
    const run = this.#run;
    if (run === undefined || (await run.isCurrent()) || this.#run === undefined) return;
    const delivered = new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.start();
    return delivered;
  }

  end(reply: string): void {
    if (this.#run === undefined) return;
    this.stop();
    this.#listener.onEnd(reply);
  }

  stop(): void {
    this.#source.onClose.delete(this.#onClose);
    this.#run?.stop();
    this.#run = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  readonly #onClose = (): void => this.end(UNAVAILABLE);

  /** @param replies undefined if the query waits in `retry`, so that nobody waits for it */
  #deliver(replies = this.#sent ?? this.#request.parts.map(() => "")): void {
    const sent = this.#sent;
    const changed = replies.map((reply, i) => (reply === sent?.[i] ? "" : reply));
    this.#sent = replies;
    if (sent === undefined || changed.some((reply) => reply !== "")) this.#listener.onReplies(changed);
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

/** One live query of the store, for one version of the app and one token. */
class QueryRun {
  readonly #source: QuerySource;
  readonly #listener: WatchListener;
  readonly #deliver: (replies: readonly string[] | undefined) => void;
  #query: LiveQuery<readonly string[]> | undefined = undefined;
  /** False from the start of a run until its replies are delivered. */
  #isDelivered = false;
  #isStopped = false;

  constructor(source: QuerySource, listener: WatchListener, deliver: (replies?: readonly string[]) => void) {
    this.#source = source;
    this.#listener = listener;
    this.#deliver = deliver;
  }

  /** Resolves with the error reply that ends the subscription; undefined if the results will not change. */
  async follow(caller: Caller, request: WatchRequest): Promise<string | undefined> {
    const { environment, store } = this.#source;
    try {
      const calls = await this.#admit(caller, request);
      if (this.#source.isClosed) return UNAVAILABLE;
      if (this.#isStopped) return undefined;
      this.#query = store.live((tx) => this.#runParts(calls, tx), {
        interval: RERUN_MS,
        onConnectionChange: (connected) => this.#isStopped || this.#listener.onConnectionChange(connected),
      });
      for await (const replies of this.#query) {
        if (this.#isStopped) break;
        this.#isDelivered = true;
        this.#deliver(replies);
        await this.#listener.ready?.();
      }
      return undefined;
    } catch (error) {
      if (this.#isStopped) return undefined;
      if (error instanceof CallError) return errorReply(error);
      return isOutage(error) ? UNAVAILABLE : failureReply(request.name, error, environment);
    }
  }

  async isCurrent(): Promise<boolean> {
    return this.#isDelivered && this.#query!.isCurrent();
  }

  stop(): void {
    this.#isStopped = true;
    void this.#query?.return();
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
    const calls = parts.map((args) => {
      const takeArguments = () => validArguments(name, definition, args || undefined, environment);
      return { name, definition, tables: app.tables, user, takeArguments, outcome: undefined };
    });
    for (const { takeArguments } of calls) await takeArguments();
    return calls;
  }

  async #runParts(calls: readonly Call[], tx: TransactionContext): Promise<readonly string[]> {
    const { limits, runtime } = this.#source.environment;
    this.#isDelivered = false;
    let cancel = (): void => {};
    const timeout = new Promise<never>((_, reject) => {
      const message = () => `${calls[0]!.name} did not finish within ${limits.timeoutMs} ms`;
      cancel = runtime.schedule(limits.timeoutMs, () => reject(new CallError("KHONSU_TIMEOUT", message())));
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
      if (isRetry && !this.#isStopped) this.#deliver(undefined);
      if (isRetry || this.#isStopped || isOutage(error) || (isKhonsuError(error) && error.retryable))
        throw error;
      return failureReply(call.name, error, environment);
    });
  }
}
