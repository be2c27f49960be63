/** Tests what a session remembers of its reads (TX-36). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import type { ReadResponse } from "./first-reads.ts";
import { SeenTimes } from "./seen-times.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

const respond = (versions: readonly number[], ranges: ReadResponse["ranges"] = []): ReadResponse => ({
  kind: "read",
  at: at(100),
  isNewest: false,
  entries: versions.map((version, index) => ({ key: `k${index}`, version: at(version), value: undefined })),
  ranges,
});

const range = { entries: [], covered: { low: "", high: undefined, isHighIncluded: false }, isCut: false };

test.each([
  ["versions are known to be visible from their own timestamps", respond([7, 9]), 9],
  ["a key's absence is known only as of the read timestamp", respond([7, 0]), 100],
  ["the contents of a range are known only as of the read timestamp", respond([7], [range]), 100],
])("%s", (_, read, expected) => {
  const seen = new SeenTimes();
  seen.noteResponse(1, read);
  expect([seen.of(0), seen.of(1)]).toEqual([0, expected]);
});

test("the session's position never decreases, and a token applies to every shard", () => {
  const seen = new SeenTimes();
  seen.note(1, at(20));
  seen.note(1, at(10));
  seen.noteEverywhere(at(15));
  expect(seen.position(3)).toEqual({ 0: 15, 1: 20, 2: 15 });
});
