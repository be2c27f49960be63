/** Tests that a replica holds a table once, and still checkpoints and migrates it (TX-49). */

import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { rowType } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { defineOf, encodeTableChange } from "@khonsu/core/tables";
import { howMany } from "@khonsu/properties/how-many";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { World } from "../../../test/migration-world.ts";
import { change, merge, pictures, put, range, restored, TableLog } from "../../../test/table-log.ts";
import { toPieces } from "../../migration/pieces.ts";
import { WatchedTables } from "../../session/watch/watched-tables.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCheckpoint, encodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { changesAfter } from "../changes.ts";
import { HELD_ROWS_VERSION, NULLABILITY_VERSION } from "../feature-versions.ts";
import { ShardStateMachine } from "../state-machine.ts";
import { ShardValue } from "./shard-value.ts";

const DECLARE = {
  kind: "merge",
  steps: [{ ...encodeTableChange(defineOf({ key: "id" })), keyColumn: undefined }],
} as const;

/** Raises the GC threshold to this many commits before the last one. */
function purge(log: TableLog, kept = 0): void {
  log.apply({ kind: "floors", gcFloor: (log.machine.clock - kept) as CommitTimestamp, idFloor: 0 });
  log.machine.versions.purge(Number.POSITIVE_INFINITY);
}

/** 300 kB of rows, and 40 changes. */
function changedLog(version = HELD_ROWS_VERSION): TableLog {
  const log = new TableLog(version);
  log.commit(put(pictures(range(0, 300), 1000)));
  for (const id of range(0, 40)) log.commit(change(pictures([id], 1000 + id)));
  return log;
}

function sizesAt({ versions, clock }: ShardStateMachine, back = 0): string {
  const rows = toBatch(versions.at("table", (clock - back) as CommitTimestamp)!.value!.decode());
  return rows
    .toArray()
    .map(({ id, picture }) => `${id}:${picture.length}`)
    .join();
}

test("the chunks of purged versions are freed, and their parts keep the hash and the count", () => {
  const [log, unpurged] = [changedLog(), changedLog()];
  purge(log, 3);
  unpurged.apply(decodeCommand(log.entries.at(-1)!));
  const chunksOf = ({ machine }: TableLog) =>
    machine.versions.at("table", 2 as CommitTimestamp)?.value?.chunks().length;
  expect([chunksOf(log), chunksOf(unpurged)]).toEqual([undefined, 2]);
  expect([log.value.chunks().length, log.value.chunkCount]).toEqual([3 + 1, 41]);
  const other = restored(log.machine);
  const { chunkCount, hash } = unpurged.value;
  for (const machine of [log.machine, other]) {
    expect(stateHash(machine)).toBe(stateHash(unpurged.machine));
    expect(machine.versions.newest("table")!.value).toMatchObject({ chunkCount, hash });
    expect(machine.versions.retained().map(({ value }) => value!.changes()?.length)).toEqual([1, 1, 1, 1]);
    for (const back of [3, 0, 1]) expect(sizesAt(machine, back)).toBe(sizesAt(unpurged.machine, back));
  }
});

test("a table that is declared after its load frees the streams, although no row changes", () => {
  const [log, unpurged] = [0, 1].map(() => {
    const each = new TableLog(HELD_ROWS_VERSION, { supportsTables: true });
    for (const from of [0, 150]) each.commit(merge(pictures(range(from, from + 150), 1000)));
    each.commit(DECLARE);
    return each;
  }) as [TableLog, TableLog];
  purge(log);
  unpurged.apply(decodeCommand(log.entries.at(-1)!));
  expect([log.value.hasHeldRows, unpurged.value.hasHeldRows]).toEqual([true, false]);
  const machines = [log.machine, restored(log.machine)];
  for (const _ of range(0, 2)) {
    for (const machine of machines) {
      expect([stateHash(machine), sizesAt(machine)]).toEqual([
        stateHash(unpurged.machine),
        sizesAt(unpurged.machine),
      ]);
    }
    unpurged.commit(change(pictures([7], 7)));
    for (const machine of machines) machine.apply(decodeCommand(unpurged.entries.at(-1)!));
  }
});

test.each([
  ["a declared", DECLARE],
  ["an undeclared", change(pictures([0], 1))],
])("%s table is freed once its bulk change passes the GC threshold, and verdicts stay", (_, first) => {
  const log = new TableLog(HELD_ROWS_VERSION, { supportsTables: true });
  for (const each of [put(pictures(range(0, 5000), 100)), first]) log.commit(each);
  const { id } = log.prepare(change(pictures([1], 7)));
  log.commit(change(undefined, range(4, 5000)));
  purge(log);
  expect(Buffer.concat([...encodeCheckpoint(log.machine.capture(), 2 ** 16)]).length).toBeLessThan(5000);
  const [other, unpurged, from] = [restored(log.machine), new ShardStateMachine(0), log.entries.length];
  const snapshot = log.machine.clock;
  const afterReading = (row: number) =>
    log.commit(change(pictures([row], 9)), {
      snapshot,
      rows: [{ key: "table", keyColumn: "id", rows: [row] }],
    });
  expect([afterReading(2), log.decide(id), afterReading(2), afterReading(4)]).toEqual([
    "committed",
    "committed",
    "conflict",
    "committed",
  ]);
  for (const entry of log.entries) unpurged.apply(decodeCommand(entry));
  for (const entry of log.entries.slice(from)) other.apply(decodeCommand(entry));
  for (const machine of [log.machine, other])
    expect([stateHash(machine), sizesAt(machine)]).toEqual([stateHash(unpurged), sizesAt(unpurged)]);
});

test("a table that is decoded while its parts arrive gets the remaining ones", () => {
  const log = changedLog();
  purge(log);
  const [first, ...others] = log.value.chunks();
  const part = ShardValue.ofChunks([first!]);
  expect(part.decode().numRows).toBeLessThan(300);
  expect(part.continuedBy(others).decode().numRows).toBe(300);
});

test("the target of a migration gets the same versions from pieces of one part", () => {
  const log = changedLog();
  purge(log, 2);
  const { clock, versions } = log.machine;
  const target = new ShardStateMachine(1);
  target.apply({ kind: "advance", timestamp: clock });
  const pieces = [...toPieces(versions.retained(), undefined, clock, 1000)];
  for (const version of pieces.flat()) target.versions.receive(version);
  const { chunkCount, hash } = log.value;
  expect(target.versions.newest("table")!.value).toMatchObject({ chunkCount, hash });
  expect([pieces.length, sizesAt(target, 2)]).toEqual([3 + 3, sizesAt(log.machine, 2)]);
});

test("a shard that may have nodes of earlier releases frees nothing until it switches", () => {
  const log = changedLog(NULLABILITY_VERSION);
  purge(log, 1);
  expect(log.value.hasHeldRows).toBe(false);
  log.apply({ kind: "featureVersion", version: HELD_ROWS_VERSION });
  purge(log);
  expect(log.value.hasHeldRows).toBe(true);
  expect(sizesAt(restored(log.machine))).toBe(sizesAt(changedLog().machine));
});

test("a version that an `ensure` repeats keeps its changes", () => {
  const log = changedLog();
  log.commit({ kind: "ensure" });
  purge(log);
  expect(log.value.changes()).toHaveLength(1);
  expect(log.value.changes()![0]!.put).toBeDefined();
});

test("a checkpoint has the rows of its own time, while commits and a late decision change the table", () => {
  const log = changedLog();
  const { id } = log.prepare(change(pictures([299, 500], 1)));
  log.commit(change(undefined, [200]));
  purge(log);
  const [hash, sizes, entries] = [stateHash(log.machine), sizesAt(log.machine), log.entries.length];
  const frames: Uint8Array[] = [];
  for (const frame of encodeCheckpoint(log.machine.capture(), 2 ** 15)) {
    const step = frames.push(frame.slice());
    if (step === 3) log.decide(id);
    log.commit(change(pictures([280 - step, 1000 + step], 7), [250 - step]));
    purge(log);
  }
  const other = new ShardStateMachine(0, decodeCheckpoint(frames));
  expect([frames.length > 5, stateHash(other), sizesAt(other)]).toEqual([true, hash, sizes]);
  for (const entry of log.entries.slice(entries)) other.apply(decodeCommand(entry));
  expect([stateHash(other), sizesAt(other)]).toEqual([stateHash(log.machine), sizesAt(log.machine)]);
});

test.each([true, false])("a late decision during a checkpoint is replayed; purged: %s", (isPurged) => {
  for (const step of range(1, 12)) {
    const log = new TableLog(HELD_ROWS_VERSION);
    log.commit(put(pictures(range(0, 100), 1000)));
    log.commit(change(pictures([1], 111)));
    if (isPurged) purge(log);
    const { id } = log.prepare(change(pictures([1], 222)));
    log.commit(change(pictures([2], 40_000)));
    log.commit(change(pictures([3], 7)));
    const entries = log.entries.length;
    const frames: Uint8Array[] = [];
    for (const frame of encodeCheckpoint(log.machine.capture(), 2 ** 14))
      if (frames.push(frame.slice()) === step) log.decide(id);
    const other = new ShardStateMachine(0, decodeCheckpoint(frames));
    for (const entry of log.entries.slice(entries)) other.apply(decodeCommand(entry));
    expect(sizesAt(other)).toBe(sizesAt(log.machine));
  }
});

test.each([NULLABILITY_VERSION, HELD_ROWS_VERSION])(
  "a watch frees no chunk of its node; version %i",
  (version) => {
    const log = changedLog(version);
    const from = (log.machine.clock - 3) as CommitTimestamp;
    const everything = { low: "", high: undefined, isHighIncluded: false };
    const changes = changesAfter(log.machine, from, everything, undefined, from, true);
    const kept = () =>
      log.machine.versions.retained().map(({ value }) => [value!.hasHeldRows, value!.changes()?.length]);
    const before = kept();
    expect(new WatchedTables().follow("commits" in changes ? changes.commits : [])).toHaveLength(3);
    expect(kept()).toEqual(before);
    expect(sizesAt(restored(log.machine), 2)).toBe(sizesAt(log.machine, 2));
  },
);

test("the size of a table follows its rows and not its history, also through a time without rows", () => {
  const log = changedLog();
  for (const id of range(1000, 1100)) {
    log.commit(merge(pictures([id], 500)));
    log.commit(change(undefined, [id]));
  }
  expect(log.machine.versions.byteLength).toBe(300 * 1008 + 780);
  log.commit(change(undefined, range(0, 300)));
  expect(log.machine.versions.byteLength).toBe(0);
  log.commit(change(pictures([5], 2)));
  purge(log);
  expect(sizesAt(restored(log.machine))).toBe("5:2");
});

test.each([0, 5])("a restored table has the size that it had; %i versions are not purged", (kept) => {
  const log = changedLog();
  purge(log, kept);
  expect(restored(log.machine).versions.byteLength).toBe(log.machine.versions.byteLength);
});

const sizes = (ids: readonly number[], names: readonly string[]) =>
  new Table({
    id: vectorFromArray([...ids], new Int32()),
    size: vectorFromArray([...names], new Dictionary(new Utf8(), new Int8(), 0, true)),
  }).batches[0]!;

function expectSizes({ versions }: ShardStateMachine): void {
  const rows = toBatch(versions.newest("table")!.value!.decode());
  expect(rows.toArray().map(({ id, size }) => `${id}${size}`)).toEqual(["1L", "3XL", "4S"]);
  expect([...rows.data.children[1]!.dictionary!]).toEqual(["S", "M", "L", "XL"]);
}

test("an ordered dictionary keeps the values that no row uses", () => {
  const log = new TableLog(HELD_ROWS_VERSION);
  log.commit(put(sizes([1, 2, 3], ["S", "M", "L"])));
  log.commit(change(sizes([1, 3], ["L", "XL"]), [2]));
  log.commit(change(sizes([4], ["S"])));
  purge(log);
  expectSizes(restored(log.machine));
});

test("TX-41: a prepared row without an ordered column brings no later values into a restored replica", () => {
  const log = new TableLog(HELD_ROWS_VERSION, { supportsTables: true });
  log.commit(put(sizes([1, 2, 3], ["S", "S", "S"])));
  log.commit(DECLARE);
  const votes = [sizes([1], ["S"]).select(["id"]), sizes([2], ["M"])].map((rows) =>
    log.prepare(change(rows)),
  );
  log.commit(change(sizes([3], ["L"])));
  const other = restored(log.machine);
  for (const { id } of votes) {
    log.decide(id);
    other.apply(decodeCommand(log.entries.at(-1)!));
  }
  for (const { versions } of [log.machine, other]) {
    const { data } = toBatch(versions.newest("table")!.value!.decode());
    expect([...data.children[1]!.dictionary!]).toEqual(["S", "M", "L"]);
  }
});

test("a stored checkpoint of format 5 opens", () => {
  const stored = brotliDecompressSync(
    readFileSync(new URL("../../../test/checkpoint-5.br", import.meta.url)),
  );
  const machine = new ShardStateMachine(0, decodeCheckpoint([stored]));
  expectSizes(machine);
  expect([machine.featureVersion, machine.versions.newest("table")!.value!.chunkCount]).toEqual([5, 3]);
});

const Note = rowType(
  { id: new Int32(), count: new Int32(), text: new Utf8() },
  { key: "id", indexes: { byCount: { on: ["count"] } } },
);

test.each(range(1, 1 + howMany(1, 30)))(
  "a table moves between shards while its rows change, seed %i",
  async (seed) => {
    const world = new World(seed);
    await world.until(async () => {
      await world.open();
      const session = world.node.session();
      const counts = range(0, 60).map(() => 0);
      await session.transact((tx) => {
        for (const id of counts.keys())
          tx.table("notes", Note).upsert({ id, count: 0, text: "x".repeat(10_000) });
      });
      let isOver = false;
      const writing = (async () => {
        while (!isOver) {
          const id = Math.floor(counts.length * world.random());
          await session.transact((tx) => tx.table("notes", Note).update(id, { count: counts[id]! + 1 }));
          counts[id]!++;
          await world.pause(100 * world.random());
        }
      })();
      const owner = () => world.placement.keys.shardOf("notes");
      for (let moves = 0; moves < 3;) {
        const source = owner();
        while (!world.node.replicaOf(source)!.log.machine.versions.newest("notes")!.value!.hasHeldRows)
          await world.pause(200);
        await world.migrate();
        if (owner() !== source) moves++;
      }
      isOver = true;
      await writing;
      const rows = await session.transact(async (tx) => [...(await tx.table("notes", Note).rows())]);
      expect(rows.map(({ count }) => count)).toEqual(counts);
    });
  },
);
