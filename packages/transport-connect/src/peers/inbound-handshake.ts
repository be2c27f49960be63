/**
 * The accepting side of a handshake. If both nodes have a cluster secret, the caller must prove that it knows
 * it before it gets a link or any information (WIRE-12). A joining caller that has no number yet gets an
 * introduction to the cluster instead of a link.
 */

import {
  create,
  type DescMessage,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import {
  type Hello,
  type IntroductionSchema,
  LinkRequestSchema,
  LinkResponseSchema,
} from "../gen/khonsu/peer/v1/peer_pb.ts";
import { prefixed } from "../grpc/message-reader.ts";
import { type ClusterSecret, drawNonce, hasAnother, secretBetween, Transcript } from "./cluster-secret.ts";
import { agreedVersion, fromStarts } from "./handshake.ts";
import type { Link } from "./link.ts";
import type { ClusterIntroduction, PeerIdentity } from "./options.ts";
import type { PeerStream } from "./peer-stream.ts";

/** Handles a message of a handshake. Returns the handler of the next one, or undefined after the last. */
export type Step = (message: Uint8Array) => Step | undefined;

export interface InboundHandshakeOptions {
  /** Read at each handshake, because it may be replaced. */
  readonly secret: ClusterSecret | undefined;
  readonly introduce: (() => ClusterIntroduction) | undefined;
  identity(): PeerIdentity;
  /**
   * @param proved the secret that the caller has proved; undefined if there is none
   * @throws TransportError if this node rejects the caller
   */
  accept(hello: Hello, proved: string | undefined): Link;
}

export class InboundHandshake {
  readonly #stream: PeerStream;
  readonly #options: InboundHandshakeOptions;
  readonly #onLink: (link: Link) => void;

  /** @param onLink called with the link of the caller before it carries frames */
  constructor(stream: PeerStream, options: InboundHandshakeOptions, onLink: (link: Link) => void) {
    this.#stream = stream;
    this.#options = options;
    this.#onLink = onLink;
  }

  /**
   * Handles the first message.
   * @throws TransportError if the caller is rejected; so do the steps that follow
   */
  begin(first: Uint8Array): Step | undefined {
    const { hello } = decoded(LinkRequestSchema, first);
    if (hello === undefined) throw silent();
    const { node: self } = this.#options.identity();
    const secret = secretBetween(hello, self, this.#options.secret);
    if (secret === undefined) {
      this.#welcome(hello, undefined);
      return undefined;
    }
    const transcript = new Transcript(first, this.#respond({ challenge: drawNonce() }));
    return (second) => {
      const { proof } = decoded(LinkRequestSchema, second);
      const text = secret.texts.find((each) => transcript.isProof(proof, "caller", each));
      if (text === undefined) throw hasAnother(hello.node, self);
      this.#welcome(hello, { transcript, text });
      return undefined;
    };
  }

  /** @param proved the secret that the caller has proved; this node proves it after its welcome */
  #welcome(
    hello: Hello,
    proved: { readonly transcript: Transcript; readonly text: string } | undefined,
  ): void {
    const { accept, identity } = this.#options;
    const link = hello.to === 0 ? undefined : accept(hello, proved?.text);
    const { clusterId, incarnation, node, starts } = identity();
    const welcome = this.#respond({
      welcome: {
        ...{ clusterId, node, incarnation: BigInt(incarnation), ...fromStarts(starts) },
        protocol: link?.remote.protocol ?? agreedVersion(hello, identity()),
        ...(link === undefined && { introduction: this.#introduction() }),
      },
    });
    if (proved !== undefined) {
      const { text, transcript } = proved;
      transcript.add(welcome);
      this.#respond({ proof: transcript.prove("called", text) });
    }
    if (link === undefined) {
      this.#stream.end();
      return;
    }
    this.#onLink(link);
    link.carry(this.#stream, link.outbox.main);
  }

  #introduction(): MessageInitShape<typeof IntroductionSchema> {
    const { identity, introduce } = this.#options;
    if (introduce === undefined)
      throw new TransportError("KHONSU_PEER_MISMATCH", `This is node ${identity().node}, not node 0`);
    try {
      const { members, ...rest } = introduce();
      return { ...rest, members: [...members] };
    } catch (cause) {
      throw new TransportError("KHONSU_PEER_FAILED", messageOf(cause), { cause });
    }
  }

  /** @returns the message as it is sent */
  #respond(response: MessageInitShape<typeof LinkResponseSchema>): Uint8Array {
    const message = toBinary(LinkResponseSchema, create(LinkResponseSchema, response));
    this.#stream.write(prefixed(message));
    return message;
  }
}

/** @throws TransportError `KHONSU_FRAME_MALFORMED` */
export function decoded<D extends DescMessage>(schema: D, message: Uint8Array): MessageShape<D> {
  try {
    return fromBinary(schema, message);
  } catch (cause) {
    throw new TransportError("KHONSU_FRAME_MALFORMED", `The stream cannot be read: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** The error for a stream that ends, or sends something else, before it has introduced the caller. */
export function silent(): TransportError {
  return new TransportError("KHONSU_FRAME_MALFORMED", "A link begins with hello");
}
