/**
 * The dialling side of a link. It connects, introduces itself, checks the other node, and opens the second
 * stream.
 */
import { randomBytes } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { BulkRequestSchema } from "../gen/khonsu/peer/v1/peer_pb.ts";
import { ClientStream } from "../grpc/client-stream.ts";
import { prefixed } from "../grpc/message-reader.ts";
import type { TlsIdentity } from "../server/tls.ts";
import type { ClusterSecret } from "./cluster-secret.ts";
import { fromConnectError } from "./connect-error.ts";
import { Connection } from "./connection.ts";
import { greet } from "./greet.ts";
import { type Agreed, checkWelcome, LINK_ID_BYTES } from "./handshake.ts";
import type { Link } from "./link.ts";
import { frameBytesMax, type PeerIdentity, type PeerLimits } from "./options.ts";
import { BULK_PATH, LINK_PATH, type PeerStream } from "./peer-stream.ts";

export interface DialOptions {
  readonly address: string;
  readonly node: number;
  readonly self: PeerIdentity;
  readonly limits: PeerLimits;
  readonly tls: TlsIdentity | undefined;
  readonly secret: ClusterSecret | undefined;
  /** Aborts the attempt with its reason. */
  readonly signal: AbortSignal;
  /** Called after the handshake. */
  readonly establish: (remote: Agreed, id: string) => Link;
}

/**
 * Dials, and resolves when the link has ended.
 *
 * @throws TransportError if the link was never up
 */
export async function dial(options: DialOptions): Promise<void> {
  const { address, limits, node, signal, tls } = options;
  let connection: Connection | undefined;
  let link: Link | undefined;
  const destroy = () => connection?.destroy();
  signal.addEventListener("abort", destroy, { once: true });
  const what = `Cannot reach node ${node} at ${address}`;
  const toError = (reason: unknown) => fromConnectError(what, signal.aborted ? signal.reason : reason);
  const open = async (path: string) =>
    new ClientStream(await connection!.call(path), frameBytesMax(limits), toError);
  try {
    // The constructor throws if the address is invalid.
    connection = new Connection(address, limits, tls);
    const id = randomBytes(LINK_ID_BYTES);
    link = await welcomed(await open(LINK_PATH), id, options);
    const ended = new Promise((resolve) => link?.ended.signal.addEventListener("abort", resolve));
    const bulk = await open(BULK_PATH);
    bulk.write(prefixed(toBinary(BulkRequestSchema, create(BulkRequestSchema, { link: id }))));
    link.carry(bulk, link.outbox.bulk);
    if (!link.isEnded) await ended;
  } catch (reason) {
    const error = toError(reason);
    link?.end(error);
    throw error;
  } finally {
    signal.removeEventListener("abort", destroy);
    destroy();
  }
}

/**
 * Introduces this node. Resolves with the link once the other node has accepted it. The link is then already
 * carrying frames.
 */
function welcomed(stream: PeerStream, id: Uint8Array, options: DialOptions): Promise<Link> {
  const { establish, node, secret, self } = options;
  return new Promise((resolve, reject) => {
    greet(stream, {
      ...{ self, to: node, link: id, secret, onFailure: reject },
      onWelcome: (welcome, proved) => {
        const remote = { ...checkWelcome(welcome, node, self), secret: proved };
        const link = establish(remote, Buffer.from(id).toString("hex"));
        link.carry(stream, link.outbox.main);
        resolve(link);
      },
    });
  });
}
