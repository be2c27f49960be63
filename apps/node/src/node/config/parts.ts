/** Converts a configuration to the options of a node's parts. */
import type { ReplicaOptions } from "@khonsu/paxos";
import { readTlsFiles, type TlsIdentity } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "./schema.ts";

/** The default port is this number plus the number of the node. */
const DEFAULT_PORT_BASE = 50_051;

/**
 * The limits for the client sessions that a group's log tracks. These clients are its replicas, and each
 * start of a replica counts as a new one. There are therefore few of them, each with many commands in flight.
 * The values are fixed, because checkpoints contain them.
 */
const SESSIONS = { sessionWindow: 4096, sessionsMax: 64 };

/**
 * The port to listen on: the configured one, or that of this node's address among the initial members, or the
 * default for its number.
 */
export function portOf({ bootstrap, listen, node }: NodeConfig): number {
  const initialMember = bootstrap?.find((member) => member.node === node);
  const known =
    initialMember && Number(initialMember.address.slice(initialMember.address.lastIndexOf(":") + 1));
  return listen.port ?? known ?? DEFAULT_PORT_BASE + node;
}

export function limitsOf({ checkpoints, limits, timing }: NodeConfig): Partial<ReplicaOptions> {
  return {
    electionTimeoutTicks: timing.electionTicks,
    batchBytesMax: limits.messageBytes,
    checkpointEntries: checkpoints.entries,
    checkpointBytes: checkpoints.bytes,
    retainEntries: checkpoints.retainEntries,
    ...SESSIONS,
  };
}

/** @throws TransportError `KHONSU_TLS_INVALID` */
export async function readIdentity(tls: NodeConfig["tls"]): Promise<TlsIdentity | undefined> {
  if (tls === undefined) return undefined;
  const { certificate, clientCa, key, peerCa } = tls;
  return readTlsFiles({
    certificateFile: certificate,
    keyFile: key,
    peerCaFile: peerCa,
    clientCaFile: clientCa,
  });
}
