/**
 * Fetches from a member the information that a new node needs to join its cluster. The caller has no node
 * number yet, and knows only an address and the cluster secret, if there is one.
 */
import { randomBytes } from "node:crypto";
import { TransportError } from "../errors.ts";
import type { Introduction, Welcome } from "../gen/khonsu/peer/v1/peer_pb.ts";
import { ClientStream } from "../grpc/client-stream.ts";
import { assertUsable, type TlsIdentity } from "../server/tls.ts";
import type { ClusterSecret } from "./cluster-secret.ts";
import { fromConnectError } from "./connect-error.ts";
import { Connection } from "./connection.ts";
import { greet } from "./greet.ts";
import { LINK_ID_BYTES } from "./handshake.ts";
import { type ClusterIntroduction, DEFAULT_PEER_LIMITS, frameBytesMax } from "./options.ts";
import { LINK_PATH } from "./peer-stream.ts";

export interface IntroductionOptions {
  /** The address of a member, as `host:port`. */
  readonly address: string;
  /** The certificate of the new node. Default: no TLS. */
  readonly tls?: TlsIdentity | undefined;
  /** The cluster secret. Default: none. */
  readonly secret?: ClusterSecret | undefined;
  /** The response timeout, in milliseconds. Default: 2,000. */
  readonly timeoutMs?: number | undefined;
}

/** The cluster of the node that responded. */
export interface IntroducedCluster extends ClusterIntroduction {
  /** The random id that the cluster was assigned at bootstrap. */
  readonly clusterId: string;
  /** The number of the node that responded. */
  readonly node: number;
}

/**
 * @throws TransportError `KHONSU_PEER_UNAUTHENTICATED` if the secret or the certificate is missing or wrong;
 * `KHONSU_PEER_FAILED` if the node does not know its cluster yet; `KHONSU_PEER_MISMATCH` if it runs an older
 * release, which does not support this request; `KHONSU_PEER_UNREACHABLE`, `KHONSU_TLS_INVALID`
 */
export async function fetchIntroduction(options: IntroductionOptions): Promise<IntroducedCluster> {
  const { address, secret, timeoutMs = DEFAULT_PEER_LIMITS.dialTimeoutMs, tls } = options;
  if (tls !== undefined) assertUsable(tls);
  const what = `Cannot reach a node at ${address}`;
  let connection: Connection | undefined;
  let late: TransportError | undefined;
  const timer = setTimeout(() => {
    late = new TransportError("KHONSU_PEER_UNREACHABLE", `${what}: no answer within ${timeoutMs} ms`);
    connection?.destroy();
  }, timeoutMs);
  const toError = (reason: unknown) => late ?? fromConnectError(what, reason);
  try {
    connection = new Connection(address, DEFAULT_PEER_LIMITS, tls);
    const stream = new ClientStream(
      await connection.call(LINK_PATH),
      frameBytesMax(DEFAULT_PEER_LIMITS),
      toError,
    );
    const self = { clusterId: "", node: 0, incarnation: 0 };
    const { clusterId, introduction, node } = await new Promise<Welcome>((onWelcome, onFailure) =>
      greet(stream, { self, to: 0, link: randomBytes(LINK_ID_BYTES), secret, onWelcome, onFailure }),
    );
    if (introduction === undefined)
      throw new TransportError(
        "KHONSU_FRAME_MALFORMED",
        `The node at ${address} did not introduce its cluster`,
      );
    return { clusterId, node, ...plain(introduction) };
  } catch (reason) {
    throw toError(reason);
  } finally {
    clearTimeout(timer);
    connection?.destroy();
  }
}

function plain({ asksClients, cluster, freeNumber, members, tokens }: Introduction): ClusterIntroduction {
  return {
    asksClients,
    cluster,
    freeNumber,
    ...(tokens !== "" && { tokens }),
    members: members.map(({ address, node }) => ({ address, node })),
  };
}
