/**
 * The constants of the client protocol, such as its versions and sizes, and the check that client and node
 * map keys to the same shards.
 */
import type { KeyPlacement } from "@khonsu/cluster/internal";

/** The protocol versions that this code supports. */
export const PROTOCOL_VERSION_MIN = 2;
export const PROTOCOL_VERSION_MAX = 2;

/**
 * Client and node compare the shards of these keys. With different hash functions, the client would look for
 * rows in the wrong shard.
 */
const PROBE_KEYS = ["0", "1", "2", "3", "4", "5", "6", "7"];

export function probesOf(placement: KeyPlacement): number[] {
  return PROBE_KEYS.map((key) => placement.shardOf(key));
}

/** The maximum size of a frame with more than one request or reply. */
export const FRAME_BYTES = 256 * 1024;

/** Larger responses are sent in parts of this size. */
export const PART_BYTES = 256 * 1024;

/** The gRPC method of a session. */
export const SESSION_PATH = "/khonsu.client.v1.ClientService/Session";

/** The same messages over a WebSocket, without the gRPC prefix. */
export const SOCKET_PATH = "/khonsu.client.v1.ClientService/Socket";
export const SOCKET_PROTOCOL = "khonsu.session.v1";
/** Browsers cannot set headers on a WebSocket, so a second subprotocol carries the authorization, in hex. */
export const AUTHORIZATION_PROTOCOL = "khonsu.authorization.";
