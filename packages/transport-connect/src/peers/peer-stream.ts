/**
 * One of the two streams of a link, on either side: a gRPC call without Connect. Messages pass as bytes,
 * without waiting for an event loop turn. The end is reported once.
 */
import type { TransportError } from "../errors.ts";

export interface StreamHandlers {
  /** Receives a whole message. An error that it throws ends the stream. */
  onMessage(message: Uint8Array): void;
  /** Called when the stream has drained. */
  onDrain(): void;
  /**
   * The stream has ended: normally if `error` is undefined, otherwise by the other side or a broken
   * connection.
   */
  onEnd(error: TransportError | undefined): void;
}

export interface PeerStream {
  /** The current receiver of events. */
  handlers: StreamHandlers;
  /**
   * @param message with its prefix, or the next part of one; it must not change afterwards
   * @returns whether there is room for more before `onDrain`
   */
  write(message: Uint8Array): boolean;
  /**
   * Ends this side of the stream. The accepting side can tell the other the reason. No message is received
   * afterwards.
   */
  end(error?: TransportError): void;
}

/** For a stream without a receiver. */
export const NO_HANDLERS: StreamHandlers = Object.freeze({ onMessage() {}, onDrain() {}, onEnd() {} });

export const LINK_PATH = "/khonsu.peer.v1.PeerService/Link";
export const BULK_PATH = "/khonsu.peer.v1.PeerService/Bulk";
