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
  ["versions were visible from their timestamps on", respond([7, 9]), 9],
  ["that a key is absent is known of the time of the read", respond([7, 0]), 100],
  ["so is what a range holds", respond([7], [range]), 100],
])("%s", (_, read, expected) => {
  const seen = new SeenTimes();
  seen.noteAnswer(1, read);
  expect([seen.of(0), seen.of(1)]).toEqual([0, expected]);
});

test("what was seen never falls, and a token counts for every shard", () => {
  const seen = new SeenTimes();
  seen.note(1, at(20));
  seen.note(1, at(10));
  seen.noteEverywhere(at(15));
  expect(seen.position(3)).toEqual({ 0: 15, 1: 20, 2: 15 });
});
