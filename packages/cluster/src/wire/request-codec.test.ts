/** Tests the encoding of requests to a shard and of its responses, including corrupt bytes. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assertNothingElse, damage, damaged, plain } from "../../test/damage.ts";
import { shardRequest, shardResponse } from "../../test/message-arbitraries.ts";
import type { ShardRequest, ShardResponse } from "../ports/messages.ts";
import { ShardValue } from "../shard/values/shard-value.ts";
import { encodeCommand } from "./command-codec.ts";
import {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
} from "./request-codec.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;
const MALFORMED = expect.objectContaining({ code: "KHONSU_REQUEST_MALFORMED" });

test("a command for the log is passed on unchanged, in a separate buffer", async () => {
  await fc.assert(
    fc.property(shardRequest, (request) => {
      if (request.kind !== "commit" || request.request.kind === "inquire") return;
      const bytes = encodeShardRequest(request);
      const decoded = decodeShardRequest(bytes);
      if (decoded.kind !== "commit" || decoded.request.kind === "inquire") throw new Error("not a command");
      const entry = encodeCommand(decoded.request);
      expect(entry).toEqual(encodeCommand(request.request));
      expect(entry.buffer).not.toBe(bytes.buffer);
    }),
    { numRuns: howMany(50, 500) },
  );
});

test("every request round-trips with the same bytes", async () => {
  const property = fc.property(shardRequest, (before) => {
    const bytes = encodeShardRequest(before);
    const after = decodeShardRequest(bytes);
    expect(after).toEqual(before);
    expect(encodeShardRequest(after)).toEqual(bytes);
  });
  await fc.assert(property, { numRuns: howMany(200, 2000) });
});

test("every response round-trips with the same bytes", async () => {
  const property = fc.property(shardResponse, (before) => {
    const bytes = encodeShardResponse(before);
    const after = decodeShardResponse(bytes);
    expect(plain(after)).toEqual(plain(before));
    expect(encodeShardResponse(after)).toEqual(bytes);
  });
  await fc.assert(property, { numRuns: howMany(200, 2000) });
});

test("corrupt and random bytes give the one malformed error or a well-formed message", async () => {
  const noise = fc.uint8Array({ maxLength: 60 });
  const requests = fc
    .tuple(shardRequest, damage)
    .map(([each, how]) => damaged(encodeShardRequest(each), how));
  expect(
    await assertNothingElse(fc.oneof(requests, noise), encodeShardRequest, decodeShardRequest),
  ).toBeGreaterThan(0);
  const responses = fc
    .tuple(shardResponse, damage)
    .map(([each, how]) => damaged(encodeShardResponse(each), how));
  expect(
    await assertNothingElse(fc.oneof(responses, noise), encodeShardResponse, decodeShardResponse),
  ).toBeGreaterThan(0);
});

test("content added by a later version is rejected", () => {
  const field31 = [0xf8, 0x01, 1];
  const request = encodeShardRequest({ kind: "identities", keys: [] });
  expect(() => decodeShardRequest(Uint8Array.of(...request, ...field31))).toThrow(MALFORMED);
  const response = encodeShardResponse({ kind: "valid" });
  expect(() => decodeShardResponse(Uint8Array.of(...response, ...field31))).toThrow(MALFORMED);
});

test.each([
  { kind: "advance", timestamp: at(3) },
  { kind: "floors", gcFloor: at(1), idFloor: 2 },
] as const)("a request cannot advance a shard's clock or thresholds: $kind", (command) => {
  const entry = encodeCommand(command);
  const bytes = Uint8Array.of(0x0a, entry.length, ...entry);
  expect(() => decodeShardRequest(bytes)).toThrow(MALFORMED);
});

const whole = { low: "", high: undefined, isHighIncluded: false };

test.each<readonly [string, ShardRequest]>([
  [
    "a range limited to no keys",
    {
      kind: "read",
      time: { kind: "newest", timestamp: at(0) },
      isFresh: false,
      request: { keys: [], ranges: [{ range: whole, isReverse: false, limit: 0, bytesMax: 1 }] },
    },
  ],
  ["an empty key", { kind: "identities", keys: [""] }],
  ["a key that is too long", { kind: "identities", keys: ["x".repeat(4097)] }],
  [
    "unsorted reads",
    {
      kind: "validate",
      validation: {
        snapshot: at(1),
        reads: [
          { key: "b", version: at(0) },
          { key: "a", version: at(0) },
        ],
        ranges: [],
      },
    },
  ],
])("refused: %s", (_, wrong) => {
  expect(() => decodeShardRequest(encodeShardRequest(wrong))).toThrow(MALFORMED);
});

const value = ShardValue.of(Uint8Array.of(1));

test.each<readonly [string, ShardResponse]>([
  [
    "a range that was cut before its first key",
    {
      kind: "read",
      at: at(1),
      isNewest: false,
      entries: [],
      ranges: [{ entries: [], covered: whole, isCut: true }],
    },
  ],
  [
    "a range with a key that is absent",
    {
      kind: "read",
      at: at(1),
      isNewest: false,
      entries: [],
      ranges: [{ entries: [{ key: "a", version: at(1), value: undefined }], covered: whole, isCut: false }],
    },
  ],
  [
    "a change of the empty key",
    { kind: "changes", upTo: at(2), commits: [{ timestamp: at(1), changes: [{ key: "", value }] }] },
  ],
])("refused: %s", (_, wrong) => {
  expect(() => decodeShardResponse(encodeShardResponse(wrong))).toThrow(MALFORMED);
});

test("keys that UTF-8 cannot represent are rejected before they are encoded", () => {
  expect(() => encodeShardRequest({ kind: "identities", keys: ["\uD800"] })).toThrow(RangeError);
});
