/** Calls the app of a cluster over a WebSocket, from a browser or from Node. */
import { refuseUnknownOptions, systemRuntime } from "@khonsu/core/platform";
import { type Api, type AppType, apiOf } from "./api.ts";
import { AppClient } from "./connection/app-client.ts";
import { HandshakeCheck } from "./connection/handshake-check.ts";
import type { AppSocket } from "./connection/link.ts";
import { invalid, type TokenSource } from "./connection/tokens.ts";

export interface ConnectAppOptions {
  /** Nodes that run the app, as HTTP or HTTPS URLs, or as "host:port" without TLS. */
  readonly addresses: readonly string[];
  /**
   * A user's JSON Web Token, or a client's token. A function is asked before each call, and every five
   * seconds while there are subscriptions, so it should remember its token. It is asked again if it fails or
   * hangs. Default: none.
   */
  readonly token?: TokenSource;
  /** The time for all attempts of a call, in milliseconds. Default: 30,000. */
  readonly timeoutMs?: number | undefined;
  /** Opens a socket, for example with the package `ws` and a private CA. Default: the global `WebSocket`. */
  readonly webSocket?: ((url: string) => AppSocket) | undefined;
}

/** The functions of an app in a cluster. */
export type ConnectedApp<A extends AppType> = Api<A> & {
  /** Closes the connection. Subscriptions end silently, and calls fail. */
  close(): void;
};

/**
 * Returns an object with a method for each function of the app. All calls share one connection, which opens
 * when it is needed and closes after about ten seconds without use. After a failure a call is sent again,
 * also to other nodes, and is still applied at most once. Mutations on one route are applied in the order of
 * their calls.
 *
 * @example
 * ```ts
 * const { query, define } = app({ tables: { orders: Order } });
 * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
 * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
 * console.log(await api.orderCount());
 * api.close();
 * ```
 * @throws CallError `KHONSU_INVALID_OPTION`. The methods reject with an `AppError` or a `CallError`.
 */
export function connectApp<A extends AppType>(options: ConnectAppOptions): ConnectedApp<A> {
  refuseUnknownOptions("connectApp", options, ["addresses", "token", "timeoutMs", "webSocket"]);
  const { token, timeoutMs = 30_000, webSocket = (url) => new WebSocket(url) } = options;
  if (options.addresses.length === 0) throw invalid("there are no addresses");
  if (!(timeoutMs > 0)) throw invalid(`timeoutMs must be positive: ${timeoutMs}`);
  const addresses = options.addresses.map(urlOf);
  const handshakes = new HandshakeCheck(addresses, (url, init) => fetch(url, init));
  const platform = { runtime: systemRuntime, wallClock: Date.now, webSocket, handshakes };
  const client = new AppClient({ addresses, timeoutMs, token, ...platform });
  return Object.assign(apiOf<A>(client), { close: () => client.close() });
}

function urlOf(address: string): string {
  const url = address.includes("://") ? address : `http://${address}`;
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw invalid(`${JSON.stringify(address)} is not an address`);
  return url.replace(/\/$/, "");
}
