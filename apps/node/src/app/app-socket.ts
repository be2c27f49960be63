/**
 * Serves the WebSocket of one client of the app. Its items are handled in order, each as the caller that the
 * last `token` item has named. Replies that are ready together share a message.
 */
import { CallError, type RunningApp } from "@khonsu/app";
import {
  errorCodeOf,
  errorReply,
  Fields,
  isLargerThan,
  MESSAGE_LENGTH_MAX,
  PART_SEPARATOR,
} from "@khonsu/app/internal";
import { systemRuntime } from "@khonsu/core";
import {
  type ConnectionInfo,
  IdleTimer,
  type MessageStream,
  NO_HANDLERS,
  NodeFlushScheduler,
  prefixed,
  SendQueue,
} from "@khonsu/transport-connect/internal";
import { type AppRouteOptions, argumentsTooLarge } from "./app-route.ts";
import type { Identity } from "./callers.ts";
import { SocketLimits } from "./socket-limits.ts";
import { SocketSubscriptions, type SubscriptionOptions } from "./socket-subscriptions.ts";

export interface AppSocketOptions extends AppRouteOptions, SubscriptionOptions {
  readonly confirm: RunningApp["confirm"];
  readonly isMutation: (name: string) => boolean;
}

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
  readonly #idleTimer: IdleTimer;
  readonly #subscriptions: SocketSubscriptions;
  /** Resolved when little is unsent again; undefined unless a query waits for that. */
  #drained: PromiseWithResolvers<void> | undefined = undefined;
  #token: string | undefined = undefined;
  /** An error if the token was refused. Undefined until it has been checked. */
  #identity: Identity | CallError | undefined = undefined;
  /** The items that wait while a token is checked; undefined while none is. */
  #waiting: string[] | undefined = undefined;
  /** The replies that may still be confirmed. Without this bound, confirmations would escape the limits. */
  #unconfirmedCount = 0;
  #isPaused = false;
  #isEnded = false;

  constructor(stream: MessageStream, connection: ConnectionInfo, options: AppSocketOptions) {
    this.#stream = stream;
    this.#limits = new SocketLimits(connection, options, systemRuntime);
    this.#options = options;
    this.#unsent = new SendQueue({
      frameBytes: MESSAGE_LENGTH_MAX,
      scheduler: new NodeFlushScheduler(),
      write: (items) => stream.write(prefixed(Buffer.from(items.join("\n")))),
      onSent: () => this.#regulate(),
    });
    const sink = { send: (item: string) => this.#send(item), ready: () => this.#ready() };
    this.#subscriptions = new SocketSubscriptions(options, sink);
    this.#forgetWithdrawals = options.users?.onWithdrawal(() => this.#subscriptions.checkOwner());
    this.#idleTimer = new IdleTimer(systemRuntime, SILENCE_MS, () => this.#end());
    this.#idleTimer.begin();
    stream.handlers = {
      onMessage: (message) => this.#receive(DECODER.decode(message)),
      onDrain: () => this.#unsent.resume(),
      onEnd: () => this.#end(),
    };
  }

  #receive(message: string): void {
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
        if (!(this.#identity instanceof CallError)) this.#subscriptions.setOwner(this.#identity);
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

  #handle(items: string[]): void {
    const startedAt = systemRuntime.now();
    for (let i = 0; i < items.length && !this.#isEnded; i++) {
      const fields = new Fields(items[i]!);
      switch (fields.next()) {
        case "call":
          void this.#call(fields, startedAt);
          break;
        case "confirm":
          this.#confirm(fields);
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
          if (this.#limits.admitsPing()) this.#send("pong");
          break;
        default:
          this.#end();
      }
    }
  }

  async #call(fields: Fields, startedAt: number): Promise<void> {
    const { call, isMutation, limits, onReply } = this.#options;
    const [number, id, name] = [fields.next(), fields.next(), fields.next()];
    let reply: string;
    let open: Disposable | undefined;
    try {
      const { account, caller } = this.#admitted();
      if (account !== undefined) open = limits.admit(account);
      reply = await call({ name, args: this.#argumentsIn(fields), caller, id });
      this.#unconfirmedCount++;
      if (!this.#subscriptions.isEmpty && isMutation(name)) await this.#subscriptions.catchUp();
    } catch (error) {
      if (!(error instanceof CallError)) return this.#end();
      reply = errorReply(error);
    } finally {
      open?.[Symbol.dispose]();
    }
    onReply(name, errorCodeOf(reply), systemRuntime.now() - startedAt);
    this.#send(`reply ${number} ${reply}`);
  }

  #watch(fields: Fields): void {
    const [number, name] = [fields.next(), fields.next()];
    try {
      this.#admitted();
      this.#subscriptions.add(number, {
        name,
        parts: (this.#argumentsIn(fields) ?? "").split(PART_SEPARATOR),
      });
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      this.#send(`end ${number} ${errorReply(error)}`);
    }
  }

  #confirm(fields: Fields): void {
    const identity = this.#identity!;
    if (identity instanceof CallError || this.#unconfirmedCount === 0) return;
    this.#unconfirmedCount--;
    this.#options.confirm({ id: fields.next(), name: fields.next(), caller: identity.caller });
  }

  /** @throws CallError */
  #admitted(): Identity {
    if (this.#identity instanceof CallError) throw this.#identity;
    return this.#identity!;
  }

  /** @throws CallError `KHONSU_FRAME_TOO_LARGE` */
  #argumentsIn(fields: Fields): string | undefined {
    const { settings } = this.#options;
    const args = fields.rest();
    if (isLargerThan(args, settings.argumentBytes)) throw argumentsTooLarge(settings);
    return args === "" ? undefined : args;
  }

  #send(item: string): void {
    this.#unsent.put(item, item.length + 1);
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
