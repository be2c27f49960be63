/**
 * Explains a request that CORS has blocked. A page gets the same "Failed to fetch" as for a node that is
 * down. A request without CORS tells them apart: its response cannot be read, but it succeeds if the node
 * responds.
 */
import { ConnectError } from "@connectrpc/connect";
import { TransportError } from "../errors.ts";

export interface OriginCheck {
  readonly baseUrl: string;
  /** The origin of the page; undefined outside browsers. */
  readonly origin: string | undefined;
  readonly fetch: typeof globalThis.fetch | undefined;
  readonly signal: AbortSignal;
  /**
   * Whether the error should end the attempts to connect. A client that was connected continues, because the
   * error page of a proxy looks the same during an outage.
   */
  readonly isFinal: boolean;
}

/** @throws the error of `call`, or an error that names the setting if the node rejects the page's origin */
export async function explainingOrigin<T>(call: () => Promise<T>, check: OriginCheck): Promise<T> {
  const { baseUrl, origin, isFinal } = check;
  try {
    return await call();
  } catch (error) {
    const isCrossOrigin = origin !== undefined && origin !== new URL(baseUrl).origin;
    if (!isCrossOrigin || !isFetchFailure(error) || !(await responses(check))) throw error;
  }
  // The node may have started between the two requests.
  try {
    return await call();
  } catch (cause) {
    if (!isFetchFailure(cause)) throw cause;
    const message = `${baseUrl} answers, but does not allow pages of the origin ${JSON.stringify(origin)}. Add the origin to the node's setting browserOrigins, unless a proxy has answered for a node that is down`;
    throw new TransportError(isFinal ? "KHONSU_PERMISSION_DENIED" : "KHONSU_PEER_UNREACHABLE", message, {
      cause,
    });
  }
}

function isFetchFailure(error: unknown): boolean {
  const { cause } = error as Error;
  return cause instanceof ConnectError && cause.cause instanceof TypeError;
}

async function responses({ baseUrl, signal, fetch = globalThis.fetch }: OriginCheck): Promise<boolean> {
  const options = { method: "HEAD", mode: "no-cors", cache: "no-store", signal } as const;
  return fetch(baseUrl, options).then(
    () => true,
    () => false,
  );
}
