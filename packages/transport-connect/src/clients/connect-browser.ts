/**
 * Clients in browsers. They use `fetch`, and send all requests of one event loop turn in one HTTP request.
 * This file and its imports do not need Node.
 */
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-web";
import { systemRuntime } from "@khonsu/core";
import { ClientService } from "../gen/khonsu/client/v1/client_pb.ts";
import { parseAddresses } from "./addresses.ts";
import { type ClientOptions, ClusterClient, checkClientOptions, type LinkOpener } from "./cluster-client.ts";
import { authorizationOf, describeNode, withToken } from "./describe.ts";
import { ExchangeLink } from "./exchange-link.ts";
import { explainingOrigin } from "./origin-check.ts";

export interface BrowserOptions extends ClientOptions {
  /** Whether to encrypt. Default: by the scheme of the addresses, or else that of the page. */
  readonly tls?: boolean | undefined;
  /** Default: the platform's `fetch`. */
  readonly fetch?: typeof globalThis.fetch | undefined;
}

/**
 * Connects to a cluster from a page. The nodes must list its origin in their `browserOrigins` setting.
 *
 * @throws the same errors as `connectCluster` of the package's main entry point; TransportError
 * `KHONSU_PERMISSION_DENIED` if the origin is not allowed
 */
export async function connectCluster(options: BrowserOptions): Promise<ClusterClient> {
  checkClientOptions(options, ["tls", "fetch"]);
  const { runtime = systemRuntime } = options;
  const { addresses, isEncrypted: tls } = parseAddresses(options.addresses, options.tls);
  return ClusterClient.connect({ ...options, addresses }, runtime, exchangeOpener({ ...options, tls }));
}

function exchangeOpener({ tls, token, fetch }: BrowserOptions): LinkOpener {
  const { location } = globalThis as {
    readonly location?: { readonly protocol: string; readonly origin?: string };
  };
  const isEncrypted = tls ?? location?.protocol === "https:";
  const interceptors = withToken(token);
  // With TLS all tabs share one HTTP/2 connection. A socket would bypass the caller's own `fetch`.
  const usesSocket = !isEncrypted && fetch === undefined && typeof WebSocket === "function";
  let hasConnected = false;
  return (runtime, clock) => async (address, signal) => {
    const baseUrl = `${isEncrypted ? "https" : "http"}://${address}`;
    const transport = createConnectTransport({
      baseUrl,
      interceptors,
      useBinaryFormat: true,
      ...(fetch !== undefined && { fetch }),
    });
    const client = createClient(ClientService, transport);
    const describe = () => describeNode(client, address, signal, clock);
    const check = { baseUrl, origin: location?.origin, fetch, signal, isFinal: !hasConnected };
    const description = await explainingOrigin(describe, check);
    hasConnected = true;
    const socket = usesSocket ? { address, authorization: () => authorizationOf(token) } : undefined;
    return new ExchangeLink({ address, client, description, runtime, socket, onEnd: () => {} });
  };
}
