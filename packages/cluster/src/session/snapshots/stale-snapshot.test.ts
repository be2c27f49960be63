/** Tests how a stale read finds mutually consistent timestamps for all shards (TX-34, TX-36). */

import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ClusterError } from "../../errors.ts";
import { KeyMap } from "../../placement/key-map.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import { SeenTimes } from "../seen-times.ts";
import { takeStaleSnapshot } from "./stale-snapshot.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;

/**
 * @param reach the timestamp at which a shard can be read, given those of all shards, and the age of its data
 */
function shardsWith(
  shardCount: number,
  reach: (shard: number, cut: readonly number[]) => readonly [upTo: number, ageMs: number],
) {
  let asked = 0;
  const ask = async (shard: number, request: { readonly cut: readonly number[] }) => {
    if (++asked > 100) throw new Error("The shards are queried endlessly");
    const [upTo, ageMs] = reach(shard, request.cut);
    return { kind: "reach", upTo: at(upTo), ageMs };
  };
  return { placement: { shardCount }, ask } as unknown as ShardAccess;
}

test("shards whose commits overlap endlessly are read at the lowest of their timestamps", async () => {
  // Each timestamp hides a commit that the other shard shares, unless the timestamps are equal.
  const shards = shardsWith(2, (shard, cut) => {
    const [own = 1000, other = 1000] = shard === 0 ? cut : [cut[1], cut[0]];
    return [own === other && cut.length > 0 ? own : Math.min(own, other) - 1 - shard, 0];
  });
  const { times } = await takeStaleSnapshot(shards, new SeenTimes());
  expect(times[0]).toBe(times[1]);
  expect(times[0]).toBeGreaterThan(900);
});

test("the search for timestamps ends although a shard cannot be reached", async () => {
  const shards = shardsWith(3, (shard, cut) => {
    if (shard === 2) throw new ClusterError("KHONSU_UNAVAILABLE", "gone");
    const [own = 1000, other = 1000] = shard === 0 ? cut : [cut[1], cut[0]];
    return [own === other && cut.length > 0 ? own : Math.min(own, other) - 1 - shard, 0];
  });
  const { times } = await takeStaleSnapshot(shards, new SeenTimes());
  expect(times).toEqual([times[1], expect.any(Number), undefined]);
});

test("SH-14: a target shard is not read below the timestamp that the session has seen at the source shard", async () => {
  const merged = { number: 1, source: 1, target: 0, spans: [{ from: 2 ** 31, to: 2 ** 32 }] };
  const placement = new KeyMap({ shardCount: 2, migrations: [merged] });
  const ask = async () => ({ kind: "reach", upTo: at(50), ageMs: 0, takenUpTo: at(70) }) as const;
  const seen = new SeenTimes();
  expect((await takeStaleSnapshot({ placement, ask }, seen)).times).toEqual([50, undefined]);
  seen.note(1, at(60));
  await expect(takeStaleSnapshot({ placement, ask }, seen)).rejects.toMatchObject({
    code: "KHONSU_DATA_TOO_OLD",
  });
});

test("the age is that of the oldest part", async () => {
  const shards = shardsWith(3, (shard) => [50, [5, 70, 9][shard]!]);
  expect(await takeStaleSnapshot(shards, new SeenTimes(), 70)).toEqual({ times: [50, 50, 50], ageMs: 70 });
  await expect(takeStaleSnapshot(shards, new SeenTimes(), 69)).rejects.toMatchObject({
    code: "KHONSU_DATA_TOO_OLD",
    detail: { ageMs: 70, maxAgeMs: 69 },
  });
});
