/**
 * Serves the WebSocket of one client of the app. Its items are handled in order, each as the caller that the
 * last `token` item has named. Replies that are ready together share a message.
 */
import { CallError } from "@khonsu/app";
import {
  errorReply,
  Fields,
  HELLO,
  HELLO_3,
  HELLO_RESPONSE,
  MESSAGE_LENGTH_MAX,
  PART_SEPARATOR,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import {
  ACCOUNT_BYTES_MAX,
  type Backlog,
  IdleTimer,
  type MessageStream,
  NO_HANDLERS,
  NodeFlushScheduler,
  prefixed,
  SendQueue,
} from "@khonsu/transport-connect/internal";
import type { AppRouteOptions } from "./app-route.ts";
import type { CallSource, Identity } from "./callers.ts";
import { argumentsIn, type CallOptions, SocketCalls } from "./socket-calls.ts";
import { SocketLimits } from "./socket-limits.ts";
import { SocketSubscriptions, type SubscriptionOptions } from "./socket-subscriptions.ts";

export interface AppSocketOptions extends Omit<AppRouteOptions, "call">, CallOptions, SubscriptionOptions {}

/** A browser runs the timers of a hidden page once a minute. */
const SILENCE_MS = 150_000;
/** The node reads no further items while this many bytes wait to be sent. */
const UNSENT_BYTES_MAX = 2 ** 20;
const DECODER = new TextDecoder();

export class AppSocket {
  readonly #stream: MessageStream;
  readonly #limits: SocketLimits;
  readonly #forgetWithdrawals: (() => void) | undefined;
  readonly #options: AppSocketOptions;
  readonly #unsent: SendQueue<string>;
  readonly #backlog: Backlog;
  readonly #idleTimer: IdleTimer;
  readonly #subscriptions: SocketSubscriptions;
  readonly #calls: SocketCalls;
  /** Resolved when little is unsent again; undefined unless a query waits for that. */
  #drained: PromiseWithResolvers<void> | undefined = undefined;
  #token: string | undefined = undefined;
  /** An error if the token was refused. Undefined until it has been checked. */
  #identity: Identity | CallError | undefined = undefined;
  /** The items that wait while a token is checked; undefined while none is. */
  #waiting: string[] | undefined = undefined;
  #isPaused = false;
  #version: 1 | 2 | 3 = 1;
  #isEnded = false;

  constructor(stream: MessageStream, source: CallSource, backlog: Backlog, options: AppSocketOptions) {
    this.#stream = stream;
    this.#limits = new SocketLimits(source, options, systemRuntime);
    this.#options = options;
    this.#backlog = backlog;
    this.#unsent = new SendQueue({
      frameBytes: MESSAGE_LENGTH_MAX,
      scheduler: new NodeFlushScheduler(),
      write: (items) => stream.write(prefixed(Buffer.from(items.join("\n")))),
      onSent: () => this.#regulate(),
    });
    const sink = {
      send: (item: string) => this.#send(item),
      ready: () => this.#ready(),
      onResult: () => backlog.update(),
    };
    this.#subscriptions = new SocketSubscriptions(options, sink);
    this.#forgetWithdrawals = options.users?.onWithdrawal(() => this.#subscriptions.checkOwner());
    const queuedBytesMax = Math.min(ACCOUNT_BYTES_MAX, options.unsentBytesMax / 2);
    this.#calls = new SocketCalls(
      options,
      this.#subscriptions.mutations,
      this.#subscriptions.send,
      () => this.#unsent.bytes < queuedBytesMax,
    );
    // While the client is behind, the results of its subscriptions wait for it too.
    backlog.include((writtenBytes) => {
      const { bytes } = this.#unsent;
      return writtenBytes + bytes > UNSENT_BYTES_MAX ? bytes + this.#subscriptions.resultBytes : bytes;
    });
    this.#idleTimer = new IdleTimer(systemRuntime, SILENCE_MS, () => this.#end());
    this.#idleTimer.begin();
    stream.handlers = {
      onMessage: (message) => this.#receive(DECODER.decode(message)),
      onDrain: () => this.#unsent.resume(),
      onEnd: () => this.#end(),
    };
  }

  #receive(message: string): void {
    this.#subscriptions.heardAt = systemRuntime.now();
    // A message is handled without a pause, so its length bounds the delay for other clients.
    if (message.length > MESSAGE_LENGTH_MAX && message.includes("\n")) this.#end();
    else if (this.#waiting !== undefined) this.#waiting = this.#waiting.concat(message.split("\n"));
    else if (this.#isIdentified()) this.#handle(message.split("\n"));
    else void this.#identifyFor(message.split("\n"));
    this.#idleTimer.begin();
    this.#regulate();
  }

  /** A refused token is checked again, since the issuer's keys may have been unavailable. */
  #isIdentified(): boolean {
    return this.#identity !== undefined && !(this.#identity instanceof CallError) && this.#identity.isValid();
  }

  async #identifyFor(items: string[]): Promise<void> {
    this.#waiting = items;
    try {
      while (this.#waiting.length > 0 && !this.#isEnded) {
        if (this.#waiting[0]!.startsWith("token "))
          this.#token = this.#waiting.shift()!.slice(6) || undefined;
        this.#identity = await this.#limits.identify(this.#token);
        if (!(this.#identity instanceof CallError)) this.#setOwner(this.#identity);
        const next = this.#waiting.findIndex((item) => item.startsWith("token "));
        this.#handle(this.#waiting.splice(0, next < 0 ? this.#waiting.length : next));
      }
    } catch {
      this.#end();
    }
    this.#waiting = undefined;
    this.#subscriptions.checkOwner();
    this.#regulate();
  }

  #setOwner(identity: Identity): void {
    this.#subscriptions.setOwner(identity);
    if (identity.account !== undefined) this.#backlog.chargeTo(identity.account);
  }

  #handle(items: string[]): void {
    const startedAt = systemRuntime.now();
    for (let i = 0; i < items.length && !this.#isEnded; i++) {
      const fields = new Fields(items[i]!);
      switch (fields.next()) {
        case "call":
          this.#calls.call(fields, this.#caller, startedAt);
          break;
        case "confirm":
          this.#calls.confirm(fields, this.#identity!);
          break;
        case "resume":
          this.#calls.resume();
          break;
        case "watch":
          this.#watch(fields);
          break;
        case "unwatch":
          this.#subscriptions.remove(fields.next());
          break;
        case "token":
          if (items[i] === "token") this.#end();
          else void this.#identifyFor(items.slice(i));
          return;
        case "ping":
          this.#ping(items[i]!);
          break;
        default:
          this.#end();
      }
    }
  }

  /** A client's first two pings name its version of the items. They are not limited like the others. */
  #ping(item: string): void {
    if (item === HELLO && this.#version === 1) {
      this.#version = 2;
      this.#send(HELLO_RESPONSE);
    } else if (item === HELLO_3 && this.#version === 2) this.#version = 3;
    else if (this.#limits.admitsPing()) this.#send("pong");
  }

  /** The client's identity, or the error with which its calls and subscriptions are refused. */
  get #caller(): Identity | CallError {
    if (this.#version === 3) return this.#identity!;
    const message = "Cannot serve the client: it is of a release before 0.5.0. Upgrade it";
    return new CallError("KHONSU_PROTOCOL_VERSION", message);
  }

  #watch(fields: Fields): void {
    const [number, name] = [fields.next(), fields.next()];
    try {
      const caller = this.#caller;
      if (caller instanceof CallError) throw caller;
      this.#subscriptions.add(number, {
        name,
        parts: (argumentsIn(fields, this.#options) ?? "").split(PART_SEPARATOR),
      });
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      this.#subscriptions.remove(number);
      this.#send(`end ${number} ${errorReply(error)}`);
    }
  }

  #send(item: string): void {
    this.#unsent.put(item, item.length + 1);
    this.#backlog.update();
  }

  #ready(): Promise<void> | undefined {
    if (this.#unsent.bytes > UNSENT_BYTES_MAX) this.#drained ??= Promise.withResolvers();
    return this.#drained?.promise;
  }

  #regulate(): void {
    if (this.#unsent.bytes <= UNSENT_BYTES_MAX) {
      this.#drained?.resolve();
      this.#drained = undefined;
    }
    this.#backlog.update();
    const isFull = this.#waiting !== undefined || this.#unsent.bytes > UNSENT_BYTES_MAX;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.#stream.pause();
    else this.#stream.resume();
  }

  #end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#idleTimer.stop();
    this.#forgetWithdrawals?.();
    this.#subscriptions.close();
    this.#unsent.end();
    this.#stream.handlers = NO_HANDLERS;
    this.#stream.end();
  }
}
