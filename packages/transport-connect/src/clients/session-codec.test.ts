/** Compares the codecs of the session with the code of `protoc-gen-es`, and decodes invalid bytes. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { WireWriter } from "@khonsu/cluster/wire";
import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  QuestionSchema,
  ReplySchema,
  SessionRequestSchema,
  SessionResponseSchema,
} from "../gen/khonsu/client/v1/client_pb.ts";
import { FailureSchema } from "../gen/khonsu/client/v1/failure_pb.ts";
import {
  encodeResponse,
  type ReceivedRequest,
  type ReplyItem,
  readRequest,
  readResponse,
  requestInParts,
  writeRequest,
} from "./session-codec.ts";

const uint32 = fc.nat({ max: 0xffff_ffff });
const body = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.constant(new Uint8Array(300).fill(7)));

const knowsPartitions = fc.constant(true);
const request: fc.Arbitrary<ReceivedRequest & { body: Uint8Array }> = fc.oneof(
  fc.record({ number: uint32, shard: fc.nat({ max: 70_000 }), body, timeoutMs: uint32, knowsPartitions }),
  fc.record({
    number: uint32,
    shard: fc.constant(undefined),
    body,
    timeoutMs: fc.constant(0),
    knowsPartitions,
  }),
);

const failure = fc
  .record({ code: fc.string(), message: fc.string(), retryable: fc.boolean() })
  .map((fields) => create(FailureSchema, fields));
const leaders = fc.record({
  nodes: fc.array(uint32, { maxLength: 200 }),
  members: fc.array(fc.record({ node: uint32, address: fc.string() }), { maxLength: 5 }),
});
const reply: fc.Arbitrary<ReplyItem> = fc.oneof(
  fc.record({ kind: fc.constantFrom("answer" as const, "part" as const), number: uint32, body }),
  fc.record({ kind: fc.constant("failure" as const), number: uint32, failure }),
);

function toMessage({ number, shard, body, timeoutMs }: ReceivedRequest & { body: Uint8Array }) {
  if (shard === undefined)
    return create(QuestionSchema, {
      number,
      question: { case: "coordinator", value: body },
      knowsPartitions: true,
    });
  return create(QuestionSchema, {
    number,
    knowsPartitions: true,
    question: { case: "shard", value: { shard, request: body, patienceMs: timeoutMs } },
  });
}

function toReply(item: ReplyItem) {
  if (item.kind === "failure")
    return create(ReplySchema, { number: item.number, reply: { case: "failure", value: item.failure } });
  if (item.kind !== "answer" && item.kind !== "part") throw new Error("not a reply");
  return create(ReplySchema, { number: item.number, reply: { case: item.kind, value: item.body } });
}

/** The items that `readResponse` passes to its handlers. */
function read(bytes: Uint8Array): (ReplyItem | { kind: "empty"; number: number })[] {
  const items: (ReplyItem | { kind: "empty"; number: number })[] = [];
  readResponse(bytes, {
    onResponse: (number, body) => items.push({ kind: "answer", number, body }),
    onPart: (number, body) => items.push({ kind: "part", number, body }),
    onFailure: (number, failure) =>
      items.push(failure === undefined ? { kind: "empty", number } : { kind: "failure", number, failure }),
    onClock: (milliseconds) => items.push({ kind: "clock", milliseconds }),
    onLeaders: (leaders) => items.push({ kind: "leaders", leaders }),
  });
  return items;
}

test("requests are encoded and decoded exactly like protoc-gen-es", async () => {
  const property = fc.property(fc.array(request, { maxLength: 10 }), (requests) => {
    const writer = new WireWriter();
    for (const each of requests) writeRequest(writer, each.number, { ...each, isWait: false, isSent: false });
    const bytes = toBinary(
      SessionRequestSchema,
      create(SessionRequestSchema, { questions: requests.map(toMessage) }),
    );
    expect(Buffer.from(writer.finish())).toEqual(Buffer.from(bytes));
    expect(readRequest(bytes)).toEqual(requests);
  });
  await fc.assert(property, { numRuns: howMany(50, 500) });
});

test("a request in parts has the same bytes, and its body is not copied", async () => {
  const property = fc.property(request, (each) => {
    fc.pre(each.body.length > 0);
    const parts = requestInParts(each.number, { ...each, isWait: false, isSent: false });
    const message = create(SessionRequestSchema, { questions: [toMessage(each)] });
    expect(Buffer.concat(parts)).toEqual(Buffer.from(toBinary(SessionRequestSchema, message)));
    expect(parts).toContain(each.body);
  });
  await fc.assert(property, { numRuns: howMany(50, 500) });
});

test("replies, the clock and leader hints are encoded and decoded exactly like protoc-gen-es", async () => {
  const all = fc.record({
    replies: fc.array(reply, { maxLength: 10 }),
    clock: fc.option(fc.integer({ min: 1, max: 2 ** 53 - 1 }), { nil: undefined }),
    leaders: fc.option(leaders, { nil: undefined }),
  });
  const property = fc.property(all, ({ replies, clock, leaders }) => {
    const items: ReplyItem[] = [...replies];
    if (clock !== undefined) items.push({ kind: "clock", milliseconds: clock });
    if (leaders !== undefined) items.push({ kind: "leaders", leaders });
    const message = create(SessionResponseSchema, { replies: replies.map(toReply) });
    if (clock !== undefined) message.clock = BigInt(clock);
    if (leaders !== undefined) {
      message.leaders = fromBinary(SessionResponseSchema, encodeResponse([{ kind: "leaders", leaders }]))
        .leaders!;
      expect(message.leaders).toMatchObject(leaders);
    }
    const bytes = toBinary(SessionResponseSchema, message);
    expect(Buffer.from(encodeResponse(items))).toEqual(Buffer.from(bytes));
    expect(read(bytes)).toEqual(items);
  });
  await fc.assert(property, { numRuns: howMany(50, 500) });
});

test("fields from a later version are skipped, whatever their type", () => {
  // Fields 15 to 18 of the frame: a varint, eight bytes, a text and four bytes.
  const later = Uint8Array.of(
    0x78,
    0xff,
    0x01,
    0x81,
    0x01,
    1,
    2,
    3,
    4,
    5,
    6,
    7,
    8,
    0x8a,
    0x01,
    1,
    65,
    0x95,
    0x01,
    1,
    2,
    3,
    4,
  );
  const request = toBinary(
    SessionRequestSchema,
    create(SessionRequestSchema, { questions: [{ number: 3 }] }),
  );
  expect(readRequest(Buffer.concat([later, request, later]))).toEqual([
    { number: 3, shard: undefined, body: undefined, timeoutMs: 0, knowsPartitions: false },
  ]);
  const response = encodeResponse([{ kind: "answer", number: 3, body: Uint8Array.of(9) }]);
  expect(read(Buffer.concat([later, response, later]))).toEqual([
    { kind: "answer", number: 3, body: Buffer.of(9) },
  ]);
});

test("an empty reply is reported as empty", () => {
  const bytes = toBinary(SessionResponseSchema, create(SessionResponseSchema, { replies: [{ number: 5 }] }));
  expect(read(bytes)).toEqual([{ kind: "empty", number: 5 }]);
});

test("arbitrary bytes are either decoded or rejected as malformed", async () => {
  const property = fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
    for (const decode of [readRequest, read]) {
      try {
        decode(bytes);
      } catch (error) {
        expect(error).toMatchObject({ code: "KHONSU_FRAME_MALFORMED" });
      }
    }
  });
  await fc.assert(property, { numRuns: howMany(200, 2000) });
});
