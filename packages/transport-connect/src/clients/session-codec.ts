/**
 * Encodes and decodes the messages of `ClientService.Session`. This codec is hand-written, because every
 * transaction sends some of them. Its bytes are the same as those of the generated code. Unknown fields are
 * skipped, because later versions may add some.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { LENGTH_DELIMITED, type WireReader, WireWriter } from "@khonsu/cluster/wire";
import { type Failure, FailureSchema } from "../gen/khonsu/client/v1/failure_pb.ts";
import { malformed, readerOf } from "../wire/malformed.ts";
import type { ClientRequest } from "./client-link.ts";

/** A request that a node has received. */
export interface ReceivedRequest {
  readonly number: number;
  /** Undefined if the coordinator handles it. */
  readonly shard: number | undefined;
  /** The request body, as a view of the message; undefined if the request is empty. */
  readonly body: Uint8Array | undefined;
  /** The timeout for one replica, in milliseconds. 0 lets the node decide. */
  readonly timeoutMs: number;
  /** False for a client of an earlier release. */
  readonly knowsPartitions: boolean;
}

/** A reply from a node. */
export type ReplyItem =
  | { readonly kind: "answer" | "part"; readonly number: number; readonly body: Uint8Array }
  | { readonly kind: "failure"; readonly number: number; readonly failure: Failure }
  | { readonly kind: "clock"; readonly milliseconds: number }
  | { readonly kind: "leaders"; readonly leaders: LeaderHints };

/** The leaders of shards, as far as a node knows them. */
export interface LeaderHints {
  /** The leader of each shard; 0 if it is not known. */
  readonly nodes: readonly number[];
  readonly members: readonly { readonly node: number; readonly address: string }[];
}

/** Called for each part of a `SessionResponse`, in order. Bodies are views of the message. */
export interface ResponseHandlers {
  readonly onResponse: (number: number, body: Uint8Array) => void;
  readonly onPart: (number: number, body: Uint8Array) => void;
  readonly onFailure: (number: number, failure: Failure | undefined) => void;
  readonly onClock: (milliseconds: number) => void;
  readonly onLeaders: (leaders: LeaderHints) => void;
}

const UINT32_MAX = 0xffff_ffff;
const BEYOND = "an integer has more than 32 bits";
/** The maximum overhead around the body of a request or reply, in bytes. */
const OVERHEAD = 32;

export function writeRequest(
  writer: WireWriter,
  number: number,
  { shard, body, timeoutMs }: ClientRequest,
): void {
  const lengthMax = body.length + OVERHEAD;
  const request = writer.begin(1, lengthMax);
  writer.uint(1, number);
  if (shard === undefined) writePresent(writer, 3, body);
  else {
    const inner = writer.begin(2, lengthMax);
    writer.uint(1, shard);
    writer.bytes(2, body);
    writer.uint(3, timeoutMs);
    writer.end(inner, lengthMax);
  }
  writer.uint(4, 1);
  writer.end(request, lengthMax);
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
  const writer = new WireWriter(OVERHEAD);
  write(writer);
  return writer.finish();
}

/**
 * The requests in a `SessionRequest`.
 *
 * @throws TransportError `KHONSU_FRAME_MALFORMED`
 */
export function readRequest(bytes: Uint8Array): ReceivedRequest[] {
  const reader = readerOf(bytes);
  const requests: ReceivedRequest[] = [];
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) requests.push(reader.nested(readOneRequest));
    else reader.skip();
  }
  return requests;
}

function readOneRequest(reader: WireReader): ReceivedRequest {
  let number = 0;
  let knowsPartitions = false;
  let fields = {
    shard: undefined as number | undefined,
    body: undefined as Uint8Array | undefined,
    timeoutMs: 0,
  };
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) number = uint32(reader);
    else if (field === 2) fields = reader.nested(readShardRequest);
    else if (field === 3) fields = { shard: undefined, body: reader.bytes(), timeoutMs: 0 };
    else if (field === 4) knowsPartitions = reader.uint() !== 0;
    else reader.skip();
  }
  return { number, ...fields, knowsPartitions };
}

function readShardRequest(reader: WireReader) {
  let shard = 0;
  let body: Uint8Array = new Uint8Array();
  let timeoutMs = 0;
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) shard = uint32(reader);
    else if (field === 2) body = reader.bytes();
    else if (field === 3) timeoutMs = uint32(reader);
    else reader.skip();
  }
  return { shard, body, timeoutMs };
}

/** The bytes of a `SessionResponse`. */
export function encodeResponse(items: readonly ReplyItem[], writer = new WireWriter()): Uint8Array {
  writer.reset();
  let clock: number | undefined;
  let leaders: LeaderHints | undefined;
  for (const item of items) {
    if (item.kind === "clock") clock = item.milliseconds;
    else if (item.kind === "leaders") leaders = item.leaders;
    else writeReply(writer, item);
  }
  if (clock !== undefined) writer.uint(2, clock);
  if (leaders !== undefined) writeLeaders(writer, leaders);
  return writer.finish();
}

type NumberedItem = Extract<ReplyItem, { readonly number: number }>;

function writeReply(writer: WireWriter, item: NumberedItem): void {
  const body = item.kind === "failure" ? toBinary(FailureSchema, item.failure) : item.body;
  const lengthMax = body.length + OVERHEAD;
  const reply = writer.begin(1, lengthMax);
  writer.uint(1, item.number);
  writePresent(writer, item.kind === "answer" ? 2 : item.kind === "part" ? 3 : 4, body);
  writer.end(reply, lengthMax);
}

function writeLeaders(writer: WireWriter, { nodes, members }: LeaderHints): void {
  const start = writer.begin(3);
  if (nodes.length > 0) {
    const list = writer.begin(1);
    for (const node of nodes) writer.uintItem(node);
    writer.end(list);
  }
  for (const { node, address } of members) {
    const member = writer.begin(2);
    writer.uint(1, node);
    writer.string(2, address);
    writer.end(member);
  }
  writer.end(start);
}

/** @throws TransportError `KHONSU_FRAME_MALFORMED`, after the parts before the error were handled */
export function readResponse(bytes: Uint8Array, handlers: ResponseHandlers): void {
  const reader = readerOf(bytes);
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) reader.nested((nested) => readReply(nested, handlers));
    else if (field === 2) handlers.onClock(reader.uint());
    else if (field === 3) handlers.onLeaders(reader.nested(readLeaders));
    else reader.skip();
  }
}

function readReply(reader: WireReader, handlers: ResponseHandlers): void {
  let number = 0;
  let kind = 0;
  let body: Uint8Array | undefined;
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) number = uint32(reader);
    else if (field <= 4) {
      kind = field;
      body = reader.bytes();
    } else reader.skip();
  }
  if (body === undefined) handlers.onFailure(number, undefined);
  else if (kind === 2) handlers.onResponse(number, body);
  else if (kind === 3) handlers.onPart(number, body);
  else handlers.onFailure(number, readFailure(body));
}

function readFailure(bytes: Uint8Array): Failure {
  try {
    return fromBinary(FailureSchema, bytes);
  } catch (cause) {
    throw malformed("a failure cannot be decoded", cause);
  }
}

function readLeaders(reader: WireReader): LeaderHints {
  const nodes: number[] = [];
  const members: { node: number; address: string }[] = [];
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) reader.uints(nodes);
    else if (field === 2) members.push(reader.nested(readMember));
    else reader.skip();
  }
  return { nodes, members };
}

function readMember(reader: WireReader): { node: number; address: string } {
  let node = 0;
  let address = "";
  for (let field = reader.field(); field !== 0; field = reader.field()) {
    if (field === 1) node = uint32(reader);
    else if (field === 2) address = reader.string();
    else reader.skip();
  }
  return { node, address };
}

/** Writes a field even if it is empty, because its presence indicates the kind. */
function writePresent(writer: WireWriter, field: number, body: Uint8Array): void {
  if (body.length > 0) writer.bytes(field, body);
  else writer.end(writer.begin(field));
}

function uint32(reader: WireReader): number {
  const value = reader.uint();
  if (value > UINT32_MAX) throw malformed(BEYOND);
  return value;
}
