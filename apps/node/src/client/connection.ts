/**
 * Decides which nodes a command talks to, with which credentials, and how long it waits. It takes these from
 * the flags, from the environment, and from the nodes that run on this machine.
 */

import type { ClientTls } from "@khonsu/transport-connect";
import { CommandError } from "../failure.ts";
import { type ConnectionFlags, DEFAULT_ADDRESSES } from "../flags/options.ts";
import { tokenHere } from "../home/node-token.ts";
import { addressesHere } from "../home/running-nodes.ts";
import { readText } from "../read-text.ts";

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
  const addresses = addressesOf(flags.address);
  return {
    addresses,
    token: (await tokenOf(flags)) ?? tokenHere(addresses),
    tls: await tlsOf(flags),
    timeoutMs: flags.timeout === undefined ? undefined : flags.timeout * 1000,
  };
}

function addressesOf(given: readonly string[]): readonly string[] {
  if (given !== DEFAULT_ADDRESSES) return given;
  const here = addressesHere();
  return here.length > 0 ? here : given;
}

/** The bearer token. If a file is named, the token is read from it. */
async function tokenOf({ token, tokenFile }: ConnectionFlags): Promise<string | undefined> {
  return tokenFile === undefined ? token : (await textOf(tokenFile, "token")).trim();
}

/** The TLS settings; undefined if the connection is not encrypted. */
async function tlsOf({ tls, ca, certificate, key }: ConnectionFlags): Promise<ClientTls | undefined> {
  if ((certificate === undefined) !== (key === undefined))
    throw new CommandError("--certificate and --key must be given together", {
      code: "KHONSU_INVALID_OPTION",
    });
  if (!tls && ca === undefined && certificate === undefined) return undefined;
  return {
    ...(ca !== undefined && { ca: await textOf(ca, "CA") }),
    ...(certificate !== undefined && { certificate: await textOf(certificate, "certificate") }),
    ...(key !== undefined && { key: await textOf(key, "key") }),
  };
}

function textOf(path: string, what: string): Promise<string> {
  const failed = `Cannot read the file of the ${what}, ${path}`;
  return readText(
    path,
    (why, cause) => new CommandError(`${failed}: ${why}`, { code: "KHONSU_FILE_FAILED", cause }),
  );
}
