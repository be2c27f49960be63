/**
 * Decides which nodes may link (WIRE-2). Both sides check the other. The accepting node rejects with a
 * reason. The dialling node rejects the link if a different node responds than the one it dialled.
 */

import type { Starts } from "@khonsu/cluster/internal";
import { TransportError } from "../errors.ts";
import type { Hello, Welcome } from "../gen/khonsu/peer/v1/peer_pb.ts";
import type { PeerIdentity, ProtocolRange } from "./options.ts";

/** The versions of the protocol between nodes that this code supports (WIRE-15). */
export const PEER_PROTOCOL: ProtocolRange = Object.freeze({ min: 2, max: 2 });

const NODE_MAX = 2 ** 21 - 1;
export const LINK_ID_BYTES = 16;
/** As many as a node keeps (`starts.ts` of the cluster package). Fewer would refuse a much restarted node. */
const MARKS_MAX = 1024;

/** A node's description of itself, and the version that both nodes use. */
export interface Introduced extends Omit<PeerIdentity, "speaks"> {
  readonly protocol: number;
}

/** The other node of a link. */
export interface Agreed extends Introduced {
  /** The cluster secret that both nodes have proved; undefined if they link without one. */
  readonly secret: string | undefined;
}

/** @throws TransportError `KHONSU_FRAME_MALFORMED`, `KHONSU_PROTOCOL_VERSION`, `KHONSU_PEER_MISMATCH` */
export function checkHello(hello: Hello, self: PeerIdentity): Introduced {
  const { clusterId, incarnation, link, node, to } = hello;
  if (link.length !== LINK_ID_BYTES) throw malformedHello();
  const protocol = agreedVersion(hello, self);
  checkCluster(clusterId, self);
  if (to !== self.node) throw mismatch(`This is node ${self.node}, not node ${to}`);
  if (node === self.node) throw mismatch(`This is node ${self.node} itself, or another of the same number`);
  return { protocol, clusterId, node: toNode(node), ...diskOf(incarnation, hello.starts) };
}

/**
 * The highest version that both nodes speak.
 * @throws TransportError `KHONSU_FRAME_MALFORMED`, `KHONSU_PROTOCOL_VERSION`
 */
export function agreedVersion({ node, protocolMax, protocolMin }: Hello, self: PeerIdentity): number {
  if (protocolMin > protocolMax) throw malformedHello();
  const { max, min } = self.speaks ?? PEER_PROTOCOL;
  const protocol = Math.min(protocolMax, max);
  if (protocol >= Math.max(protocolMin, min)) return protocol;
  throw new TransportError(
    "KHONSU_PROTOCOL_VERSION",
    `Node ${node} speaks versions ${protocolMin} to ${protocolMax}, node ${self.node} speaks ${min} to ${max}`,
  );
}

/** @throws TransportError `KHONSU_FRAME_MALFORMED`, `KHONSU_PROTOCOL_VERSION`, `KHONSU_PEER_MISMATCH` */
export function checkWelcome(welcome: Welcome, called: number, self: PeerIdentity): Introduced {
  const { clusterId, incarnation, node, protocol } = welcome;
  const { max, min } = self.speaks ?? PEER_PROTOCOL;
  if (protocol < min || protocol > max) {
    throw new TransportError(
      "KHONSU_PROTOCOL_VERSION",
      `Node ${node} chose version ${protocol}, which was not offered`,
    );
  }
  checkCluster(clusterId, self);
  if (node !== called) throw mismatch(`Node ${node} answered in place of node ${called}`);
  return { protocol, clusterId, node: toNode(node), ...diskOf(incarnation, welcome.starts) };
}

function checkCluster(clusterId: string, self: PeerIdentity): void {
  if (clusterId === self.clusterId || clusterId === "" || self.clusterId === "") return;
  throw mismatch(
    `Node ${self.node} belongs to cluster ${quoted(self.clusterId)}, the other to ${quoted(clusterId)}`,
  );
}

function toNode(node: number): number {
  if (node < 1 || node > NODE_MAX) throw malformedHello();
  return node;
}

function diskOf(incarnation: bigint, starts: Hello["starts"]): Pick<PeerIdentity, "incarnation" | "starts"> {
  if (incarnation >= 2n ** 32n) throw malformedHello();
  return { incarnation: Number(incarnation), starts: starts && toStarts(starts) };
}

function toStarts({ count, marks }: NonNullable<Hello["starts"]>): Starts {
  if (count >= 2n ** 52n || marks.length === 0 || marks.length > MARKS_MAX) throw malformedHello();
  return { count: Number(count), marks };
}

/** A node's report of its starts. */
export function fromStarts(starts: Starts | undefined) {
  return starts === undefined ? {} : { starts: { count: BigInt(starts.count), marks: [...starts.marks] } };
}

function mismatch(message: string): TransportError {
  return new TransportError("KHONSU_PEER_MISMATCH", message);
}

function malformedHello(): TransportError {
  return new TransportError("KHONSU_FRAME_MALFORMED", "The link does not begin with a valid handshake");
}

/** Text from another node, shortened and quoted for a log. */
function quoted(text: string): string {
  return JSON.stringify(text.length <= 64 ? text : `${text.slice(0, 64)}...`);
}
