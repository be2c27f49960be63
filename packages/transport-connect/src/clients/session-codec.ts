/**
 * Encodes and decodes the messages of `ClientService.Session`. Every transaction sends some of them, so they
 * use the codecs of `gen/`, which are several times as fast as those of `protoc-gen-es`.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { LENGTH_DELIMITED, WireWriter } from "@khonsu/cluster/wire";
import { type Failure, FailureSchema } from "../gen/khonsu/client/v1/failure_pb.ts";
import { malformed, readerOf } from "../wire/malformed.ts";
import type { ClientRequest } from "./client-link.ts";
import { type Leaders, type Question, type Reply, SessionRequest, SessionResponse } from "./gen/client.ts";

/** A request that a node has received. */
export interface ReceivedRequest {
  readonly number: number;
  /** Undefined if the coordinator handles it. */
  readonly shard: number | undefined;
  /** The request body, as a view of the message; undefined if the request is empty. */
  readonly body: Uint8Array | undefined;
  /** The timeout for one replica, in milliseconds. 0 lets the node decide. */
  readonly timeoutMs: number;
  /** False for a client before 0.4.0, which would take the marker of a partitioned table for its rows. */
  readonly knowsPartitions: boolean;
}

/** A reply from a node. */
export type ReplyItem =
  | { readonly kind: "answer" | "part"; readonly number: number; readonly body: Uint8Array }
  | { readonly kind: "failure"; readonly number: number; readonly failure: Failure }
  | { readonly kind: "clock"; readonly milliseconds: number }
  | { readonly kind: "leaders"; readonly leaders: LeaderHints };

/** The leaders of shards, as far as a node knows them. */
export type LeaderHints = Leaders;

/** Called for each part of a `SessionResponse`, in order. Bodies are views of the message. */
export interface ResponseHandlers {
  readonly onResponse: (number: number, body: Uint8Array) => void;
  readonly onPart: (number: number, body: Uint8Array) => void;
  readonly onFailure: (number: number, failure: Failure | undefined) => void;
  readonly onClock: (milliseconds: number) => void;
  readonly onLeaders: (leaders: LeaderHints) => void;
}

/** Appends a request to the `SessionRequest` in `writer`. */
export function writeRequest(
  writer: WireWriter,
  number: number,
  { shard, body, timeoutMs }: ClientRequest,
): void {
  const question: Question["question"] =
    shard === undefined
      ? { kind: "coordinator", coordinator: body }
      : { kind: "shard", shard, request: body, patienceMs: timeoutMs };
  SessionRequest.write(writer, { questions: [{ number, question, knowsPartitions: true }] });
}

/** The bytes of `writeRequest` in parts, one of which is the body itself. The body must not be empty. */
export function requestInParts(number: number, { shard, body, timeoutMs }: ClientRequest): Uint8Array[] {
  const integer = (field: number, value: number) => written((writer) => writer.uint(field, value));
  const content =
    shard === undefined
      ? asField(3, [body])
      : asField(2, [integer(1, shard), ...asField(2, [body]), integer(3, timeoutMs)]);
  return asField(1, [integer(1, number), ...content, integer(4, 1)]);
}

/** The parts after the tag and the length that make them one field. */
function asField(field: number, parts: readonly Uint8Array[]): Uint8Array[] {
  const head = written((writer) => {
    writer.uintItem((field << 3) | LENGTH_DELIMITED);
    writer.uintItem(parts.reduce((sum, { length }) => sum + length, 0));
  });
  return [head, ...parts];
}

function written(write: (writer: WireWriter) => void): Uint8Array {
  const writer = new WireWriter(32);
  write(writer);
  return writer.finish();
}

/**
 * The requests in a `SessionRequest`.
 *
 * @throws TransportError `KHONSU_FRAME_MALFORMED`
 */
export function readRequest(bytes: Uint8Array): ReceivedRequest[] {
  return SessionRequest.read(readerOf(bytes)).questions.map(({ number, question, knowsPartitions }) =>
    question?.kind === "shard"
      ? {
          number,
          shard: question.shard,
          body: question.request,
          timeoutMs: question.patienceMs,
          knowsPartitions,
        }
      : { number, shard: undefined, body: question?.coordinator, timeoutMs: 0, knowsPartitions },
  );
}

/** The bytes of a `SessionResponse`. */
export function encodeResponse(items: readonly ReplyItem[], writer = new WireWriter()): Uint8Array {
  const replies: Reply[] = [];
  let clock: number | undefined;
  let leaders: LeaderHints | undefined;
  for (const item of items) {
    if (item.kind === "clock") clock = item.milliseconds;
    else if (item.kind === "leaders") leaders = item.leaders;
    else replies.push({ number: item.number, reply: contentOf(item) });
  }
  writer.reset();
  SessionResponse.write(writer, { replies, clock, leaders });
  return writer.finish();
}

function contentOf(item: Extract<ReplyItem, { readonly number: number }>): Reply["reply"] {
  if (item.kind === "failure") return { kind: "failure", failure: toBinary(FailureSchema, item.failure) };
  return item.kind === "answer" ? { kind: "answer", answer: item.body } : { kind: "part", part: item.body };
}

/** @throws TransportError `KHONSU_FRAME_MALFORMED` */
export function readResponse(bytes: Uint8Array, handlers: ResponseHandlers): void {
  const { replies, clock, leaders } = SessionResponse.read(readerOf(bytes));
  for (const { number, reply } of replies) {
    if (reply?.kind === "answer") handlers.onResponse(number, reply.answer);
    else if (reply?.kind === "part") handlers.onPart(number, reply.part);
    else handlers.onFailure(number, reply && readFailure(reply.failure));
  }
  if (clock !== undefined) handlers.onClock(clock);
  if (leaders !== undefined) handlers.onLeaders(leaders);
}

function readFailure(bytes: Uint8Array): Failure {
  try {
    return fromBinary(FailureSchema, bytes);
  } catch (cause) {
    throw malformed("a failure cannot be decoded", cause);
  }
}
