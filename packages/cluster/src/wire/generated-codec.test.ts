/** Tests that the generated codecs write protobuf's canonical bytes, and read more strictly than protobuf. */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { command } from "../../test/arbitraries.ts";
import {
  commitResult,
  coordinatorRequest,
  shardRequest,
  shardResponse,
} from "../../test/message-arbitraries.ts";
import { rewritten } from "../../test/protobuf.ts";
import { ClusterError } from "../errors.ts";
import { decodeCommand, encodeCommand } from "./command-codec.ts";
import {
  encodeCommitResult,
  encodeCoordinatorRequest,
  encodeShardRequest,
  encodeShardResponse,
} from "./request-codec.ts";

async function assertCanonical<T>(
  type: string,
  messages: fc.Arbitrary<T>,
  encode: (message: T) => Uint8Array,
): Promise<void> {
  const property = fc.property(messages.map(encode), (bytes) => {
    expect(Buffer.from(rewritten(`shard.v1.${type}`, bytes)).toString("hex")).toBe(
      Buffer.from(bytes).toString("hex"),
    );
  });
  await fc.assert(property, { numRuns: howMany(200, 2000) });
}

describe("protobuf's runtime reads the bytes, and writes the same", () => {
  test("commands", () => assertCanonical("Entry", command, encodeCommand));
  test("requests", () => assertCanonical("ShardRequest", shardRequest, encodeShardRequest));
  test("responses", () => assertCanonical("ShardResponse", shardResponse, encodeShardResponse));
  test("commits", () => assertCanonical("CoordinatorRequest", coordinatorRequest, encodeCoordinatorRequest));
  test("results", () => assertCanonical("CoordinatorResponse", commitResult, encodeCommitResult));
});

/**
 * Protobuf would merge duplicate fields or take the last one. No message may be readable in two ways.
 */
test("a duplicate field is rejected at any position", () => {
  const twice = (bytes: readonly number[]) => Uint8Array.from([...bytes, ...bytes]);
  const advance = [0x2a, 2, 0x08, 1];
  const id = [0x0a, 2, 0x08, 1];
  const messages = [
    twice(advance),
    Uint8Array.from([0x2a, 4, 0x08, 1, 0x08, 1]),
    Uint8Array.from([...advance, 0x32, 2, 0x08, 1]),
    Uint8Array.from([0x22, 8, ...id, ...id]),
    Uint8Array.from([0x1a, 12, ...id, 0x12, 6, 0x1a, 0, 0x1a, 0, 0x1a, 0]),
  ];
  for (const bytes of messages) {
    const failure = caught(() => decodeCommand(bytes));
    expect(failure).toBeInstanceOf(ClusterError);
    expect(failure).toHaveProperty("code", "KHONSU_ENTRY_MALFORMED");
    expect(failure).toHaveProperty("message", expect.stringMatching(/twice/));
  }
});

function caught(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    return error;
  }
}
