/**
 * Closes an HTTP/2 connection of a server, and lets its open streams finish.
 *
 * `session.close()` only queues the GOAWAY. If a request arrives before that is sent, Node refuses it from
 * within the parser, and Node 22.12 then frees the stream that the parser is using, which corrupts the heap.
 * So the GOAWAY is sent first, and the session is closed in the next turn, when no further request gets in.
 */
import { constants, type Http2Session } from "node:http2";

const closing = new WeakSet<Http2Session>();

export function closeSession(
  session: Http2Session,
  code: number = constants.NGHTTP2_NO_ERROR,
  reason?: Buffer,
): void {
  if (session.closed || session.destroyed || closing.has(session)) return;
  closing.add(session);
  // Zero stands for the last stream that has arrived.
  session.goaway(code, 0, reason);
  setImmediate(() => session.close());
}

/**
 * A request that arrives on such a session must be ignored. The GOAWAY ends its stream, and tells the client
 * that it has had no effect.
 */
export function isClosing(session: Http2Session): boolean {
  return closing.has(session);
}
