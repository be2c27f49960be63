/**
 * CL-16: a node that other machines can reach authenticates both its clients and other nodes, unless its
 * setting `open` says otherwise. Tokens alone would not do, since a program that is accepted as a node can
 * read and write all data.
 */
import { lookup } from "node:dns/promises";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { NodeError } from "../config/errors.ts";
import type { NodeConfig } from "../config/schema.ts";
import { bareHost, isLoopback } from "../own-address.ts";
import type { NodeTransport } from "../transport/node-transport.ts";

export function authenticatesClients({ tls, tokens }: Pick<NodeConfig, "tls" | "tokens">): boolean {
  return tokens !== undefined || tls?.clientCa !== undefined;
}

export function authenticatesPeers(
  { tls }: Pick<NodeConfig, "tls">,
  secret: ClusterSecret | undefined,
): boolean {
  return (secret !== undefined && secret.isOptional !== true) || tls?.peerCa !== undefined;
}

/** Whether a node has to authenticate its callers because of where it listens. */
export async function needsAuthentication(config: Pick<NodeConfig, "listen" | "open">): Promise<boolean> {
  if (config.open === true) return false;
  const resolved = await lookup(bareHost(config.listen.host)).catch(() => undefined);
  return resolved === undefined || !isLoopback(resolved.address);
}

/** @throws NodeError `KHONSU_CONFIG_INVALID` if strangers could reach the data once the node listens */
export async function checkExposure(config: NodeConfig, secret: ClusterSecret | undefined): Promise<void> {
  const hasPeerCheck = authenticatesPeers(config, secret);
  if (config.users !== undefined && !hasPeerCheck) {
    const why = "without a cluster secret or tls.peerCa, any user could join as a node and read everything";
    throw new NodeError("KHONSU_CONFIG_INVALID", `Cannot serve users: ${why}`);
  }
  const missing = [
    ...(authenticatesClients(config) ? [] : ["tokens or tls.clientCa for clients"]),
    ...(hasPeerCheck ? [] : ["secretFile (without the line none) or tls.peerCa for nodes"]),
  ];
  if (missing.length === 0 || !(await needsAuthentication(config))) return;
  throw new NodeError(
    "KHONSU_CONFIG_INVALID",
    `Cannot listen on ${config.listen.host}: anyone who reaches the port could read and change all data. Set ${missing.join(", and ")}. If only trusted programs can reach the port, use --set open=true`,
  );
}

/**
 * `checkExposure` takes a secret or a CA in the settings as proof that nodes authenticate, and `tls` promises
 * encryption. Neither holds if the transport between nodes ignores those settings (CL-18).
 *
 * @throws NodeError `KHONSU_CONFIG_INVALID` if the settings ask for a protection that the transport lacks
 */
export function checkTransport({ secret, secretFile, tls }: NodeConfig, transport: NodeTransport): void {
  const refusal = (what: string, why: string): NodeError =>
    new NodeError("KHONSU_CONFIG_INVALID", `Cannot use ${what}: the transport between nodes ${why}`);
  if ((secret ?? secretFile) !== undefined && transport.renewSecret === undefined)
    throw refusal("a cluster secret", "would accept nodes that lack it");
  if (tls !== undefined && transport.renewTls === undefined)
    throw refusal("tls", "would neither encrypt its links nor verify certificates");
}
