/**
 * The cluster's `Transport` over the links between nodes. Requests use the channel "shard", and this file
 * also serves them.
 */
import {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
  type Transport,
} from "@khonsu/cluster";
import { type Serve, WATCH_TIMEOUT_MS } from "@khonsu/cluster/internal";
import { WireWriter } from "@khonsu/cluster/wire";
import { type HeldResponses, wholeResponse } from "../wire/held-responses.ts";
import { malformed, readerOf } from "../wire/malformed.ts";
import { ShardQuestion } from "./gen/peer.ts";
import type { PeerNetwork } from "./peer-network.ts";

export const SHARD_CHANNEL = "shard";
const SHARD_MAX = 2 ** 31;

export interface ShardTransportOptions {
  /** The response timeout in milliseconds, except for long polls. Default 10,000. */
  readonly callTimeoutMs?: number;
}

/**
 * @returns the transport, which bypasses the network for this node itself and rejects with `TransportError`
 */
export function shardTransport(
  network: Pick<PeerNetwork, "call">,
  { callTimeoutMs = 10_000 }: ShardTransportOptions = {},
): Transport {
  return {
    async ask(node, shard, request, onProgress = () => {}) {
      const isWatch = request.kind === "changes" || request.kind === "awaitChange";
      // A little longer than the shard waits, so that its own response arrives first.
      const timeoutMs = isWatch ? WATCH_TIMEOUT_MS + 1000 : callTimeoutMs;
      const body = encodeRequest(shard, encodeShardRequest(request));
      const response = await network.call(node, SHARD_CHANNEL, body, timeoutMs);
      const fetchPiece = (piece: Uint8Array) => {
        onProgress();
        return network.call(node, SHARD_CHANNEL, encodeRequest(shard, piece), callTimeoutMs);
      };
      return decodeShardResponse(await wholeResponse(response, fetchPiece));
    },
  };
}

/** Holds this node's responses that are too large for a message between nodes. */
export interface LargeResponses {
  readonly held: HeldResponses;
  /** `messageBytesMax` of the network. */
  readonly messageBytesMax: number;
}

/**
 * Serves a request on the channel "shard", for `onCall` of the network.
 *
 * @param large Default: a request whose response is too large is rejected
 * @throws TransportError `KHONSU_FRAME_MALFORMED`, ClusterError `KHONSU_REQUEST_MALFORMED`: the request had
 * no effect
 */
export async function serveShardRequest(
  serve: Serve,
  body: Uint8Array,
  large?: LargeResponses,
): Promise<Uint8Array> {
  const { request, shard } = decodeRequest(body);
  const piece = large?.held.pieceFor(request);
  if (piece !== undefined) return piece;
  const response = encodeShardResponse(await serve(shard, decodeShardRequest(request)));
  return large === undefined || response.length <= large.messageBytesMax
    ? response
    : large.held.hold(response);
}

/** @param bytes a request to the shard */
function encodeRequest(shard: number, bytes: Uint8Array): Uint8Array {
  const writer = new WireWriter(bytes.length + 32);
  ShardQuestion.write(writer, { shard, request: bytes });
  return writer.finish();
}

function decodeRequest(body: Uint8Array): ShardQuestion {
  const question = ShardQuestion.read(readerOf(body));
  if (question.request.length === 0 || question.shard >= SHARD_MAX)
    throw malformed("a request names no shard");
  return question;
}
