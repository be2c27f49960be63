/** Holds back what needs the codec until it is loaded, and all that follows it, so that the order is kept. */
import { CodecMissing, hasCodec, loadCodec } from "./arrow/on-demand.ts";
import { hasArrowValue, toJsonLater } from "./json.ts";
import type { QueryState } from "./watch/query-state.ts";

/** Runs steps in the order of their arrival, and at once unless one has to wait. */
class Line {
  #last: Promise<unknown> | undefined = undefined;

  get isEmpty(): boolean {
    return this.#last === undefined;
  }

  add<T>(needsCodec: boolean, step: () => T): Promise<T> {
    const result = Promise.all([this.#last, needsCodec && loadCodec()]).then(step);
    const leave = (): void => {
      if (this.#last === last) this.#last = undefined;
    };
    const last = result.then(leave, leave);
    this.#last = last;
    return result;
  }
}

/** The events of one connection. Rounds and the effects of mutations depend on their order. */
export class WaitingMessages {
  readonly #line = new Line();

  /** @param message "" for an event without one */
  pass(message: string, handle: () => void): void {
    const needsCodec = !hasCodec() && hasArrowValue(message);
    if (needsCodec || !this.#line.isEmpty) void this.#line.add(needsCodec, handle);
    else handle();
  }
}

interface SentCall {
  readonly reply: Promise<string>;
  readonly effects: string;
}

/** Stands for a call that may not have been sent yet. Only remote calls wait, and they have no `cause`. */
interface WaitingCall<C extends SentCall> {
  readonly reply: Promise<string>;
  readonly effects: C["effects"] | "absent";
  readonly cause?: undefined;
}

/** The calls of one client, whose mutations must not overtake each other. */
export class WaitingCalls<C extends SentCall> {
  readonly #line = new Line();
  readonly #send: (name: string, args: string | undefined) => C;

  constructor(send: (name: string, args: string | undefined) => C) {
    this.#send = send;
  }

  /** @throws TypeError, KhonsuError if the arguments cannot be encoded */
  call(name: string, args: unknown): C | WaitingCall<C> {
    const json = args === undefined ? undefined : toJsonLater(args);
    const needsCodec = json?.hasArrowValue === true && !hasCodec();
    if (!needsCodec && this.#line.isEmpty) return this.#send(name, json?.text());
    let sent: C | undefined;
    const sending = this.#line.add(needsCodec, () => {
      sent = this.#send(name, json?.text());
    });
    return {
      reply: sending.then(() => sent!.reply),
      get effects() {
        return sent?.effects ?? "absent";
      },
    };
  }
}

interface Started {
  stop(): void;
  loadMore?(): void;
}

/**
 * Starts a subscription at once, or when the codec for its arguments is loaded.
 *
 * @param start encodes the arguments before it does anything else
 * @param listener gets what a late start throws
 */
export function startWithCodec(
  start: () => Started,
  listener: (state: QueryState<never>) => void,
): Required<Started> {
  let started: Started | undefined;
  let isStopped = false;
  try {
    started = start();
  } catch (error) {
    if (!(error instanceof CodecMissing)) throw error;
    void loadCodec().then(() => {
      try {
        if (!isStopped) started = start();
      } catch (late) {
        listener({ status: "error", data: undefined, error: late as Error, connected: true });
      }
    });
  }
  return {
    loadMore: () => started?.loadMore?.(),
    stop() {
      isStopped = true;
      started?.stop();
    },
  };
}
