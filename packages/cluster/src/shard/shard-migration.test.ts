/**
 * Tests the steps of a key migration in the logs of the source and target shards, in the orders that copiers
 * and delayed messages can produce.
 */

import type { CommitTimestamp } from "@khonsu/core/isolation";
import { describe, expect, test, vi } from "vitest";
import { ShardDriver } from "../../test/shard-driver.ts";
import { KeyMap } from "../placement/key-map.ts";
import type { MigrationCommand, ReceivedVersion } from "./command.ts";
import { readAt, readNewest } from "./read.ts";
import { ShardStateMachine } from "./state-machine.ts";

const BOOTSTRAPPED = { shardCount: 2, delimiter: undefined };
const SPANS = new KeyMap(BOOTSTRAPPED).spansOf(0);
/** All keys of shard 0 go to shard 1. */
const layout = { ...BOOTSTRAPPED, migrations: [{ number: 1, source: 0, target: 1, spans: SPANS }] };
const KEYS = Array.from({ length: 40 }, (_, index) => `k${index}`).filter(
  (key) => new KeyMap(BOOTSTRAPPED).shardOf(key) === 0,
);
const [a = "", b = ""] = KEYS;
const everything = { low: "", high: undefined, isHighIncluded: false };

const at = (timestamp: number) => timestamp as CommitTimestamp;
const version = (key: string, timestamp: number): ReceivedVersion => ({
  key,
  timestamp: at(timestamp),
  chunksBefore: 0,
  chunks: [new TextEncoder().encode(`${key} at ${timestamp}`)],
});

function piece(number: number, versions: readonly ReceivedVersion[], attempt = 1): MigrationCommand {
  return {
    kind: "receive",
    migrationNumber: 1,
    attempt,
    piece: number,
    layout: number === 1 ? layout : undefined,
    versions,
    upTo: undefined,
  };
}

const take = (pieces: number, attempt = 1): MigrationCommand => ({
  kind: "take",
  migrationNumber: 1,
  attempt,
  pieces,
  clock: at(500),
  gcFloor: at(400),
});

function keysIn({ machine }: ShardDriver): readonly string[] {
  const request = { keys: [], ranges: [{ range: everything, limit: 100 }] };
  const result = readNewest(machine, request as never, undefined, machine.migration.epoch);
  return result.kind === "read" ? result.ranges.flatMap(({ entries }) => entries.map(({ key }) => key)) : [];
}

describe("the target shard", () => {
  test("SH-7: accepts only the next piece of its attempt", () => {
    const { machine } = new ShardDriver(1);
    machine.apply(piece(1, [version(a, 10)]));
    machine.apply(piece(3, [version(b, 30)]));
    expect(machine.versions.newest(b)).toBeUndefined();
    machine.apply(piece(2, [version(b, 20)]));
    machine.apply(piece(2, [version(b, 25)]));
    expect(machine.versions.newest(b)?.timestamp).toBe(20);
    machine.apply(take(3));
    expect(machine.migration.epoch).toBe(0);
    machine.apply(take(2));
    expect(machine.migration.epoch).toBe(1);
  });

  test("SH-6: drops the received data when copying restarts", () => {
    const shard = new ShardDriver(1);
    shard.machine.apply(piece(1, [version(a, 10)]));
    shard.machine.apply(piece(1, [version(b, 10)], 2));
    shard.machine.apply(piece(2, [version(a, 20)]));
    shard.machine.apply(take(1, 2));
    expect(keysIn(shard)).toEqual([b]);
  });

  test.each([true, false])("SH-19: skips an append to a key that was deleted, purged: %s", (isPurged) => {
    const shard = new ShardDriver(1);
    const { machine } = shard;
    const append = { ...version(a, 20), chunksBefore: 1 };
    const deletion = { ...version(a, 30), chunks: undefined };
    machine.apply(piece(1, [version(a, 10)]));
    machine.apply(piece(2, [append, deletion]));
    machine.apply({ kind: "advance", timestamp: at(100) });
    shard.floors(100);
    if (isPurged) machine.versions.purge(100);
    machine.apply(piece(3, [append, version(a, 25)]));
    expect(machine.versions.retained().map(({ timestamp }) => timestamp)).toEqual([25]);
    machine.apply(piece(4, [deletion]));
    machine.apply(take(4));
    expect(machine.migration.epoch).toBe(1);
    expect(keysIn(shard)).toEqual([]);
  });

  test("SH-20: completes a value whose chunks arrive again in a different grouping", () => {
    const { machine } = new ShardDriver(1);
    const chunks = [1, 2, 3, 4, 5].map((byte) => Uint8Array.of(byte));
    const part = (from: number, to: number) => ({
      ...version(a, 10),
      chunksBefore: from,
      chunks: chunks.slice(from, to),
    });
    machine.apply(piece(1, [part(0, 3)]));
    machine.apply(piece(2, [part(0, 2), part(2, 4), part(4, 5)]));
    expect(machine.versions.newest(a)?.value?.chunks()).toEqual(chunks);
  });

  test("SH-9: commits above the source shard's clock, and rejects reads below its GC threshold", () => {
    const shard = new ShardDriver(1);
    shard.machine.apply(piece(1, [version(a, 450)]));
    shard.machine.apply(take(1));
    const request = { ...shard.requestOf({ puts: { [a]: "new" } }), epoch: 1 };
    const id = { birth: 9, random: 0, home: 1 };
    shard.machine.apply({ kind: "commit", id, participants: [1], request, votes: undefined });
    expect(shard.machine.versions.newest(a)!.timestamp).toBeGreaterThan(500);
    const read = { keys: [a], ranges: [] };
    expect(readAt(shard.machine, at(399), read, undefined, 1).kind).toBe("snapshot-too-old");
  });

  test("SH-10: shows keys only once it owns them", () => {
    const shard = new ShardDriver(1);
    shard.machine.apply(piece(1, [version(a, 10)]));
    expect(keysIn(shard)).toEqual([]);
    shard.machine.apply(take(1));
    expect(keysIn(shard)).toEqual([a]);
  });
});

describe("the source shard", () => {
  const give = (round: number): MigrationCommand => ({ kind: "give", layout, round });

  test("SH-3: hands over keys once no prepared transaction touches them", () => {
    const shard = new ShardDriver(0);
    const id = { birth: 1, random: 0, home: 1 };
    shard.prepare({ puts: { [a]: "prepared" }, id });
    shard.machine.apply(give(1));
    expect(shard.machine.migration.epoch).toBe(0);
    expect(shard.commit({ puts: { [b]: "late" } }).kind).toBe("aborted");
    shard.decide(id, 1000);
    expect(shard.machine.migration.epoch).toBe(1);
    expect(shard.machine.versions.newest(a)!.timestamp).toBe(1000);
    expect(keysIn(shard)).toEqual([]);
  });

  test("SH-11: whichever of give and withdraw comes first wins", () => {
    const { machine } = new ShardDriver(0);
    machine.apply({ kind: "withdraw", migrationNumber: 1, round: 1 });
    machine.apply(give(1));
    expect(machine.migration.epoch).toBe(0);
    machine.apply(give(2));
    machine.apply({ kind: "withdraw", migrationNumber: 1, round: 2 });
    expect(machine.migration.epoch).toBe(1);
  });

  test("SH-1, SH-2: a commit based on an older map is refused, and one that was applied keeps its outcome", () => {
    const shard = new ShardDriver(0);
    const id = { birth: 99, random: 0, home: 0 };
    expect(shard.commit({ puts: { [a]: "old" }, id }).kind).toBe("committed");
    shard.machine.apply(give(1));
    expect(shard.commit({ puts: { [a]: "old" }, id }).kind).toBe("committed");
    expect(shard.commit({ puts: { [a]: "new" } })).toMatchObject({
      kind: "aborted",
      reason: { reason: { kind: "moved" } },
    });
    expect(readNewest(shard.machine, { keys: [a], ranges: [] }, undefined, 0).kind).toBe("moved");
  });
});

describe("a source shard without keys", () => {
  const id = { birth: 7, random: 0, home: 0 };

  test("SH-2: responds to a repeated commit with its outcome", () => {
    const source = new ShardDriver(0);
    const first = source.commit({ id, puts: { [a]: "1" } });
    source.machine.apply({ kind: "give", layout, round: 1 });
    expect(first.kind).toBe("committed");
    expect(source.commit({ id, puts: { [a]: "1" } })).toEqual(first);
  });

  test("SH-15: commits nothing, even in its own epoch", () => {
    const source = new ShardDriver(0);
    source.machine.apply({ kind: "give", layout, round: 1 });
    const request = { ...source.requestOf({}), epoch: 1 };
    const { status } = source.machine.apply({
      kind: "commit",
      id,
      participants: [0],
      request,
      votes: undefined,
    });
    expect(status?.kind).toBe("aborted");
  });
});

describe("a target shard that starts from a checkpoint while keys are arriving", () => {
  function restarted(): ShardDriver {
    const target = new ShardDriver(1);
    target.machine.apply(piece(1, [version(a, 10)]));
    target.machine.apply({ kind: "advance", timestamp: at(100) });
    target.machine = new ShardStateMachine(1, target.machine.checkpoint());
    return target;
  }

  test("SH-10: shows none of them after the migration is cancelled", () => {
    const target = restarted();
    target.machine.apply({ kind: "withdraw", migrationNumber: 1, round: 1 });
    expect(keysIn(target)).toEqual([]);
  });

  test("SH-6: drops them when copying restarts", () => {
    const target = restarted();
    target.machine.apply(piece(1, [version(b, 20)], 2));
    target.machine.apply(take(1, 2));
    expect(keysIn(target)).toEqual([b]);
  });
});

test("a checkpoint has the keys as of its start, even if the migration is cancelled before it is written", () => {
  const { machine } = new ShardDriver(1);
  machine.apply(piece(1, [version(a, 10)]));
  const { entries } = machine.capture();
  machine.apply({ kind: "withdraw", migrationNumber: 1, round: 1 });
  expect([...entries].map(({ key }) => key)).toEqual([a]);
});

describe("SH-11: late steps of a cancelled migration", () => {
  const withdrawal = (migrationNumber: number) => ({ kind: "withdraw", migrationNumber, round: 9 }) as const;

  test.each([
    [[1, 2], 1],
    [[1, 2, 1], 2],
  ])("hand over nothing after the withdrawals %j", (migrations, number) => {
    const { machine } = new ShardDriver(0);
    for (const migration of migrations) machine.apply(withdrawal(migration));
    machine.apply({
      kind: "give",
      layout: { ...layout, migrations: [{ ...layout.migrations[0]!, number }] },
      round: 1,
    });
    expect(machine.migration.epoch).toBe(0);
  });

  test("bring nothing", () => {
    const { machine } = new ShardDriver(1);
    machine.apply(withdrawal(1));
    machine.apply(piece(1, [version(a, 10)]));
    expect([machine.migration.state.incoming, machine.versions.keyCount]).toEqual([undefined, 0]);
  });
});

test("the last pass examines only new versions, and watches see none that were handed over", () => {
  const source = new ShardDriver(0);
  const { machine } = source;
  source.commit({ puts: Object.fromEntries(KEYS.map((key) => [key, "old"])) });
  const { clock, versions } = machine;
  source.commit({ puts: { [a]: "new" } });
  machine.apply({ kind: "give", layout, round: 1 });
  const looked: string[] = [];
  expect([...versions.everythingAfter(clock, (key) => looked.push(key) > 0)]).toHaveLength(1);
  expect(looked).toEqual([a]);
  expect([...versions.installedAfter(clock, everything)]).toEqual([]);
  machine.apply({ kind: "forget", migrationNumber: 1 });
  versions.purge(1000);
  expect([...versions.installedAfter(clock, everything)]).toEqual([]);
  expect([...versions.everythingAfter(clock, () => true)]).toEqual([]);
});

test("a watch continues at the target shard without scanning all keys, unless it is behind the first pass", () => {
  const target = new ShardDriver(1);
  const { machine } = target;
  target.commit({ proposed: 440, puts: { a: "its own" } });
  machine.apply({ ...piece(1, [version(a, 410)]), upTo: at(420) } as MigrationCommand);
  machine.apply(piece(2, [version(a, 450), version(b, 430)]));
  machine.apply(take(2));
  const scan = vi.spyOn(machine.versions, "chainsIn");
  const after = (time: number) =>
    [...machine.versions.installedAfter(at(time), everything)].map(({ timestamp }) => timestamp);
  expect([after(420), after(435)]).toEqual([
    [430, 440, 450],
    [440, 450],
  ]);
  expect(scan).not.toHaveBeenCalled();
  expect(after(405).sort()).toEqual([410, 430, 440, 450]);
});
