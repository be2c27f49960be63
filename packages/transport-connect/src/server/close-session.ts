/**
 * Closes an HTTP/2 connection of a server, and lets its open streams finish.
 *
 * `session.close()` only queues the GOAWAY. If a request arrives before that is sent, Node refuses it from
 * within the parser, and may then free the stream that the parser is using, which corrupts the heap.
 * So the GOAWAY is sent first, and the session is closed in the next turn, when no further request gets in.
 */
import { constants, type Http2Session, type Http2Stream } from "node:http2";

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
 * Refuses a request whose session is being closed, which tells the client that it has had no effect. The
 * GOAWAY ends such a stream itself, unless its headers had already begun to arrive.
 *
 * @returns whether the caller has to ignore the request
 */
export function refuseIfClosing(stream: Http2Stream): boolean {
  const { session } = stream;
  if (session !== undefined && !closing.has(session)) return false;
  setImmediate(() => stream.close(constants.NGHTTP2_REFUSED_STREAM));
  return true;
}
