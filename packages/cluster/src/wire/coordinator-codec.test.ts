/** Tests the encoding of requests to a coordinator and of its results, including corrupt bytes. */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assertNothingElse, damage, damaged } from "../../test/damage.ts";
import { commitResult, coordinatorRequest } from "../../test/message-arbitraries.ts";
import {
  decodeCommitResult,
  decodeCoordinatorRequest,
  encodeCommitResult,
  encodeCoordinatorRequest,
} from "./request-codec.ts";

test("every request round-trips with the same bytes", async () => {
  const property = fc.property(coordinatorRequest, (before) => {
    const bytes = encodeCoordinatorRequest(before);
    const after = decodeCoordinatorRequest(bytes);
    expect(after).toEqual(before);
    expect(encodeCoordinatorRequest(after)).toEqual(bytes);
  });
  await fc.assert(property, { numRuns: howMany(30, 1000) });
});

test("every result round-trips", async () => {
  const property = fc.property(commitResult, (before) => {
    expect(decodeCommitResult(encodeCommitResult(before))).toEqual(before);
  });
  await fc.assert(property, { numRuns: howMany(30, 1000) });
});

test("the order in which participants are given does not affect the bytes", async () => {
  const property = fc.property(coordinatorRequest, (each) => {
    if (each.kind !== "commit") return;
    const reversed = { ...each, requests: new Map([...each.requests].reverse()) };
    expect(encodeCoordinatorRequest(reversed)).toEqual(encodeCoordinatorRequest(each));
  });
  await fc.assert(property, { numRuns: howMany(30, 100) });
});

test("corrupt and random bytes give the one malformed error or a well-formed message", async () => {
  const noise = fc.uint8Array({ maxLength: 60 });
  const requests = fc
    .tuple(coordinatorRequest, damage)
    .map(([each, how]) => damaged(encodeCoordinatorRequest(each), how));
  expect(
    await assertNothingElse(fc.oneof(requests, noise), encodeCoordinatorRequest, decodeCoordinatorRequest),
  ).toBeGreaterThan(0);
  const results = fc.tuple(commitResult, damage).map(([each, how]) => damaged(encodeCommitResult(each), how));
  expect(
    await assertNothingElse(fc.oneof(results, noise), encodeCommitResult, decodeCommitResult),
  ).toBeGreaterThan(0);
});

const id = { birth: 1, random: 2, home: 3 };

test.each([
  ["a recovery without home", { kind: "recover", id, participants: [1, 2] }],
  ["unsorted participants", { kind: "recover", id, participants: [3, 1] }],
  ["a commit without parts", { kind: "commit", id, requests: new Map() }],
] as const)("refused: %s", (_, wrong) => {
  expect(() => decodeCoordinatorRequest(encodeCoordinatorRequest(wrong))).toThrow(
    expect.objectContaining({ code: "KHONSU_REQUEST_MALFORMED" }),
  );
});
