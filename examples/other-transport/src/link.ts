/**
 * One TCP connection between two nodes. It begins with a handshake:
 *
 * 1. Each side sends a hello with its node, its cluster and a random nonce.
 * 2. The dialling side proves the cluster secret, by an HMAC of both hellos. The nonces make that proof
 *    useless on any other connection.
 * 3. The accepting side checks the proof, and only then sends its own, so a stranger learns nothing that
 *    depends on the secret.
 *
 * Afterwards both sides may send messages and requests. Pending requests fail when the connection breaks.
 */
import { createHmac, randomUUID, timingSafeEqual } from "node:crypto";
import type { Socket } from "node:net";
import type { ClusterSecret, TransportContext } from "@khonsu/node";
import { encodeFrame, type Frame, FrameReader } from "./frames.ts";

export type LinkContext = Pick<TransportContext, "clusterId" | "messageBytesMax" | "onCall" | "onMessage">;

/** The limits of a connection that has not yet proved the secret. */
const HANDSHAKE_BYTES_MAX = 4096;
const HANDSHAKE_MS = 5000;
/** Enough for the header of a frame and the name of its channel. */
const FRAME_OVERHEAD_BYTES = 512;

export class Link {
  readonly #socket: Socket;
  readonly #context: LinkContext;
  readonly #reader = new FrameReader(HANDSHAKE_BYTES_MAX);
  readonly #frames: AsyncGenerator<Frame, void, undefined>;
  readonly #waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
  #lastRequest = 0;

  constructor(socket: Socket, context: LinkContext) {
    this.#socket = socket.setNoDelay(true).setKeepAlive(true, 1000);
    this.#context = context;
    this.#frames = this.#reader.read(socket);
    // The reader of the frames gets the error.
    socket.on("error", () => {});
    socket.on("close", () => {
      for (const { reject } of this.#waiting.values()) reject(new Error("The connection broke"));
    });
  }

  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  /**
   * @param dialled the node that this one has dialled; undefined if it has accepted the connection
   * @returns the other node
   * @throws Error if that is another node, belongs to another cluster, or lacks the secret
   */
  async handshake(self: number, secret: ClusterSecret | undefined, dialled?: number): Promise<number> {
    using _timer = setTimeout(() => this.#socket.destroy(new Error("The handshake is late")), HANDSHAKE_MS);
    const cluster = this.#context.clusterId();
    const own = JSON.stringify({ node: self, cluster, nonce: randomUUID() });
    this.#say(own);
    const other = await this.#hear();
    const hello: { node: number; cluster: string } = JSON.parse(other);
    if (!Number.isInteger(hello.node) || hello.node === self || hello.node !== (dialled ?? hello.node))
      throw new Error(`Node ${hello.node} was not expected`);
    if (cluster !== "" && hello.cluster !== "" && hello.cluster !== cluster)
      throw new Error(`Node ${hello.node} belongs to another cluster`);
    const isDialling = dialled !== undefined;
    // The side is part of a proof, so that a node's own proof cannot be sent back to it.
    const ownProofs = proofsOf(secret, JSON.stringify([isDialling, own, other])).join(" ");
    if (isDialling) this.#say(ownProofs);
    const given = (await this.#hear()).split(" ");
    const expected = proofsOf(secret, JSON.stringify([!isDialling, other, own]));
    if (!expected.some((proof) => given.some((each) => isSameProof(each, proof))))
      throw new Error(`Node ${hello.node} has a different cluster secret`);
    if (!isDialling) this.#say(ownProofs);
    this.#reader.bytesMax = this.#context.messageBytesMax + FRAME_OVERHEAD_BYTES;
    return hello.node;
  }

  /** Handles the frames of the other node, until the connection ends. */
  async serve(from: number): Promise<void> {
    for await (const { body, channel, kind, number } of this.#frames) {
      if (kind === "message") this.#context.onMessage(from, number, body);
      else if (kind === "request") void this.#respond(from, number, channel, body);
      else if (kind === "response") this.#waiting.get(number)?.resolve(body);
      else this.#waiting.get(number)?.reject(peerFailed(Buffer.from(body).toString()));
    }
  }

  send(group: number, message: Uint8Array): void {
    this.#write("message", group, message);
  }

  async call(channel: string, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (this.#socket.destroyed) throw new Error("The connection broke");
    const number = ++this.#lastRequest;
    const response = Promise.withResolvers<Uint8Array>();
    using _timer = setTimeout(() => response.reject(new Error("The node has not responded")), timeoutMs);
    this.#waiting.set(number, response);
    this.#write("request", number, body, channel);
    return await response.promise.finally(() => this.#waiting.delete(number));
  }

  close(): void {
    this.#socket.destroy();
  }

  async #respond(from: number, number: number, channel: string, body: Uint8Array): Promise<void> {
    try {
      this.#write("response", number, await this.#context.onCall(from, channel, body));
    } catch (error) {
      this.#write("failure", number, Buffer.from(String(error)));
    }
  }

  #say(text: string): void {
    this.#write("handshake", 0, Buffer.from(text));
  }

  async #hear(): Promise<string> {
    const { value } = await this.#frames.next();
    if (value?.kind !== "handshake") throw new Error("The other side has refused the handshake");
    return Buffer.from(value.body).toString();
  }

  #write(kind: Frame["kind"], number: number, body: Uint8Array, channel = ""): void {
    if (this.#socket.writable) this.#socket.write(encodeFrame({ kind, number, channel, body }));
  }
}

/** The error of a call that has reached its node and failed there. */
export function peerFailed(cause: unknown): Error {
  return Object.assign(new Error(String(cause)), { code: "KHONSU_PEER_FAILED" });
}

/** One proof for each secret that the node accepts. The empty key stands for nodes without a secret. */
function proofsOf(secret: ClusterSecret | undefined, transcript: string): string[] {
  const keys = secret === undefined ? [""] : [...secret.texts, ...(secret.isOptional ? [""] : [])];
  return keys.map((key) => createHmac("sha256", key).update(transcript).digest("hex"));
}

function isSameProof(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
