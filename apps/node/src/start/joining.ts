/**
 * Finds the cluster that `khonsu start --join` names. One address is enough: the node there introduces its
 * cluster over the peer protocol, with the same secret and the same certificates.
 */

import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { codeOf, messageOf } from "@khonsu/core/errors";
import { fetchIntroduction, type TlsIdentity } from "@khonsu/transport-connect/internal";
import { reach } from "../client/reach.ts";
import { CommandError } from "../failure.ts";
import { addressesHere, runningNodes } from "../home/running-nodes.ts";
import { readIdentity } from "../node/config/parts.ts";
import { guardsOf } from "./guards.ts";
import type { Guards } from "./node-folder.ts";

export interface ClusterToJoin {
  readonly clusterId: string;
  readonly name: string;
  /** The members, as "node@host:port". */
  readonly members: readonly string[];
  /** A number above those of all nodes that the cluster has ever had. */
  readonly freeNumber: number;
  /** The address of this machine for members of the cluster. */
  readonly ownHost: string;
  /** Whether the cluster requires a token or a certificate from clients. */
  readonly asksClients: boolean;
  /** The token file of the node that has responded, with digests; undefined if it has sent none. */
  readonly tokens?: string;
  /** The settings that the new node needs to authenticate itself and its clients. */
  readonly guards: Guards;
}

/** How long a node that was just started may take to know its cluster, in milliseconds. */
const TIMEOUT_MS = 10_000;
const ADDRESS = /^(?:\d{1,7}@)?((?:\[[0-9a-fA-F:.]+\]|[^\s:[\]/@]+):\d{1,5})$/;

/**
 * @param text addresses separated by commas; true for the cluster that runs on this machine
 * @param given the guards that the user gives. They override those of the nodes on this machine.
 * @throws CommandError if no node responds, or none accepts this one
 */
export async function clusterToJoin(text: string | true, given: Guards): Promise<ClusterToJoin> {
  const addresses = text === true ? addressesHere() : text.split(",").map((each) => addressIn(each.trim()));
  if (addresses.length === 0) {
    const message =
      "No node runs here that could be joined: khonsu start, without --join, starts the first one; or name a node elsewhere, such as --join 10.0.0.1:50052";
    throw new CommandError(message, { code: "KHONSU_UNAVAILABLE" });
  }
  const here = runningNodes().find(({ address }) => addresses.includes(address));
  const known = here && (await guardsOf(here.data));
  // A node that is given only its own certificate keeps the CAs, and so rejects the same clients.
  const tls = given.tls && { ...known?.tls, ...given.tls };
  const guards = { ...known, ...given, ...(tls !== undefined && { tls }) };
  return { ...(await introducedBy(await reach(addresses).catch(explained), guards)), guards };
}

function addressIn(text: string): string {
  const address = ADDRESS.exec(text)?.[1];
  if (address !== undefined) return address;
  const message = `Cannot join ${JSON.stringify(text)}: expected host:port of a node, such as 10.0.0.1:50052`;
  throw new CommandError(message, { code: "KHONSU_CONFIG_INVALID" });
}

type Introduced = Omit<ClusterToJoin, "guards">;

/** Queries the nodes in turn, and retries while one of them does not know its cluster yet. */
async function introducedBy(addresses: readonly string[], guards: Guards): Promise<Introduced> {
  const tls = await readIdentity(guards.tls);
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    const failures: unknown[] = [];
    for (const address of addresses) {
      try {
        return await introduction(address, tls, guards);
      } catch (error) {
        failures.push(error);
      }
    }
    const isStarting = failures.some((error) => codeOf(error) === "KHONSU_PEER_FAILED");
    if (!isStarting || performance.now() > deadline) throw refused(addresses, failures, guards);
    await pause(100);
  }
}

async function introduction(
  address: string,
  tls: TlsIdentity | undefined,
  guards: Guards,
): Promise<Introduced> {
  const { secret } = guards;
  const { cluster, members, node, ...rest } = await fetchIntroduction({ address, tls, secret });
  return {
    ...rest,
    name: cluster,
    members: seeds(members, { node, address }),
    ownHost: await ownHostTowards(address),
  };
}

interface Seed {
  readonly node: number;
  readonly address: string;
}

/** @param reached the node that has responded, which may have moved since the members last heard of it */
function seeds(members: readonly Seed[], reached: Seed): string[] {
  const addresses = new Map([...members, reached].map(({ address, node }) => [node, address]));
  return Array.from(addresses, ([node, address]) => `${node}@${address}`);
}

/** The error that explains why no node has introduced its cluster, and what to do about it. */
function refused(addresses: readonly string[], failures: readonly unknown[], guards: Guards): CommandError {
  const reasons = failures.map((error, index) => `${addresses[index]}: ${messageOf(error)}`).join("; ");
  const isRefusal = failures.some((error) => codeOf(error) === "KHONSU_PEER_UNAUTHENTICATED");
  return new CommandError(`No node lets this one join: ${reasons}. ${hintFor(reasons, isRefusal, guards)}`, {
    code: isRefusal ? "KHONSU_PEER_UNAUTHENTICATED" : "KHONSU_PEER_UNREACHABLE",
  });
}

function hintFor(reasons: string, isRefusal: boolean, { secret, tls }: Guards): string {
  const certificate = "with --set tls.certificate=…, --set tls.key=… and --set tls.peerCa=…";
  if (isRefusal && !reasons.includes("secret"))
    return `Give this node a certificate from the cluster's CA, ${certificate}`;
  if (isRefusal && secret === undefined)
    return "Set KHONSU_SECRET to the secret of the cluster: the first node printed the whole command, and keeps the secret in the file cluster.secret beside its data";
  if (isRefusal) return "Set KHONSU_SECRET to the secret that the nodes of the cluster have, or to none";
  return tls === undefined
    ? `If the cluster uses TLS, give this node a certificate, ${certificate}`
    : "If the cluster does not use TLS, omit the tls settings";
}

function explained(error: unknown): never {
  if (!(error instanceof CommandError)) throw error;
  const hint =
    "A node that khonsu start runs is reachable from other machines only if it was started with --host and the address of its machine";
  throw new CommandError(`${error.message}. ${hint}`, { code: "KHONSU_UNAVAILABLE", cause: error });
}

/** The local address of the connection to a node. Usually the node can reach this machine there. */
function ownHostTowards(address: string): Promise<string> {
  const { hostname, port } = new URL(`http://${address}`);
  return new Promise((resolve, reject) => {
    const socket = connect(Number(port || 80), hostname.replace(/^\[|\]$/g, ""));
    socket.once("error", reject);
    socket.once("connect", () => {
      resolve(socket.localAddress ?? "127.0.0.1");
      socket.destroy();
    });
  });
}
