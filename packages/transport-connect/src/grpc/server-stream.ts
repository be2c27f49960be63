/**
 * One stream of a link between nodes, on the accepting side. As in gRPC, the trailers carry the end and its
 * reason.
 */

import type { Http2ServerResponse, ServerHttp2Stream } from "node:http2";
import type { ConnectError } from "@connectrpc/connect";
import { setTrailerStatus } from "@connectrpc/connect/protocol-grpc";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import { toConnectError } from "../peers/connect-error.ts";
import { NO_HANDLERS, type PeerStream, type StreamHandlers } from "../peers/peer-stream.ts";
import { timeoutOf } from "../server/deadline.ts";
import type { StreamCall } from "../server/stream-routes.ts";
import { MessageReader } from "./message-reader.ts";

export class ServerStream implements PeerStream {
  handlers: StreamHandlers = NO_HANDLERS;
  readonly #response: Http2ServerResponse;
  readonly #stream: ServerHttp2Stream;
  readonly #reader: MessageReader;
  readonly #toStatus: (error: TransportError) => ConnectError;
  #isOver = false;

  /**
   * @param bytesMax the largest message to receive
   * @param toStatus turns an error into a status for the other side
   */
  constructor({ request, response, signal }: StreamCall, bytesMax: number, toStatus = toConnectError) {
    this.#toStatus = toStatus;
    this.#response = response;
    this.#stream = response.stream;
    this.#reader = new MessageReader(bytesMax, (message) => this.handlers.onMessage(message));
    // An error of the stream also occurs here. It is reported once.
    request.on("error", () => {});
    response.on("error", () => {});
    const broken = (reason: string): void => this.#over(unreachable(reason));
    const onAbort = (): void => broken(messageOf(signal.reason));
    signal.addEventListener("abort", onAbort, { once: true });
    const timeoutMs = timeoutOf(request);
    const timer =
      timeoutMs === undefined ? undefined : setTimeout(() => this.#over(late(timeoutMs)), timeoutMs);
    this.#stream.on("data", (chunk: Buffer) => this.#receive(chunk));
    this.#stream.on("drain", () => this.handlers.onDrain());
    this.#stream.on("end", () => this.#over(undefined));
    this.#stream.on("error", (error) => broken(error.message));
    this.#stream.on("close", () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", onAbort);
      broken("it was closed");
    });
    response.writeHead(200, { "content-type": "application/grpc+proto" });
  }

  write(message: Uint8Array): boolean {
    return this.#stream.writable && this.#stream.write(message);
  }

  /** Stops receiving until `resume`. Messages that have arrived are still handled. */
  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  end(error?: TransportError): void {
    this.#isOver = true;
    this.#reader.stop();
    if (!this.#stream.writable) return;
    const trailers = new Headers();
    setTrailerStatus(trailers, error && this.#toStatus(error));
    this.#response.addTrailers(Object.fromEntries(trailers));
    this.#response.end();
  }

  #receive(chunk: Buffer): void {
    if (this.#isOver) return;
    try {
      this.#reader.push(chunk);
    } catch (reason) {
      this.#over(reason instanceof TransportError ? reason : unreachable(messageOf(reason), reason));
    }
  }

  #over(error: TransportError | undefined): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#reader.stop();
    this.handlers.onEnd(error);
  }
}

function late(timeoutMs: number): TransportError {
  return new TransportError("KHONSU_PEER_TIMEOUT", `The stream has reached its deadline of ${timeoutMs} ms`);
}

function unreachable(reason: string, cause?: unknown): TransportError {
  return new TransportError("KHONSU_PEER_UNREACHABLE", `The stream broke: ${reason}`, { cause });
}
