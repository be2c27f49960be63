/** The client's credentials and trusted CAs, from the flags and the environment. */

import { readFile } from "node:fs/promises";
import { messageOf } from "@khonsu/core/errors";
import type { ClientTls } from "@khonsu/transport-connect";
import type { ConnectionFlags } from "../commands/options.ts";
import { CommandError } from "../failure.ts";

/** The bearer token. If a file is named, the token is read from it. */
export async function tokenOf({ token, tokenFile }: ConnectionFlags): Promise<string | undefined> {
  return tokenFile === undefined ? token : (await textOf(tokenFile, "token")).trim();
}

/** The TLS settings; undefined if the connection is not encrypted. */
export async function tlsOf({ tls, ca, certificate, key }: ConnectionFlags): Promise<ClientTls | undefined> {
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

async function textOf(path: string, what: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    throw new CommandError(`Cannot read the file of the ${what}, ${path}: ${messageOf(cause)}`, {
      code: "KHONSU_FILE_FAILED",
      cause,
    });
  }
}
