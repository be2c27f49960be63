/**
 * The dialling side of a handshake. It introduces itself and waits for a welcome. If both nodes have a
 * cluster secret, each proves that it knows it before anything else is exchanged (WIRE-12).
 */
import { create, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import type { TransportError } from "../errors.ts";
import {
  HelloSchema,
  LinkRequestSchema,
  LinkResponseSchema,
  type Welcome,
} from "../gen/khonsu/peer/v1/peer_pb.ts";
import { prefixed } from "../grpc/message-reader.ts";
import { malformed } from "../wire/malformed.ts";
import { type ClusterSecret, drawNonce, hasAnother, hasNone, Transcript } from "./cluster-secret.ts";
import { fromStarts, PEER_PROTOCOL } from "./handshake.ts";
import type { PeerIdentity } from "./options.ts";
import type { PeerStream } from "./peer-stream.ts";

export interface GreetOptions {
  readonly self: PeerIdentity;
  /** The number of the called node; 0 if it is not known. */
  readonly to: number;
  /** The random id of the link. */
  readonly link: Uint8Array;
  readonly secret: ClusterSecret | undefined;
  /**
   * Called once, as soon as the other node has accepted this one. It sets new handlers for the stream. An
   * error that it throws ends the stream.
   *
   * @param proved the secret that both nodes have proved; undefined if there is none
   */
  readonly onWelcome: (welcome: Welcome, proved: string | undefined) => void;
  /** Called if the stream ends earlier. */
  readonly onFailure: (error: TransportError) => void;
}

export function greet(stream: PeerStream, options: GreetOptions): void {
  const { link, onFailure, onWelcome, secret, self, to } = options;
  const { clusterId, incarnation, node, speaks = PEER_PROTOCOL } = self;
  const hello = serialized({
    hello: create(HelloSchema, {
      ...{ protocolMin: speaks.min, protocolMax: speaks.max, clusterId, node, to, link },
      incarnation: BigInt(incarnation),
      ...fromStarts(self.starts),
      ...(secret !== undefined && { nonce: drawNonce(), needsProof: !secret.isOptional }),
    }),
  });
  const called = to === 0 ? "the server" : `node ${to}`;
  const unwelcome = malformed(`${called} did not welcome`);
  /** Set once the other node has asked for a proof. */
  let transcript: Transcript | undefined;
  /** Waits for the proof of the other node. */
  let unproven: Welcome | undefined;
  const onMessage = (message: Uint8Array): void => {
    const { challenge, proof, welcome } = fromBinary(LinkResponseSchema, message);
    if (unproven !== undefined) {
      if (!transcript!.isProof(proof, "called", secret!.texts[0]!)) throw hasAnother(unproven.node, node);
      onWelcome(unproven, secret!.texts[0]);
    } else if (welcome !== undefined && transcript !== undefined) {
      transcript.add(message);
      unproven = welcome;
    } else if (welcome !== undefined) {
      if (secret !== undefined && !secret.isOptional) throw hasNone(welcome.node, node);
      onWelcome(welcome, undefined);
    } else if (challenge.length > 0 && transcript === undefined && secret !== undefined) {
      transcript = new Transcript(hello, message);
      stream.write(prefixed(serialized({ proof: transcript.prove("caller", secret.texts[0]!) })));
    } else throw unwelcome;
  };
  stream.handlers = { onMessage, onDrain: () => {}, onEnd: (error) => onFailure(error ?? unwelcome) };
  stream.write(prefixed(hello));
}

function serialized(request: MessageInitShape<typeof LinkRequestSchema>): Uint8Array {
  return toBinary(LinkRequestSchema, create(LinkRequestSchema, request));
}
