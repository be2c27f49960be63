/** A client's WebSocket to one node. It does not reconnect: the client replaces a link that has ended. */
import type { Runtime } from "@khonsu/core";
import type { Attempt, AttemptListener, Connection } from "../open-call.ts";
import { errorCodeOf, OUT_OF_ORDER, refusal } from "../reply.ts";
import { WaitingMessages } from "../waiting-for-arrow.ts";
import type { WatchRequest } from "../watch/watch.ts";
import type { HandshakeCheck } from "./handshake-check.ts";
import { Fields, HELLO, HELLO_3, MESSAGE_LENGTH_MAX, PART_SEPARATOR, SOCKET_PATH } from "./protocol.ts";

/** The part of the standard `WebSocket` that a client uses. The package `ws` implements it too. */
export interface AppSocket {
  binaryType: string;
  addEventListener(type: "open" | "close" | "error", listener: () => void): void;
  addEventListener(type: "message", listener: (event: { readonly data: unknown }) => void): void;
  send(message: string): void;
  close(): void;
}

export interface LinkOptions {
  readonly runtime: Runtime;
  readonly webSocket: (url: string) => AppSocket;
  /** Default: a node that refuses the socket counts as unreachable. */
  readonly handshakes?: HandshakeCheck;
}

/** Receives the items for subscriptions. A link with a watcher stays open. */
export interface LinkWatcher {
  onReplies(number: number, replies: readonly string[]): void;
  onEnd(number: number, reply: string): void;
  /** The subscription continues, but its results are not current until the next ones. */
  onStale(number: number): void;
  onTick(): void;
  /** @param refused the error reply if no node accepts this client */
  onClose(refused?: string): void;
}

interface Request {
  readonly deadline: number;
  readonly call: Attempt["call"];
  readonly listener: AttemptListener;
}

/** A node gets a ping at each tick, and is given up if it has answered neither of the last two. */
const TICK_MS = 5000;
/** An open socket keeps a process alive, so an unused one is closed after this many ticks. */
const IDLE_TICKS = 2;
const FAILURES: readonly unknown[] = ["KHONSU_UNAVAILABLE", "KHONSU_IN_DOUBT"];
const DECODER = new TextDecoder();

export class Link implements Connection {
  readonly address: string;
  watcher: LinkWatcher | undefined = undefined;
  isEnded = false;
  readonly #runtime: Runtime;
  readonly #socket: AppSocket;
  readonly #requests = new Map<number, Request>();
  #lastNumber = 0;
  #unsent: string[] = [HELLO, HELLO_3];
  #onResumed: (() => void) | undefined = undefined;
  /** The token that the node applies to the next item. */
  #token: string | undefined = undefined;
  #isOpen = false;
  #isFlushDue = false;
  #silentTicks = 0;
  #idleTicks = 0;
  #hasTicked = false;
  /** Whether the node could not serve the last call or subscription that it has ended. */
  #isFailing = false;
  #cancelTick: () => void;
  /** One timer serves all requests. It is set for the earliest deadline. */
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer: () => void = () => {};

  /** @param address an HTTP or HTTPS URL */
  constructor(address: string, { handshakes, runtime, webSocket }: LinkOptions) {
    this.address = address;
    this.#runtime = runtime;
    const socket = webSocket(address.replace(/^http/i, "ws") + SOCKET_PATH);
    this.#socket = socket;
    socket.binaryType = "arraybuffer";
    socket.addEventListener("open", () => {
      this.#isOpen = true;
      if (handshakes !== undefined) handshakes.hasConnected = true;
      this.#flush();
    });
    const waiting = new WaitingMessages();
    socket.addEventListener("message", ({ data }) => {
      const message = DECODER.decode(data as ArrayBuffer);
      waiting.pass(message, () => this.#receive(message));
    });
    const onBreak = (): void => {
      if (this.isEnded || handshakes === undefined || handshakes.hasConnected) this.close();
      else void handshakes.refusal().then((refused) => this.close(refused));
    };
    socket.addEventListener("close", () => waiting.pass("", onBreak));
    socket.addEventListener("error", () => waiting.pass("", onBreak));
    this.#cancelTick = runtime.schedule(TICK_MS, this.#tick);
  }

  /**
   * False once a new connection may do better, because a load balancer can lead it to another node. In an
   * outage that happens once per tick.
   */
  get isUsable(): boolean {
    return !this.isEnded && !(this.#isFailing && this.#hasTicked);
  }

  /** Lets the next call or subscription have a new connection, as after a failure. */
  distrust(): void {
    this.#isFailing = true;
  }

  send({ args = "", call, id, name, timeoutMs, token }: Attempt, listener: AttemptListener): void {
    const number = ++this.#lastNumber;
    const deadline = this.#runtime.now() + timeoutMs;
    this.#requests.set(number, { deadline, call, listener });
    this.#expireAt(deadline);
    this.#idleTicks = 0;
    this.#put(`call ${number} ${id} ${name} ${args}`, token);
    this.#flushSoon();
  }

  resume(listener: () => void): void {
    this.#onResumed = listener;
    if (this.isEnded) return void Promise.resolve().then(() => this.#endResuming());
    this.#idleTicks = 0;
    this.#unsent.push("resume");
    this.#flushSoon();
  }

  /** Tells the node that the call will not be sent again. This waits for the next message, or tick. */
  confirm(name: string, id: string, token: string | undefined): void {
    // It is not worth a change of identity: the outcome expires anyway.
    if (token === this.#token) this.#put(`confirm ${id} ${name}`, token);
  }

  /** Returns the number of the subscription. */
  watch(request: WatchRequest, token: string | undefined): number {
    this.#putWatch(++this.#lastNumber, request, token);
    return this.#lastNumber;
  }

  extend(number: number, request: WatchRequest): void {
    this.#putWatch(number, request, this.#token);
  }

  unwatch(number: number): void {
    this.#put(`unwatch ${number}`, this.#token);
    this.#flushSoon();
  }

  /** Sends the token if the node has another one. */
  renew(token: string | undefined): void {
    if (token === this.#token) return;
    this.#put("ping", token);
    this.#flushSoon();
  }

  /** @param refused the reply to the calls that were never sent */
  close(refused?: string): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.#cancelTick();
    this.#cancelTimer();
    this.#socket.close();
    for (const request of this.#requests.values()) this.#fail(request, refused);
    this.#requests.clear();
    this.#endResuming();
    this.watcher?.onClose(refused);
  }

  #fail({ listener }: Request, refused?: string): void {
    const message = `No reply from ${this.address}`;
    if (this.#isOpen) listener(refusal("KHONSU_UNAVAILABLE", message), { cause: new Error(message) });
    else listener(refused ?? unreachable(this.address));
  }

  #endResuming(): void {
    const listener = this.#onResumed;
    this.#onResumed = undefined;
    listener?.();
  }

  #putWatch(number: number, { name, parts }: WatchRequest, token: string | undefined): void {
    this.#put(`watch ${number} ${name} ${parts.join(PART_SEPARATOR)}`, token);
    this.#flushSoon();
  }

  #put(item: string, token: string | undefined): void {
    if (token !== this.#token) this.#unsent.push(`token ${token ?? ""}`);
    this.#token = token;
    this.#unsent.push(item);
  }

  /** The items of all callers that are ready now share a message, and none waits for a timer. */
  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    void Promise.resolve().then(this.#flush);
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false;
    if (!this.#isOpen || this.isEnded) return;
    let message = "";
    for (const item of this.#unsent.splice(0)) {
      if (message !== "" && message.length + item.length >= MESSAGE_LENGTH_MAX) {
        this.#socket.send(message);
        message = "";
      }
      message = message === "" ? item : `${message}\n${item}`;
    }
    if (message !== "") this.#socket.send(message);
  };

  /** AP-26: replies come first, so that a listener finds out which mutations its results include. */
  #receive(message: string): void {
    const watched: string[] = [];
    this.#silentTicks = 0;
    for (const line of message.split("\n")) {
      const fields = new Fields(line);
      const [kind, number] = [fields.next(), Number(fields.next())];
      if (kind === "reply") this.#onReply(number, fields.rest());
      else if (kind === "value" || kind === "end" || kind === "stale") watched.push(line);
      else if (kind === "overlap" && this.#requests.has(number))
        this.#requests.get(number)!.call.hasOverlapped = true;
      else if (kind === "query" && this.#requests.has(number))
        this.#requests.get(number)!.call.isQuery = true;
      else if (kind === "resumed") this.#endResuming();
    }
    for (const line of watched) this.#onWatched(new Fields(line));
  }

  #onReply(number: number, reply: string): void {
    const request = this.#requests.get(number);
    this.#requests.delete(number);
    if (reply !== OUT_OF_ORDER) this.#isFailing = FAILURES.includes(errorCodeOf(reply));
    request?.listener(reply);
  }

  #onWatched(fields: Fields): void {
    const [kind, number, rest] = [fields.next(), Number(fields.next()), fields.rest()];
    if (kind === "value") this.watcher?.onReplies(number, rest.split(PART_SEPARATOR));
    else if (kind === "stale") this.watcher?.onStale(number);
    else {
      this.#isFailing = FAILURES.includes(errorCodeOf(rest));
      this.watcher?.onEnd(number, rest);
    }
  }

  /** Counts ticks instead of time, because a browser delays the timers of a hidden page. */
  readonly #tick = (): void => {
    this.#hasTicked = true;
    this.#idleTicks = this.#requests.size === 0 && this.watcher === undefined ? this.#idleTicks + 1 : 0;
    if (this.#silentTicks++ > 1 || this.#idleTicks > IDLE_TICKS) this.close();
    if (this.isEnded) return;
    this.#cancelTick = this.#runtime.schedule(TICK_MS, this.#tick);
    this.#unsent.push("ping");
    this.#flush();
    this.watcher?.onTick();
  };

  #expireAt(deadline: number): void {
    if (deadline >= this.#timerAt) return;
    this.#cancelTimer();
    this.#timerAt = deadline;
    const delayMs = Math.max(0, Math.ceil(deadline - this.#runtime.now()));
    this.#cancelTimer = this.#runtime.schedule(delayMs, () => this.#expire());
  }

  #expire(): void {
    const now = this.#runtime.now();
    let earliest = Number.POSITIVE_INFINITY;
    this.#timerAt = earliest;
    for (const [number, request] of this.#requests) {
      if (request.deadline > now) earliest = Math.min(earliest, request.deadline);
      // The call is reported as not sent, so it must never be.
      else if (!this.#isOpen) this.close();
      else {
        this.#requests.delete(number);
        this.#isFailing = true;
        this.#fail(request);
      }
    }
    if (!this.isEnded) this.#expireAt(earliest);
  }
}

/** A WebSocket does not tell why it could not be opened. */
export function unreachable(address: string): string {
  const why =
    "the node is down, runs no app, or does not allow this origin or host name; or a proxy blocks WebSockets";
  return refusal("KHONSU_UNAVAILABLE", `Cannot connect to ${address}: ${why}`);
}
