/** One etcd member. Calls to it share one HTTP/2 connection. */

import { get as getPlain, type IncomingMessage } from "node:http";
import type { ClientHttp2Stream, Http2Session, SecureClientSessionOptions } from "node:http2";
import { get as getSecure } from "node:https";
import { text } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";
import { type Client, createClient } from "@connectrpc/connect";
import { createGrpcTransport, Http2SessionManager } from "@connectrpc/connect-node";
import { EtcdError } from "../errors.ts";
import { Auth, KV, Lease, Maintenance, Watch } from "../gen/etcdserverpb/rpc_pb.ts";

/** PEM-encoded strings. */
export interface EtcdTls {
  /** The CA of the members' certificates. Default: those that Node trusts. */
  readonly ca?: string | undefined;
  /** The certificate and key of this client, if etcd requires one. */
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
}

/** etcd closes connections that ping more often than once every five seconds. */
const PING_INTERVAL_MS = 10_000;
const PING_TIMEOUT_MS = 5000;

/** HTTP/2's default window of 64 KiB would limit reads to 6 MB/s at a round trip of 10 ms. */
const WINDOW_BYTES = 2 ** 20;

/** The window of a connection has no setting, and this is the only access to the session. */
class WideSessions extends Http2SessionManager {
  #widened: Http2Session | undefined;

  override async request(...args: Parameters<Http2SessionManager["request"]>): Promise<ClientHttp2Stream> {
    const stream = await super.request(...args);
    if (stream.session !== this.#widened) stream.session?.setLocalWindowSize(2 * WINDOW_BYTES);
    this.#widened = stream.session;
    return stream;
  }
}

export class Endpoint {
  /** Without the protocol, as in the configuration. */
  readonly address: string;
  readonly kv: Client<typeof KV>;
  readonly watch: Client<typeof Watch>;
  readonly lease: Client<typeof Lease>;
  readonly auth: Client<typeof Auth>;
  readonly maintenance: Client<typeof Maintenance>;
  /** The quota in the member's metrics, in bytes; undefined if they cannot be read. */
  readonly quota: (timeoutMs: number) => Promise<number | undefined>;
  readonly #connection: Http2SessionManager;

  /** @param text "host:port", or a URL with http or https */
  constructor(text: string, tls: EtcdTls | undefined) {
    const url = urlOf(text, tls !== undefined);
    this.address = url.host;
    const options: SecureClientSessionOptions = {
      ...(tls?.ca !== undefined && { ca: tls.ca }),
      ...(tls?.certificate !== undefined && { cert: tls.certificate }),
      ...(tls?.key !== undefined && { key: tls.key }),
      ...(url.protocol === "https:" && { minVersion: "TLSv1.2" }),
    };
    const pings = { pingIntervalMs: PING_INTERVAL_MS, pingTimeoutMs: PING_TIMEOUT_MS };
    this.#connection = new WideSessions(url.origin, pings, {
      ...options,
      settings: { initialWindowSize: WINDOW_BYTES },
    });
    const transport = createGrpcTransport({
      baseUrl: url.origin,
      sessionManager: this.#connection,
      acceptCompression: [],
    });
    this.kv = createClient(KV, transport);
    this.watch = createClient(Watch, transport);
    this.lease = createClient(Lease, transport);
    this.auth = createClient(Auth, transport);
    this.maintenance = createClient(Maintenance, transport);
    this.quota = (timeoutMs) => quotaInMetrics(url, options, timeoutMs);
  }

  /** Closes the connection. The next call reconnects. */
  disconnect(reason: string): void {
    this.#connection.abort(new Error(reason));
  }
}

function urlOf(text: string, isSecure: boolean): URL {
  const hasProtocol = /^https?:\/\//.test(text);
  const given = hasProtocol ? text : `${isSecure ? "https" : "http"}://${text}`;
  const url = URL.canParse(given) ? new URL(given) : undefined;
  const isHostOnly = url !== undefined && url.pathname === "/" && url.search === "" && url.username === "";
  if (url === undefined || !isHostOnly) {
    throw new EtcdError(
      "KHONSU_INVALID_OPTION",
      `Cannot use the endpoint ${JSON.stringify(text)}: expected "host:port", such as "10.0.0.1:2379"`,
    );
  }
  return url;
}

/**
 * Before version 3.6, etcd reports its quota only among the metrics on its client port.
 * @returns the quota in bytes; undefined if the metrics cannot be read, or the quota is turned off
 */
async function quotaInMetrics(
  member: URL,
  tls: SecureContextOptions,
  timeoutMs: number,
): Promise<number | undefined> {
  const get = member.protocol === "https:" ? getSecure : getPlain;
  const options = { ...tls, agent: false, signal: AbortSignal.timeout(timeoutMs) };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(new URL("/metrics", member), options, resolve).on("error", reject);
    });
    const bytes = Number(/^etcd_server_quota_backend_bytes (\S+)$/m.exec(await text(response))?.[1]);
    return bytes > 0 ? bytes : undefined;
  } catch {
    return undefined;
  }
}
