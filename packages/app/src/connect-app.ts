/** Calls the app of a cluster over HTTP, from a browser or from Node. */
import { systemRuntime } from "@khonsu/core";
import { type Api, type AppType, apiOf } from "./api.ts";
import { CallError } from "./errors.ts";
import { toJson } from "./json.ts";
import { resultOf } from "./reply.ts";
import { CALL_ID_HEADER, Resender } from "./resend.ts";

export interface ConnectAppOptions {
  /** Nodes that run the app, as URLs, or as "host:port" without TLS. */
  readonly addresses: readonly string[];
  /** A user's JSON Web Token, or a client's token. A function is asked before each call. Default: none. */
  readonly token?: string | (() => string | undefined | Promise<string | undefined>) | undefined;
  /** The time for all attempts of a call, in milliseconds. Default: 30,000. */
  readonly timeoutMs?: number | undefined;
  /** Replaces the global `fetch`, for example to trust a private CA. */
  readonly fetch?: typeof fetch | undefined;
}

/**
 * Returns an object with a method for each function of the app. It holds no connection, and needs no closing.
 * After a failure a call is sent again, also to other nodes, and is still applied at most once.
 *
 * @example
 * ```ts
 * const { query, define } = app({ tables: { orders: Order } });
 * const shop = define({ orderCount: query({ run: ({ tables }) => tables.orders.count() }) });
 * const api = connectApp<typeof shop>({ addresses: ["127.0.0.1:50052"], token: "eyJhbGciOi…" });
 * console.log(await api.orderCount());
 * ```
 * @throws CallError `KHONSU_INVALID_OPTION`. The methods reject with an `AppError` or a `CallError`.
 */
export function connectApp<A extends AppType>(options: ConnectAppOptions): Api<A> {
  const { token, timeoutMs = 30_000, fetch: send = fetch } = options;
  if (options.addresses.length === 0) throw invalid("there are no addresses");
  if (!(timeoutMs > 0)) throw invalid(`timeoutMs must be positive: ${timeoutMs}`);
  const addresses = options.addresses.map(urlOf);
  const resender = new Resender({ addresses, timeoutMs, runtime: systemRuntime, wallClock: Date.now });
  return apiOf(async (name, given) => {
    const args = given === undefined ? undefined : toJson(given);
    const bearer = typeof token === "function" ? await token() : token;
    if (bearer !== undefined && !/^[!-~]+$/.test(bearer)) throw invalid("the token is empty, or not ASCII");
    const reply = await resender.call(name, args, async ({ address, id, timeoutMs }) => {
      const response = await send(`${address}/app/${name}`, {
        method: "POST",
        headers: {
          "content-type": "application/json",
          [CALL_ID_HEADER]: id,
          ...(bearer !== undefined && { authorization: `Bearer ${bearer}` }),
        },
        body: args ?? "",
        signal: AbortSignal.timeout(timeoutMs),
      });
      return { status: response.status, text: await response.text() };
    });
    return resultOf(reply);
  });
}

function urlOf(address: string): string {
  const url = address.includes("://") ? address : `http://${address}`;
  if (!/^https?:/i.test(url) || !URL.canParse(url))
    throw invalid(`${JSON.stringify(address)} is not an address`);
  return url.replace(/\/$/, "");
}

function invalid(why: string): CallError {
  return new CallError("KHONSU_INVALID_OPTION", `Cannot connect to the app: ${why}`);
}
