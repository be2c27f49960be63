/**
 * A query function that one caller follows, across versions of the app and renewed tokens. It holds its
 * newest result. The client's other subscriptions decide with it when it runs, and when that result is sent.
 *
 * AP-56: while the store cannot serve it, it is stale. It then takes no part in the rounds, so that neither
 * the others nor the replies to mutations wait for it.
 */
import type { Caller } from "../execution/admission.ts";
import { UNAVAILABLE } from "../execution/call.ts";
import { abbreviated } from "../watch/shared-start.ts";
import type { WatchListener, WatchRequest } from "../watch/watch.ts";
import { type QueryResult, QueryRun } from "./query-run.ts";
import type { QuerySource } from "./query-source.ts";

export interface SubscriptionTarget {
  readonly source: QuerySource;
  readonly caller: Caller;
  readonly request: WatchRequest;
}

/** "lagging": it is served again, but its result may lack mutations that have had their replies. */
type SubscriptionState = "current" | "stale" | "lagging";

export class Subscription {
  state: SubscriptionState = "current";
  /** Undefined until the first run has ended, and once the subscription has. */
  result: QueryResult | "waits" | undefined = undefined;
  /** Whether the query has to run again. */
  isDue = false;
  #target: SubscriptionTarget;
  #isRetargeted = false;
  readonly #listener: WatchListener;
  readonly #onEvent: (isUrgent: boolean) => void;
  /** Undefined once the subscription has ended. */
  #run: QueryRun | undefined = undefined;
  /** Defined until the present run has a result, or waits in `retry`. */
  #running: PromiseWithResolvers<void> | undefined = undefined;
  /** The replies that the listener has; undefined until it has been called. */
  #sent: readonly string[] | undefined = undefined;
  /** Whether the listener has had no result since it was told of an outage. */
  #isShownStale = false;

  /** @param onEvent called when it has become due, or has a result that `run` has not asked for */
  constructor(target: SubscriptionTarget, listener: WatchListener, onEvent: (isUrgent: boolean) => void) {
    this.#target = target;
    this.#listener = listener;
    this.#onEvent = onEvent;
    this.#start();
  }

  get name(): string {
    return this.#target.request.name;
  }

  /** Undefined unless the first run is in progress. */
  get firstRun(): Promise<void> | undefined {
    return this.result === undefined ? this.#running?.promise : undefined;
  }

  /** Its next result is for another version, token or list of parts. */
  retarget(changes: Partial<SubscriptionTarget>): void {
    if (this.#run === undefined) return;
    this.#target.source.onClose.delete(this.#onClose);
    this.#target = { ...this.#target, ...changes };
    this.#target.source.onClose.add(this.#onClose);
    if (this.result === undefined || this.state === "stale") this.#start();
    else {
      this.#isRetargeted = this.isDue = true;
      this.#onEvent(true);
    }
  }

  /**
   * Resolves once there is a new result, or it is stale. Call it only after the first.
   * @param isStrict whether that has to include every commit that was acknowledged before
   */
  run(isStrict: boolean): Promise<void> | undefined {
    if (this.#run === undefined) return undefined;
    this.isDue = false;
    if (isStrict || this.#isRetargeted) this.#start();
    else if (this.result !== "waits") {
      this.#running = Promise.withResolvers();
      this.#run.runAgain();
    }
    return this.#running?.promise;
  }

  /** Whether its result includes every commit that was acknowledged before. */
  async isCurrent(): Promise<boolean> {
    return this.#run === undefined || (this.result !== "waits" && !this.isDue && this.#run.isCurrent());
  }

  /** Passes the replies that differ from the last ones to the listener. */
  send(result: QueryResult | "waits"): void {
    if (this.#run === undefined || this.state !== "current") return;
    const sent = this.#sent;
    const replies =
      result === "waits" ? this.#target.request.parts.map((_, i) => sent?.[i] ?? "") : result.replies;
    const changed = replies.map((reply, i) => (reply === sent?.[i] ? "" : reply));
    const last = (sent?.length ?? 0) - 1;
    if (this.#listener.takesAbbreviations && last >= 0 && last < replies.length - 1 && changed[last] !== "")
      changed[last] = abbreviated(replies[last]!, sent![last]!);
    this.#sent = replies;
    const mustTell = this.#isShownStale || sent?.length !== replies.length;
    this.#isShownStale = false;
    if (mustTell || changed.some((reply) => reply !== "")) this.#listener.onReplies(changed);
  }

  end(reply: string): void {
    if (this.#run === undefined) return;
    this.stop();
    this.#listener.onEnd(reply);
  }

  stop(): void {
    this.#target.source.onClose.delete(this.#onClose);
    this.#run?.stop();
    this.#running?.resolve();
    this.#run = this.#running = this.result = undefined;
    this.isDue = false;
  }

  #start(): void {
    const { caller, request, source } = this.#target;
    const listener = this.#listener;
    source.onClose.add(this.#onClose);
    this.#isRetargeted = false;
    this.#running ??= Promise.withResolvers();
    this.#run?.stop();
    this.#run = new QueryRun(source, caller, request, {
      onResult: (result) => this.#onResult(result),
      onChange: () => this.#onChange(),
      onEnd: (reply) => this.end(reply),
      onConnectionChange: (connected) => this.#onConnectionChange(connected),
      onFailure: (error) => listener.onFailure?.(error),
    });
  }

  #onChange(): void {
    this.isDue = true;
    if (this.state !== "stale") this.#onEvent(false);
    // After a change the store no longer waits for the shard, so only a run can notice its return.
    else if (this.#running === undefined) void this.run(false);
  }

  #onResult(result: QueryResult | "waits"): void {
    const length =
      result === "waits" ? undefined : result.replies.reduce((sum, each) => sum + each.length, 0);
    const refusal = length === undefined ? undefined : this.#listener.admitResult?.(length);
    if (refusal !== undefined) {
      this.end(refusal);
      return;
    }
    const isExpected = this.result !== undefined && (this.#running !== undefined || result === this.result);
    this.result = result;
    this.#running?.resolve();
    this.#running = undefined;
    if (this.state === "stale") this.#rejoin();
    else if (!isExpected) this.#onEvent(true);
  }

  #onConnectionChange(connected: boolean): void {
    if (connected) this.#rejoin();
    else this.#leaveRounds();
  }

  #leaveRounds(): void {
    this.state = "stale";
    this.#isShownStale = true;
    // The run continues, but no round waits for it.
    this.#running?.resolve();
    this.#listener.onConnectionChange(false);
    // A new run may do without the shard, as one does that takes another copy of a table (PT-16).
    if (this.#running === undefined) void this.run(true);
  }

  #rejoin(): void {
    if (this.state !== "stale" || !this.#run?.isConnected || this.#running !== undefined) return;
    this.state = "lagging";
    this.#onEvent(true);
  }

  readonly #onClose = (): void => this.end(UNAVAILABLE);
}
