/** Connects to the node as one user. */
import { type ConnectedApp, connectApp } from "@khonsu/app/client";
import type app from "../app.ts";

/** The bundler fills it in. */
declare const NODE_ADDRESS: string;

export type TicketsApi = ConnectedApp<typeof app>;

/** Half the lifetime of a token. */
const RENEW_MS = 5 * 60_000;

/** @param name undefined for a visitor who has not signed in */
export function connect(name: string | undefined): TicketsApi {
  let token: string | undefined;
  let renewAt = 0;
  return connectApp<typeof app>({
    addresses: [NODE_ADDRESS],
    // The client asks often, and passes a new token on, so live queries outlast each single one.
    async token() {
      if (name === undefined || Date.now() < renewAt) return token;
      const response = await fetch(`/sign-in?${new URLSearchParams({ name })}`, { method: "POST" });
      if (!response.ok) throw new Error("Cannot sign in");
      token = await response.text();
      renewAt = Date.now() + RENEW_MS;
      return token;
    },
  });
}
