/**
 * The part of the client protocol that goes through Connect: the description of the cluster, and requests
 * from clients that cannot open a bidirectional stream. `session-service.ts` serves the streams.
 */

import { Readable } from "node:stream";
import { create } from "@bufbuild/protobuf";
import type { ConnectRouter, HandlerContext, ServiceImpl } from "@connectrpc/connect";
import type { KeyPlacement } from "@khonsu/cluster/internal";
import { encodeKeyLayout, type HybridClock } from "@khonsu/cluster/internal";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../../errors.ts";
import { SendQueue } from "../../flow/send-queue.ts";
import {
  ClientService,
  type DescribeRequest,
  type DescribeResponse,
  DescribeResponseSchema,
  type ExchangeRequest,
  type ExchangeResponse,
  ExchangeResponseSchema,
  type Question,
  type Reply,
  ReplySchema,
} from "../../gen/khonsu/client/v1/client_pb.ts";
import type { FlushScheduler } from "../../grpc/flush-scheduler.ts";
import { FRAME_BYTES, PROTOCOL_VERSION_MAX, PROTOCOL_VERSION_MIN, probesOf } from "../protocol.ts";
import type { ReceivedRequest, ReplyItem } from "../session-codec.ts";
import { type CallMemory, memoryKey } from "./call-memory.ts";
import { toConnectError } from "./client-error.ts";
import { type Authenticator, admissionKey, assertStillAdmitted, type Principal } from "./principal.ts";
import { type OnReply, type RequestDispatcher, unpooledReply } from "./request-dispatcher.ts";

/** The cluster description that a node sends to clients. */
export interface Description {
  readonly clusterId: string;
  readonly node: number;
  /** The delimiter of the placement prefix, if there is one. */
  readonly delimiter?: string | undefined;
  /** The members with their addresses, as host:port. */
  readonly members: readonly { readonly node: number; readonly address: string }[];
}

export interface StreamLimits {
  /**
   * Backpressure: if this many bytes of replies are queued for a slow client, the node stops reading its
   * requests. Default 4 MiB.
   */
  readonly replyBytesSoft: number;
  /**
   * If this many bytes of replies are queued for a slow client, the node closes its session. Default 64 MiB.
   */
  readonly replyBytesMax: number;
  /** A session ends if the client sends nothing for this long, in milliseconds. Default 60,000. */
  readonly silenceMs: number;
  /** The maximum request size in bytes. The listener must accept larger messages than this. Default 7 MiB. */
  readonly callBytesMax: number;
}

export const DEFAULT_STREAM_LIMITS: StreamLimits = Object.freeze({
  replyBytesSoft: 4 * 1024 * 1024,
  replyBytesMax: 64 * 1024 * 1024,
  silenceMs: 60_000,
  callBytesMax: 7 * 1024 * 1024,
});

export interface ClientServiceOptions {
  readonly dispatcher: RequestDispatcher;
  readonly authenticator: Authenticator;
  readonly placement: KeyPlacement;
  readonly clock: HybridClock;
  readonly runtime: Runtime;
  readonly describe: () => Description;
  readonly limits: StreamLimits;
  readonly onFailure: (what: string, error: unknown) => void;
}

/** The replies of one turn of the event loop share a frame. */
const AT_END_OF_TURN: FlushScheduler = { schedule: setImmediate, hasLeft: () => {} };

export function registerClientService(router: ConnectRouter, options: ClientServiceOptions): void {
  const { onFailure } = options;
  const fail = (what: string) => (error: unknown) => toConnectError(error, (inner) => onFailure(what, inner));
  const implementation: Partial<ServiceImpl<typeof ClientService>> = {
    describe: (request) => {
      try {
        return describe(request, options);
      } catch (error) {
        throw fail("Describe")(error);
      }
    },
    exchange: (request, context) => serveExchange(request, context, options, fail("Exchange")),
  };
  router.service(ClientService, implementation);
}

function describe(request: DescribeRequest, options: ClientServiceOptions): DescribeResponse {
  const { versionMin, versionMax } = request;
  const version = Math.min(versionMax, PROTOCOL_VERSION_MAX);
  const { placement, dispatcher, limits } = options;
  const { keys } = placement;
  if (version < Math.max(versionMin, PROTOCOL_VERSION_MIN)) {
    const ours = `${PROTOCOL_VERSION_MIN} to ${PROTOCOL_VERSION_MAX}`;
    const message = `Cannot serve the client: it speaks versions ${versionMin} to ${versionMax}, this node ${ours}. Upgrade the older one`;
    throw new TransportError("KHONSU_PROTOCOL_VERSION", message);
  }
  const { clusterId, node, delimiter, members } = options.describe();
  const response = create(DescribeResponseSchema, {
    version,
    clusterId,
    node,
    shardCount: keys?.shardCount ?? placement.shardCount,
    probes: probesOf(placement),
    clock: BigInt(options.clock.milliseconds()),
    addresses: members.map(({ address }) => address),
    questionsMax: dispatcher.limits.callsMax,
    waitsMax: dispatcher.limits.waitsMax,
    questionBytesMax: limits.callBytesMax,
  });
  if (delimiter !== undefined) response.delimiter = delimiter;
  if (keys !== undefined && keys.migrations.length > 0) response.keyLayout = encodeKeyLayout(keys);
  return response;
}

async function* serveExchange(
  { questions }: ExchangeRequest,
  context: HandlerContext,
  options: ClientServiceOptions,
  toError: (error: unknown) => unknown,
): AsyncGenerator<ExchangeResponse, void, undefined> {
  const principal = () => assertStillAdmitted(options.authenticator, context.values.get(admissionKey));
  const frames = replyFrames(questions, options, principal, context.values.get(memoryKey));
  context.signal.addEventListener("abort", () => frames.destroy(context.signal.reason));
  try {
    for await (const items of frames as AsyncIterable<readonly ReplyItem[]>) {
      principal();
      yield create(ExchangeResponseSchema, { replies: items.flatMap(toReply) });
    }
  } catch (error) {
    throw toError(error);
  }
}

/** Serves the requests. The stream has the frames of their replies, and ends after the last one. */
function replyFrames(
  requests: readonly Question[],
  { dispatcher, limits }: ClientServiceOptions,
  principal: () => Principal,
  memory: CallMemory,
): Readable {
  const { replyBytesMax } = limits;
  let left = requests.length;
  // Without a buffer of its own, so that the queue counts what a slow client has not read.
  const frames = new Readable({ objectMode: true, highWaterMark: 0, read: () => queue.resume() });
  const endIfDone = () => left === 0 && queue.isEmpty && frames.push(null);
  const queue: SendQueue<ReplyItem> = new SendQueue({
    frameBytes: FRAME_BYTES,
    scheduler: AT_END_OF_TURN,
    write: (items) => frames.push(items),
    keep: unpooledReply,
    onSent: endIfDone,
  });
  frames.once("close", () => queue.end());
  const onReply: OnReply = (reply, bytes, isLast) => {
    if (isLast) left--;
    queue.put(reply, bytes);
    try {
      if (queue.bytes > replyBytesMax) throw tooSlow(replyBytesMax);
      memory.hold("response", queue.bytes);
    } catch (error) {
      queue.end();
      frames.destroy(error as Error);
    }
  };
  endIfDone();
  const account = dispatcher.openAccount(() => replyBytesMax - queue.bytes, principal);
  for (const request of requests) account.serve(toRequested(request), onReply);
  return frames;
}

export function tooSlow(replyBytesMax: number): TransportError {
  const message = `Cannot serve the client: more than ${replyBytesMax} bytes of replies wait for it`;
  return new TransportError("KHONSU_CLIENT_TOO_SLOW", message);
}

function toRequested({ number, question, knowsPartitions }: Question): ReceivedRequest {
  if (question.case === "shard") {
    const { shard, request, patienceMs } = question.value;
    return { number, shard, body: request, timeoutMs: patienceMs, knowsPartitions };
  }
  return { number, shard: undefined, body: question.value, timeoutMs: 0, knowsPartitions };
}

function toReply(item: ReplyItem): Reply[] {
  switch (item.kind) {
    case "answer":
    case "part":
      return [create(ReplySchema, { number: item.number, reply: { case: item.kind, value: item.body } })];
    case "failure":
      return [create(ReplySchema, { number: item.number, reply: { case: "failure", value: item.failure } })];
    default:
      return [];
  }
}
