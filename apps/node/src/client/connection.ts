/**
 * Decides which nodes a command talks to, with which credentials, and how long it waits. It takes these from
 * the flags, from the environment, and from the nodes that run on this machine.
 */
import type { ClientTls } from "@khonsu/transport-connect";
import { type ConnectionFlags, DEFAULT_ADDRESSES } from "../commands/options.ts";
import { addressesHere } from "../start/running-nodes.ts";
import { tlsOf, tokenOf } from "./credentials.ts";

export interface Connection {
  /** The addresses of nodes, at least one. */
  readonly addresses: readonly string[];
  readonly token: string | undefined;
  readonly tls: ClientTls | undefined;
  /** The request timeout in milliseconds; undefined if the user has set none. */
  readonly timeoutMs: number | undefined;
}

/** @throws CommandError if a file cannot be read */
export async function connectionOf(flags: ConnectionFlags): Promise<Connection> {
  return {
    addresses: addressesOf(flags.address),
    token: await tokenOf(flags),
    tls: await tlsOf(flags),
    timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1000,
  };
}

function addressesOf(given: readonly string[]): readonly string[] {
  if (given !== DEFAULT_ADDRESSES) return given;
  const here = addressesHere();
  return here.length > 0 ? here : given;
}
