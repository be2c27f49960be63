/** Clients in Node. They open one bidirectional stream over HTTP/2 to each node that they use. */

import type { ClientHttp2Stream, SecureClientSessionOptions } from "node:http2";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { systemRuntime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { TransportError } from "../errors.ts";
import { ClientService } from "../gen/khonsu/client/v1/client_pb.ts";
import { ClientStream } from "../grpc/client-stream.ts";
import { NodeFlushScheduler } from "../grpc/flush-scheduler.ts";
import { assertUsable } from "../server/tls.ts";
import { parseAddresses } from "./addresses.ts";
import { type ClientOptions, ClusterClient, checkClientOptions, type LinkOpener } from "./cluster-client.ts";
import { authorizationOf, describeNode, withToken } from "./describe.ts";
import { NodeTimeouts } from "./node-timeouts.ts";
import { SESSION_PATH } from "./protocol.ts";
import { SessionLink } from "./session-link.ts";

/** PEM-encoded certificates and keys. */
export interface ClientTls {
  /** The CA certificates that the client trusts. Default: those of the system. */
  readonly ca?: string | undefined;
  /**
   * The client's certificate chain and its private key. Nodes may require a client certificate. Default:
   * none.
   */
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
}

export interface ConnectOptions extends ClientOptions {
  /** Encrypts the connection. Default: only for `https://` addresses. */
  readonly tls?: ClientTls | undefined;
  /**
   * How long a node may stay silent while the client waits for a response, in milliseconds. Sending large
   * requests extends this, and a node that timed out and then responds again gets up to 16 times as long.
   * Default 1,000.
   */
  readonly silenceMs?: number;
}

/**
 * The keepalive interval of an idle session, in milliseconds. Nodes close sessions that stay silent for long.
 */
const IDLE_MS = 10_000;

/** Larger messages are rejected. Nodes send large responses in parts. */
const FRAME_BYTES_MAX = 16 * 1024 * 1024;

/** The flow control windows, in bytes, of the session and of the connection. */
const WINDOW_BYTES = 1024 * 1024;

/**
 * Connects to a cluster.
 *
 * @example
 * ```ts
 * await using client = await connectCluster({ addresses: ["127.0.0.1:50052"] });
 * await client.transact((tx) => tx.append("ledger", batch));
 * ```
 * @throws ClusterError `KHONSU_UNAVAILABLE` if no node can be reached in time; `KHONSU_UNAUTHENTICATED`,
 *   `KHONSU_PROTOCOL_VERSION`; TransportError `KHONSU_INVALID_OPTION`
 */
export async function connectCluster(options: ConnectOptions): Promise<ClusterClient> {
  checkClientOptions(options, ["tls", "silenceMs"]);
  if (typeof options.tls === "object") refuseUnknownOptions("tls", options.tls, ["ca", "certificate", "key"]);
  const { runtime = systemRuntime } = options;
  const { addresses, isEncrypted } = parseAddresses(options.addresses, options.tls && true);
  const tls = isEncrypted ? (options.tls ?? {}) : undefined;
  return ClusterClient.connect({ ...options, addresses }, runtime, sessionOpener({ ...options, tls }));
}

function sessionOpener({ tls, token, silenceMs = 1000 }: ConnectOptions): LinkOpener {
  const secure = secureOptions(tls);
  return (runtime, clock, onLeaders) => {
    const timeouts = new NodeTimeouts(silenceMs, runtime);
    return async (address, signal) => {
      const baseUrl = `${tls === undefined ? "http" : "https"}://${address}`;
      const settings = { initialWindowSize: WINDOW_BYTES, enablePush: false };
      const sessionManager = new SessionManager(baseUrl, {}, { ...secure, settings });
      const interceptors = withToken(token);
      const client = createClient(
        ClientService,
        createConnectTransport({ httpVersion: "2", baseUrl, sessionManager, interceptors }),
      );
      // The connection may break after the `Describe` call, and reconnecting could take as long as the
      // operating system allows.
      const giveUp = () => sessionManager.abort();
      signal.addEventListener("abort", giveUp, { once: true });
      try {
        const description = await describeNode(client, address, signal, clock);
        return new SessionLink({
          address,
          stream: await openSession(sessionManager, authorizationOf(token)),
          description,
          runtime,
          idleMs: IDLE_MS,
          busyMs: silenceMs / 4,
          silenceMs: timeouts.of(address),
          onSilent: () => timeouts.onSilent(address),
          scheduler: new NodeFlushScheduler(),
          onClock: (milliseconds) => clock.set(milliseconds),
          onLeaders,
          onEnd: () => sessionManager.abort(),
        });
      } catch (error) {
        sessionManager.abort();
        throw error;
      } finally {
        signal.removeEventListener("abort", giveUp);
      }
    };
  };
}

/** A stream reports an error before its session does. Connect no longer listens to the session by then. */
class SessionManager extends Http2SessionManager {
  override async request(...args: Parameters<Http2SessionManager["request"]>): Promise<ClientHttp2Stream> {
    const stream = await super.request(...args);
    stream.session?.on("error", () => {});
    return stream;
  }
}

/** Calls `ClientService.Session` without Connect, because the messages are small and frequent. */
async function openSession(manager: Http2SessionManager, authorization: string | undefined) {
  const headers = {
    "content-type": "application/grpc+proto",
    te: "trailers",
    ...(authorization !== undefined && { authorization }),
  };
  const stream = await manager.request("POST", SESSION_PATH, headers, {});
  stream.session?.setLocalWindowSize(2 * WINDOW_BYTES);
  const toError = (reason: unknown) =>
    new TransportError("KHONSU_PEER_UNREACHABLE", messageOf(reason), { cause: reason });
  return new ClientStream(stream, FRAME_BYTES_MAX, toError);
}

/** @throws TransportError `KHONSU_INVALID_OPTION`, `KHONSU_TLS_INVALID` */
function secureOptions({ ca, certificate, key }: ClientTls = {}): SecureClientSessionOptions {
  if ((certificate === undefined) !== (key === undefined)) {
    const message = "Cannot connect: a certificate and its key must be given together";
    throw new TransportError("KHONSU_INVALID_OPTION", message);
  }
  if (certificate !== undefined && key !== undefined) assertUsable({ certificate, key });
  return {
    ...(ca !== undefined && { ca }),
    ...(certificate !== undefined && { cert: certificate, key }),
  };
}
