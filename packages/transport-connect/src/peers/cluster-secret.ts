/**
 * Proves to another node that this one knows the cluster secret, without sending it (WIRE-12). Both nodes
 * generate a nonce for each link. A proof is an HMAC of the handshake transcript so far, keyed with the
 * secret, so it is valid for this link only. Later traffic on the link is neither encrypted nor signed; that
 * requires TLS.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { TransportError } from "../errors.ts";
import type { Hello } from "../gen/khonsu/peer/v1/peer_pb.ts";

/** The secret that all nodes of a cluster share. */
export interface ClusterSecret {
  /**
   * The accepted values of the secret, at least one. The node proves the first one to nodes that it dials,
   * and accepts all of them from others. There are several while the secret is being rotated.
   */
  readonly texts: readonly string[];
  /** Whether nodes without a secret may connect, while a cluster is introducing one. Default: false. */
  readonly isOptional?: boolean | undefined;
}

/** @throws TransportError `KHONSU_INVALID_OPTION` if `texts` is empty */
export function checkSecret(secret: ClusterSecret | undefined): void {
  if (secret?.texts.length === 0)
    throw new TransportError("KHONSU_INVALID_OPTION", "The cluster secret has no value");
}

/** @param proved the secret that another node has proved; undefined if it has proved none */
export function isAccepted(proved: string | undefined, secret: ClusterSecret | undefined): boolean {
  if (secret === undefined) return true;
  return proved === undefined ? secret.isOptional === true : secret.texts.includes(proved);
}

type Side = "caller" | "called";

const NONCE_BYTES = 32;

export function drawNonce(): Uint8Array {
  return randomBytes(NONCE_BYTES);
}

/** The messages of a handshake, which are the same on both sides. */
export class Transcript {
  readonly #hash = createHash("sha256");

  /** @param messages the initial messages, serialized */
  constructor(...messages: readonly Uint8Array[]) {
    for (const message of messages) this.add(message);
  }

  add(message: Uint8Array): void {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(message.length);
    this.#hash.update(length).update(message);
  }

  /** Proves that `side` knows `secret`. One side cannot replay the other's proof. */
  prove(side: Side, secret: string): Uint8Array {
    return createHmac("sha256", secret).update(`khonsu ${side}`).update(this.#hash.copy().digest()).digest();
  }

  isProof(proof: Uint8Array, side: Side, secret: string): boolean {
    const expected = this.prove(side, secret);
    return proof.length === expected.length && timingSafeEqual(proof, expected);
  }
}

/**
 * Decides how the accepting node treats a caller. Returns the secret that the two prove to each other, or
 * undefined if they connect without one.
 *
 * @throws TransportError `KHONSU_PEER_UNAUTHENTICATED` if one of them has no secret and the other requires
 * one
 */
export function secretBetween(
  { needsProof, node, nonce }: Hello,
  self: number,
  secret: ClusterSecret | undefined,
): ClusterSecret | undefined {
  const hasSecret = nonce.length > 0;
  if (hasSecret && nonce.length < NONCE_BYTES)
    throw new TransportError("KHONSU_FRAME_MALFORMED", `${nonce.length} random bytes are too few`);
  if (hasSecret && secret === undefined && needsProof) throw hasNone(self, node);
  if (!hasSecret && secret !== undefined && !secret.isOptional) throw hasNone(node, self);
  return hasSecret ? secret : undefined;
}

/** The error for a node that has no secret, when the other requires one. Both nodes log it. */
export function hasNone(without: number, other: number): TransportError {
  const why = `${named(other)} links only with nodes that have it`;
  return unauthenticated(`${named(without)} has no cluster secret, and ${why}`);
}

/** The error for a node whose proof is invalid. Both nodes log it. */
export function hasAnother(wrong: number, other: number): TransportError {
  return unauthenticated(`${named(wrong)} has a different cluster secret than ${named(other)}`);
}

/** @param node 0 for a node that is joining and has no number yet */
function named(node: number): string {
  return node === 0 ? "the new node" : `node ${node}`;
}

function unauthenticated(text: string): TransportError {
  const message = `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
  return new TransportError("KHONSU_PEER_UNAUTHENTICATED", message);
}
