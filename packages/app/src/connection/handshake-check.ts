/**
 * Finds out over HTTP why a WebSocket was not opened, because the socket does not tell. A client that has
 * been connected does not ask: the error page of a proxy during an outage would look like a refusal.
 */
import { isReply, refusal } from "../reply.ts";
import { SOCKET_PATH } from "./protocol.ts";

const REQUEST_MS = 2000;

export class HandshakeCheck {
  hasConnected = false;
  readonly #addresses: readonly string[];
  readonly #fetch: typeof fetch;
  #checking: Promise<string | undefined> | undefined = undefined;

  constructor(addresses: readonly string[], send: typeof fetch) {
    this.#addresses = addresses;
    this.#fetch = send;
  }

  /** Resolves with an error reply if all nodes refuse this client, so that another attempt is useless. */
  refusal(): Promise<string | undefined> {
    this.#checking ??= this.#refusalOfAll().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  async #refusalOfAll(): Promise<string | undefined> {
    let reply: string | undefined;
    for (const address of this.#addresses) {
      reply = await this.#refusalOf(address).catch(() => undefined);
      if (reply === undefined) break;
    }
    return reply;
  }

  /** @throws if the node does not respond */
  async #refusalOf(address: string): Promise<string | undefined> {
    const post = (mode: "cors" | "no-cors") =>
      this.#fetch(address + SOCKET_PATH, { method: "POST", mode, signal: AbortSignal.timeout(REQUEST_MS) });
    const response = await post("cors").catch(async () => {
      // A page cannot read a refusal, but without CORS it learns that there is one.
      await post("no-cors");
      // The node may have started between the two requests.
      return post("cors").catch((error) => (error instanceof TypeError ? undefined : Promise.reject(error)));
    });
    const denied = (why: string) =>
      refusal("KHONSU_PERMISSION_DENIED", `Cannot connect to ${address}: ${why}`);
    if (response === undefined)
      return denied("it responds, but runs no app, or its setting browserOrigins lacks this page's origin");
    const text = await response.text();
    if (isReply(text)) return undefined;
    if (response.status === 404) return refusal("KHONSU_FUNCTION_UNKNOWN", `${address} runs no app`);
    return response.status === 403 ? denied(text.slice(0, 500)) : undefined;
  }
}
