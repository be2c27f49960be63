/** Tests which snapshot a transaction takes from the responses to its first reads. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { FirstReads, type ReadResponse, standsAt } from "./first-reads.ts";

const respond = (at: number, versions: readonly number[] = [1]): ReadResponse => ({
  kind: "read",
  at: at as CommitTimestamp,
  isNewest: false,
  entries: versions.map((version, i) => ({
    key: `k${i}`,
    version: version as CommitTimestamp,
    value: undefined,
  })),
  ranges: [],
});
const range = { entries: [], covered: { low: "", high: undefined, isHighIncluded: false }, isCut: false };

test("the snapshot is the lowest timestamp among all reads that were sent before the first response arrived", async () => {
  const first = new FirstReads();
  let late: (response: ReadResponse) => void = () => {};
  const responses = [
    first.join(Promise.resolve(respond(30))),
    first.join(
      new Promise((resolve) => {
        late = resolve;
      }),
    ),
  ];
  await responses[0];
  late(respond(20));
  expect(await first.snapshot).toBe(20);
  expect((await Promise.all(responses)).map(({ at }) => at)).toEqual([30, 20]);
});

test("the snapshot is at the newest version that was found if another shard is behind it", async () => {
  const first = new FirstReads();
  await Promise.all([
    first.join(Promise.resolve(respond(30, [27]))),
    first.join(Promise.resolve(respond(20))),
  ]);
  expect(await first.snapshot).toBe(27);
});

test("a shard that is far behind does not lower the snapshot and has to advance", async () => {
  const first = new FirstReads();
  await Promise.all([
    first.join(Promise.resolve(respond(10))),
    first.join(Promise.resolve(respond(10_000_000))),
  ]);
  expect(await first.snapshot).toBe(10_000_000);
});

test("failed reads are ignored, and there is no snapshot if all fail", async () => {
  const failed = () => Promise.reject(new Error("unreachable"));
  const some = new FirstReads();
  await Promise.allSettled([some.join(failed()), some.join(Promise.resolve(respond(7)))]);
  expect(await some.snapshot).toBe(7);
  const none = new FirstReads();
  await expect(none.join(failed())).rejects.toThrow("unreachable");
  expect(await none.snapshot).toBeUndefined();
});

test.each<readonly [string, boolean, ReadResponse]>([
  ["from the same timestamp", true, { ...respond(5, [0, 9]), ranges: [range] }],
  ["from an earlier timestamp", false, respond(4)],
  ["from a later timestamp, with versions that already existed", true, respond(9, [5, 3])],
  ["from a later timestamp, with a version that did not exist yet", false, respond(9, [5, 6])],
  ["from a later timestamp, with a key that may have been deleted since", false, respond(9, [5, 0])],
  ["from a later timestamp, with a range", false, { ...respond(9, []), ranges: [range] }],
])("a response %s is still valid: %s", (_, stands, given) => {
  expect(standsAt(given, 5 as CommitTimestamp)).toBe(stands);
});
