/**
 * One gRPC call on a stream of Node's HTTP/2 server. Messages are written in pieces, so that the buffers of a
 * batch are sent without a copy. Connect copies each message several times, and reaches a quarter of the
 * speed.
 */

import {
  constants,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type ServerHttp2Stream,
} from "node:http2";
import { messageOf } from "@khonsu/core/errors";
import { untilAborted } from "@khonsu/core/internal";
import { FlightError } from "../flight-error.ts";
import { timeoutOf } from "./deadline.ts";
import { PREFIX_BYTES, readMessages } from "./read-messages.ts";
import { encodeText, type Status } from "./status.ts";

/** The next message is prepared as long as fewer bytes than this are queued for the client. */
const WAITING_BYTES = 4 * 2 ** 20;
/** How often an ended call checks whether its status has been sent, while the client is still writing. */
const STATUS_POLL_MS = 10;
const GONE = "The client has disconnected or cancelled the call";
/**
 * The abort reason of a call that has completed normally. It is never inspected, so one instance is shared.
 */
const OVER = new FlightError("KHONSU_ABORTED", "The call is over");

/** The time between two checks of the credentials of an open call, in milliseconds. */
const RECHECK_MS = 1000;

/** The authorization checks for an open call. They throw if the client is rejected. */
export interface Permission {
  check(): Promise<unknown>;
  checkWrite(): Promise<void>;
}

export interface GrpcCallOptions {
  /** Aborted when the server stops. */
  readonly shutdown: AbortSignal | undefined;
  /** Receives the size of each piece that arrives. It may throw to reject the call. */
  readonly onBytes: (bytes: number) => void;
  /** Called after each message that is queued for the client. */
  readonly onWrite: (() => void) | undefined;
}

export class GrpcCall {
  readonly request: Http2ServerRequest;
  readonly #onBytes: GrpcCallOptions["onBytes"];
  readonly #onWrite: GrpcCallOptions["onWrite"];
  #permission: Permission | undefined;
  #recheck: NodeJS.Timeout | undefined;
  readonly #response: Http2ServerResponse;
  readonly #abort = new AbortController();
  readonly #headers: Record<string, string> = {
    "content-type": "application/grpc",
    "grpc-accept-encoding": "identity",
  };
  readonly #forget: () => void;
  #isEnded = false;

  constructor(request: Http2ServerRequest, response: Http2ServerResponse, options: GrpcCallOptions) {
    const { onBytes, onWrite, shutdown } = options;
    this.#onBytes = onBytes;
    this.#onWrite = onWrite;
    this.request = request;
    this.#response = response;
    const { stream } = response;
    // The stream reports an error also by closing. Without these listeners the error would crash the process.
    for (const emitter of [request, response, stream]) emitter.on("error", () => {});
    const stop = () => this.#cancel("KHONSU_TRANSPORT_CLOSED", messageOf(shutdown?.reason));
    const timeout = timeoutOf(request.headers["grpc-timeout"]);
    const late = () =>
      this.#cancel(
        "KHONSU_TIMEOUT",
        `The call took longer than ${timeout} ms; a write may still take effect`,
      );
    const timer = timeout === undefined ? undefined : setTimeout(late, timeout);
    this.#forget = () => {
      clearTimeout(timer);
      clearInterval(this.#recheck);
      shutdown?.removeEventListener("abort", stop);
    };
    stream.once("close", () => {
      if (this.#isEnded) this.#abort.abort(OVER);
      else this.#cancel("KHONSU_ABORTED", GONE);
    });
    if (shutdown?.aborted) stop();
    else shutdown?.addEventListener("abort", stop, { once: true });
  }

  /**
   * Aborted when the call ends, the client cancels or disconnects, its deadline passes, or the server stops.
   */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Starts authorizing the client for each message, and periodically while the call is idle or busy. */
  permit(permission: Permission): void {
    this.#permission = permission;
    if (this.signal.aborted || this.#isEnded) return;
    const check = () => permission.check().catch((error: unknown) => this.#abortWith(error));
    this.#recheck = setInterval(check, RECHECK_MS).unref();
  }

  async authorizeWrite(): Promise<void> {
    await this.#permission?.checkWrite();
  }

  /** Sets a header of the response, before its first message. */
  setHeader(name: string, value: string): void {
    this.#headers[name] = value;
  }

  /**
   * The client's messages. Throws if the client disconnects before it has ended its stream, so a partial
   * request never looks complete.
   */
  async *messages(bytesMax: number): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const message of readMessages(this.#chunks(), bytesMax)) {
      await this.#permission?.check();
      yield message;
    }
    await this.#permission?.check();
  }

  /** @throws FlightError `KHONSU_ABORTED` if the client cancels; the reason of `signal` */
  async *#chunks(): AsyncGenerator<Uint8Array, void, undefined> {
    const { stream } = this.#response;
    // The response must still be sent on the stream when the caller stops reading.
    const chunks = stream.iterator({ destroyOnReturn: false });
    for (;;) {
      const { done, value } = await untilAborted(chunks.next(), this.signal);
      if (done) break;
      this.#onBytes(value.length);
      yield value;
    }
    // A Node client that cancels ends its stream as if it were complete, and cancels it at the same time.
    await new Promise((resolve) => setImmediate(resolve));
    if (stream.closed) throw new FlightError("KHONSU_ABORTED", GONE);
  }

  /**
   * Sends a message, and resolves when the client is ready for the next one.
   *
   * @throws the reason of `signal` if the call is over
   */
  async send(message: readonly ArrayBufferView[]): Promise<void> {
    await this.#permission?.check();
    this.signal.throwIfAborted();
    this.sendResult(message);
    if (this.#response.stream.writableLength > WAITING_BYTES) await this.#drained();
  }

  /**
   * Sends the result of work that is done, even if `signal` is aborted by then. Sending an error instead
   * would report a committed write as rejected.
   */
  sendResult(message: readonly ArrayBufferView[]): void {
    const { stream } = this.#response;
    if (this.#isEnded || !stream.writable) return;
    this.#begin();
    let length = 0;
    for (const piece of message) length += piece.byteLength;
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(length, 1);
    stream.cork();
    stream.write(prefix);
    for (const piece of message) if (piece.byteLength > 0) stream.write(piece);
    stream.uncork();
    this.#onWrite?.();
  }

  /** Ends the call with a status. Does nothing if it is over. */
  end(status?: Status): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#forget();
    const { stream } = this.#response;
    if (!stream.writable) return;
    const trailers = {
      "grpc-status": String(status?.code ?? 0),
      ...(status !== undefined && { "grpc-message": encodeText(status.text) }),
    };
    if (this.#response.headersSent) {
      this.#response.addTrailers(trailers);
      this.#response.end();
    } else {
      // Without a message, gRPC requires the status in a single header block. Clients do not look for it
      // after an empty body.
      stream.respond({ ":status": 200, ...this.#headers, ...trailers }, { endStream: true });
    }
    closeOnceSent(stream);
  }

  #begin(): void {
    if (!this.#response.headersSent) this.#response.writeHead(200, this.#headers);
  }

  #drained(): Promise<void> {
    const { stream } = this.#response;
    return new Promise((resolve, reject) => {
      const onDrain = () => {
        this.signal.removeEventListener("abort", onAbort);
        resolve();
      };
      const onAbort = () => {
        stream.off("drain", onDrain);
        reject(this.signal.reason);
      };
      stream.once("drain", onDrain);
      this.signal.addEventListener("abort", onAbort, { once: true });
    });
  }

  #cancel(code: "KHONSU_ABORTED" | "KHONSU_TIMEOUT" | "KHONSU_TRANSPORT_CLOSED", why: string): void {
    this.#abortWith(new FlightError(code, why));
  }

  #abortWith(reason: unknown): void {
    this.#forget();
    if (!this.signal.aborted) this.#abort.abort(reason);
  }
}

/**
 * Tells a client that is still writing to stop. HTTP/2 drops the unsent data of a closed stream, so the
 * status must be sent first.
 */
function closeOnceSent(stream: ServerHttp2Stream): void {
  if (stream.destroyed || stream.readableEnded) return;
  if (stream.closed) {
    // Unread data would keep the stream open, and with it the connection.
    stream.destroy();
    return;
  }
  if (stream.state.localClose === 1) stream.close(constants.NGHTTP2_NO_ERROR);
  setTimeout(closeOnceSent, STATUS_POLL_MS, stream).unref();
}
