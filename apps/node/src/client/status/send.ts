/** Sends one request to a node. It does not use `fetch`, which has no setting for trusted CAs. */
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { text as textOf } from "node:stream/consumers";
import type { ClientTls } from "@khonsu/transport-connect";

export interface NodeConnection {
  readonly token?: string | undefined;
  /** The TLS settings; undefined for an unencrypted connection. */
  readonly tls?: ClientTls | undefined;
  /** The response timeout, in milliseconds. Default: 2,000. */
  readonly responseTimeoutMs?: number;
}

export interface NodeRequestParts {
  readonly method: "GET" | "POST";
  readonly path: string;
  /** The request's body, as JSON. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** @throws Error if no response arrives in time */
export function send(
  address: string,
  { method, path, body, headers }: NodeRequestParts,
  { token, tls, responseTimeoutMs = 2000 }: NodeConnection,
): Promise<{ readonly status: number; readonly text: string }> {
  const options = {
    method,
    headers: {
      ...headers,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(body !== undefined && { "content-type": "application/json" }),
    },
    signal: AbortSignal.timeout(responseTimeoutMs),
    ...(tls !== undefined && { ca: tls.ca, cert: tls.certificate, key: tls.key }),
  };
  return new Promise((resolve, reject) => {
    const request =
      tls === undefined
        ? httpRequest(`http://${address}${path}`, options)
        : httpsRequest(`https://${address}${path}`, options);
    const isLate = (error: Error) => error.name === "TimeoutError" || error.name === "AbortError";
    request.on("error", (error) =>
      reject(isLate(error) ? new Error(`no answer within ${responseTimeoutMs} ms`) : error),
    );
    request.on("response", (response) => {
      textOf(response).then((text) => resolve({ status: response.statusCode ?? 0, text }), reject);
    });
    request.end(body);
  });
}
