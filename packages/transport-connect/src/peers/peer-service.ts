/**
 * The accepting side of a link: `PeerService` of `proto/khonsu/peer/v1`, as gRPC without Connect. If
 * certificates are required, a caller without one is rejected before its first message (WIRE-1). A message
 * larger than the limit is never read in full (WIRE-5).
 */

import type { TLSSocket } from "node:tls";
import type { Runtime } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { TransportError } from "../errors.ts";
import { BulkRequestSchema } from "../gen/khonsu/peer/v1/peer_pb.ts";
import { prefixed } from "../grpc/message-reader.ts";
import { ServerStream } from "../grpc/server-stream.ts";
import type { StreamCall, StreamRoutes } from "../server/stream-routes.ts";
import {
  decoded,
  InboundHandshake,
  type InboundHandshakeOptions,
  type Step,
  silent,
} from "./inbound-handshake.ts";
import type { Link } from "./link.ts";
import { frameBytesMax, type PeerLimits } from "./options.ts";
import { BULK_PATH, LINK_PATH, NO_HANDLERS, type PeerStream } from "./peer-stream.ts";

export interface PeerServiceOptions extends InboundHandshakeOptions {
  readonly limits: PeerLimits;
  readonly runtime: Runtime;
  /** Whether callers need a certificate signed by the peer CA. */
  readonly needsCertificate: boolean;
  linkOf(id: string): Link | undefined;
  onRefused(remote: string, error: TransportError): void;
}

export function servePeers(streams: StreamRoutes, options: PeerServiceOptions): void {
  /** The connection over which each link arrived. */
  const connections = new WeakMap<Link, unknown>();
  streams.handle(LINK_PATH, (call) => {
    const onLink = (link: Link): void => {
      connections.set(link, connectionOf(call));
      call.onPeer?.();
    };
    begin(call, options, (stream) => {
      const handshake = new InboundHandshake(stream, options, onLink);
      return (message) => handshake.begin(message);
    });
  });
  streams.handle(BULK_PATH, (call) => {
    begin(call, options, (stream) => (message) => {
      const id = Buffer.from(decoded(BulkRequestSchema, message).link).toString("hex");
      const link = options.linkOf(id);
      // Without TLS others can read the id, so it proves nothing, and the stream must arrive on the link's
      // own connection.
      const isStranger = link?.remote.secret !== undefined && connections.get(link) !== connectionOf(call);
      if (link === undefined || isStranger)
        throw new TransportError("KHONSU_PEER_MISMATCH", "There is no such link");
      call.onPeer?.();
      stream.write(prefixed(new Uint8Array()));
      link.carry(stream, link.outbox.bulk);
      return undefined;
    });
  });
}

function connectionOf({ response }: StreamCall): unknown {
  return response.stream.session;
}

/** Serves a stream until its handshake is complete, which must happen within a timeout. */
function begin(call: StreamCall, options: PeerServiceOptions, firstStep: (stream: PeerStream) => Step): void {
  const { limits, needsCertificate, runtime } = options;
  const { isPeer, remote } = call.connection;
  const stream = new ServerStream(call, frameBytesMax(limits));
  let cancel = (): void => {};
  const refuse = (error: TransportError): void => {
    cancel();
    stream.handlers = NO_HANDLERS;
    options.onRefused(remote, error);
    stream.end(error);
  };
  if (needsCertificate && !isPeer) {
    const certificateError = String((call.request.socket as TLSSocket).authorizationError);
    const message = /^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(certificateError)
      ? `The peer's certificate is not valid now (${certificateError}): check its dates and the nodes' clocks`
      : "Peers must present a certificate signed by the peer CA";
    refuse(new TransportError("KHONSU_PEER_UNAUTHENTICATED", message));
    return;
  }
  const late = `The handshake did not complete within ${limits.dialTimeoutMs} ms`;
  cancel = runtime.schedule(limits.dialTimeoutMs, () =>
    refuse(new TransportError("KHONSU_PEER_TIMEOUT", late)),
  );
  let step: Step | undefined = firstStep(stream);
  stream.handlers = {
    onMessage: (message) => {
      try {
        step = step?.(message);
        if (step === undefined) cancel();
      } catch (reason) {
        refuse(refusalOf(reason));
      }
    },
    onDrain: () => {},
    onEnd: (error) => refuse(error ?? silent()),
  };
}

function refusalOf(reason: unknown): TransportError {
  if (reason instanceof TransportError) return reason;
  return new TransportError("KHONSU_PEER_UNREACHABLE", `The stream broke: ${messageOf(reason)}`, {
    cause: reason,
  });
}
