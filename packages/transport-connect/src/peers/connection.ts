/**
 * An HTTP/2 connection to a node, without Connect, because its messages are small and frequent. After a
 * break, the link starts again with a new connection. The node must have a certificate signed by the peer CA
 * (WIRE-1).
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import type { TlsIdentity } from "../server/tls.ts";
import type { PeerLimits } from "./options.ts";

export class Connection {
  readonly #session: ClientHttp2Session;

  constructor(address: string, limits: PeerLimits, tls: TlsIdentity | undefined) {
    const authority = `${tls === undefined ? "http" : "https"}://${address}`;
    const session = connect(authority, {
      // In megabytes: twice the size of a message and a batch, for two streams in both directions. Node
      // resets a stream above it.
      maxSessionMemory: Math.ceil((8 * (limits.messageBytesMax + limits.batchBytesMax)) / 1e6),
      settings: { initialWindowSize: limits.streamWindowBytes, enablePush: false },
      ...(tls !== undefined && { cert: tls.certificate, key: tls.key, minVersion: "TLSv1.2" }),
      ...(tls?.peerCa !== undefined && { ca: tls.peerCa }),
    });
    // A session may be destroyed before this event. Most of its methods throw then.
    session.once("connect", () => {
      if (!session.destroyed) session.setLocalWindowSize(limits.connectionWindowBytes);
    });
    // The streams of the session report the error too.
    session.on("error", () => {});
    this.#session = session;
  }

  /**
   * Ends the connection and its streams in the next turn. The caller often reacts to a frame, and Node may
   * then free the stream that its parser is still using.
   */
  destroy(): void {
    const error = new Error("the connection is closed");
    setImmediate(() => this.#session.destroy(error, constants.NGHTTP2_CANCEL));
  }

  /** Calls the gRPC method `path` once the session is connected. */
  call(path: string): Promise<ClientHttp2Stream> {
    const session = this.#session;
    return new Promise((resolve, reject) => {
      const onConnect = () => {
        // The session may have been destroyed and closed before this event.
        if (session.closed || session.destroyed) return reject(new Error("the connection is closed"));
        const headers = { "content-type": "application/grpc+proto", te: "trailers" };
        const stream = session.request({ ":method": "POST", ":path": path, ...headers });
        // The caller adds its own listener one turn later.
        stream.on("error", () => {});
        resolve(stream);
      };
      session.on("error", reject);
      session.once("close", () => reject(new Error("the connection is closed")));
      if (!session.connecting) onConnect();
      else session.once("connect", onConnect);
    });
  }
}
