/**
 * The listener of a node, for peers, clients, health checks and pages. When it stops, it tells connected
 * clients to go to another node (GOAWAY), lets open requests finish for a limited time, and then closes the
 * remaining connections.
 */

import type { AddressInfo } from "node:net";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { systemRuntime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import { UnsentReplies } from "../flow/unsent-replies.ts";
import { connectHandler, type NodeResponse } from "./connect-handler.ts";
import type { NodeRequest } from "./connection-info.ts";
import { ConnectionSlots, nameOf, type Rank } from "./connection-slots.ts";
import { DEFAULT_SERVER_LIMITS, resolveLimits, type ServerLimits } from "./limits.ts";
import { Listener } from "./listener.ts";
import type { StreamRoutes } from "./stream-routes.ts";
import { assertUsable, type TlsIdentity } from "./tls.ts";

export interface ServerOptions {
  /** The address to listen on. Default 127.0.0.1. Use `0.0.0.0` or `::` for all interfaces. */
  readonly host?: string;
  /** Default 0: any free port. */
  readonly port?: number;
  /** Default: no encryption. */
  readonly tls?: TlsIdentity | undefined;
  /**
   * Registers services, and streams that are served without Connect. A long stream must end when the `signal`
   * of its context is aborted.
   */
  readonly routes: (router: ConnectRouter, streams: StreamRoutes) => void;
  /**
   * Serves requests that are not RPCs, such as pages. Returns whether it has handled the request. Default:
   * "not found" for all.
   */
  readonly http?: (request: NodeRequest, response: NodeResponse) => boolean;
  /**
   * Sees every request before its route, for example to check its host and origin. The error that it returns
   * is sent in the protocol of the request. Default: all requests pass.
   */
  readonly screen?: (request: NodeRequest) => TransportError | undefined;
  /**
   * Reserves some connections for peers and operators. Default: all connections have the same rank.
   *
   * @internal
   */
  readonly rankOf?: (request: NodeRequest) => Rank;
  readonly limits?: Partial<ServerLimits>;
  /** Receives requests that could not be answered, for logging. Default: none. */
  readonly onFailure?: (what: string, error: unknown) => void;
}

export interface RunningServer {
  readonly host: string;
  readonly port: number;
  /** The paths of all calls and streams that `routes` has registered. */
  readonly paths?: readonly string[];
  /** The number of open connections. */
  readonly connections: number;
  /**
   * Uses renewed certificates for future connections. Open ones end if their CA is no longer trusted. A
   * server without TLS ignores them.
   *
   * @throws TransportError `KHONSU_TLS_INVALID`, in which case the previous certificates stay in use
   */
  renewTls(identity: TlsIdentity): void;
  /**
   * Stops listening, lets open requests finish, and closes what remains. It may be called again.
   *
   * @param graceMs how long open requests may take, in milliseconds. Default 5,000
   */
  stop(graceMs?: number): Promise<void>;
}

/** The time between two checks for idle connections while the server stops, in milliseconds. */
const DRAIN_STEP_MS = 20;

/**
 * @throws TransportError `KHONSU_LISTEN_FAILED`, `KHONSU_TLS_INVALID`; `KHONSU_INVALID_OPTION` if a limit is
 *   out of range
 */
export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const { host = "127.0.0.1", port = 0, tls, routes, http = () => false, onFailure = () => {} } = options;
  const limits = resolveLimits<Required<ServerLimits>>(DEFAULT_SERVER_LIMITS, options.limits);
  if (tls !== undefined) assertUsable(tls);
  const shutdown = new AbortController();
  const { messageBytesMax } = limits;
  const shutdownSignal = shutdown.signal;
  const { rankOf = () => "operator", screen = () => undefined } = options;
  const slots = new ConnectionSlots(limits, options.rankOf !== undefined, systemRuntime);
  const { handle, upgrades, paths } = connectHandler({
    routes,
    http,
    screen,
    messageBytesMax,
    unsent: new UnsentReplies(limits.unsentBytesMax),
    shutdownSignal,
    onPeer: ({ socket }) => slots.admits(nameOf(socket), () => "operator"),
    onFailure,
  });
  const listener = new Listener({ handler: handle, upgrades, limits, tls, slots, rankOf });
  const address = await listen(listener, host, port);

  let stopped: Promise<void> | undefined;
  return {
    host: address.address,
    port: address.port,
    paths,
    get connections() {
      return listener.connections;
    },
    renewTls(identity) {
      assertUsable(identity);
      listener.renew(identity);
    },
    stop(graceMs = 5000) {
      stopped ??= stop(listener, shutdown, graceMs);
      return stopped;
    },
  };
}

function listen(listener: Listener, host: string, port: number): Promise<AddressInfo> {
  const { server } = listener;
  return new Promise((resolve, reject) => {
    server.once("error", (cause) => {
      listener.drain();
      const message = `Cannot listen on ${host}:${port}: ${messageOf(cause)}`;
      reject(new TransportError("KHONSU_LISTEN_FAILED", message, { cause }));
    });
    server.listen(port, host, () => {
      server.removeAllListeners("error");
      // An error of one incoming connection, such as too many open files, does not end the server.
      server.on("error", () => {});
      resolve(server.address() as AddressInfo);
    });
  });
}

function stop(listener: Listener, shutdown: AbortController, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const steps = setInterval(() => listener.closeIdle(), DRAIN_STEP_MS);
    const timer = setTimeout(() => listener.destroy(), graceMs);
    listener.server.once("close", () => {
      clearInterval(steps);
      clearTimeout(timer);
      resolve();
    });
    listener.drain();
    shutdown.abort(new ConnectError("the server is stopping", Code.Unavailable));
  });
}
