import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { rowType, systemRuntime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { defineOf, encodeTableChange } from "@khonsu/core/tables";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { Table as EngineTable } from "../../../core/src/engine/table.ts";
import { UndoLog } from "../../../core/src/engine/undo/undo-log.ts";
import { change, cities, put, range, restored, TableLog, writeOf } from "../../test/table-log.ts";
import { KeyIndexes } from "../replica/key-indexes.ts";
import { SAVED_TABLES_VERSION } from "../shard/feature-versions.ts";
import { ShardStateMachine } from "../shard/state-machine.ts";
import { toBatch } from "../values/stored-value.ts";
import { decodeCheckpoint } from "./checkpoint-codec.ts";
import { stateHash } from "./state-hash.ts";

const Item = rowType({ id: new Int32(), note: new Utf8() }, { key: "id" });
const items = (ids: number[], note: string) => Item.toBatch(ids.map((id) => ({ id, note })));
const valueAt = ({ versions }: ShardStateMachine, at: number) =>
  versions.at("table", at as CommitTimestamp)!.value!;
const rowsAt = (machine: ShardStateMachine, at: number = machine.clock) =>
  toBatch(valueAt(machine, at).decode()).toArray().map(String);

afterEach(() => vi.restoreAllMocks());

/** A table in two chunks, with commits that update, insert and delete its rows. */
function busyLog(commits: number, version = SAVED_TABLES_VERSION) {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(put(items(range(0, 5000), "first")));
  const define = encodeTableChange(defineOf({ key: "id", indexes: { byNote: { on: ["note"] } } }));
  log.commit({ kind: "merge", steps: [{ ...define, keyColumn: undefined }] });
  const start = log.machine.clock;
  for (const i of range(0, commits))
    log.commit(change(items([...range(4070 + (i % 5), 4110), 9000 + i], `n${i}`), [3 * i, -1]));
  log.apply({ kind: "floors", gcFloor: (start + 2) as CommitTimestamp, idFloor: 0 });
  return { log, start };
}

test("TX-69: loading a checkpoint replays no commit, and all versions keep their rows in order", () => {
  const { log, start } = busyLog(60);
  const applied = vi.spyOn(EngineTable.prototype, "apply");
  const copy = restored(restored(log.machine));
  for (const at of [start + 60, start + 31, start + 2])
    expect(rowsAt(copy, at)).toEqual(rowsAt(log.machine, at));
  expect([applied.mock.calls.length, stateHash(copy)]).toEqual([0, stateHash(log.machine)]);
  expect(copy.versions.supersededBytes).toBeGreaterThan(0);
});

test("TX-69: below its feature version a checkpoint has only chunks", () => {
  const { log } = busyLog(5, SAVED_TABLES_VERSION - 1);
  expect(restored(log.machine).versions.newest("table")!.value!.isDecoded).toBe(false);
});

test("TX-68: only the newest undo records are objects, until an old snapshot needs more", async () => {
  const { log, start } = busyLog(200);
  const { versions } = log.machine;
  const { log: undo } = log.value.table!.revision.table;
  expect(undo.size).toBeLessThan(1200);
  const read = { key: "table", keyColumn: "id", rows: [4100] };
  await new KeyIndexes(systemRuntime).forReads([read], versions, (start + 10) as CommitTimestamp);
  expect(undo.size).toBeGreaterThan(7000);
  expect(valueAt(log.machine, start + 10).table!.cellsAt(4100, "")).toEqual([4100, "n9"]);

  const more = () => range(0, 50).map((i) => log.commit(change(items(range(100, 140), `m${i}`))));
  more();
  expect(undo.size).toBeGreaterThan(9000);
  log.apply({ kind: "floors", gcFloor: (start + 210) as CommitTimestamp, idFloor: 0 });
  versions.purge(Infinity);
  more();
  expect(undo.size).toBeLessThan(1200);
});

test.each([false, true])("TX-69: a dictionary keeps its values and order (ordered: %s)", (isOrdered) => {
  const names = (ids: number[], nameOf: (id: number) => string) => {
    const city = vectorFromArray(ids.map(nameOf), new Dictionary(new Utf8(), new Int8(), 0, isOrdered));
    return new Table({ id: cities(ids).getChild("id")!, city }).batches[0]!;
  };
  const log = new TableLog(SAVED_TABLES_VERSION, { supportsTables: true });
  log.commit(put(names(range(0, 20), (id) => `city ${19 - id}`)));
  log.commit(change(names([1], () => "city 3")));
  const start = log.machine.clock;
  log.apply({ kind: "floors", gcFloor: start, idFloor: 0 });
  for (const i of range(0, 4)) {
    log.commit(
      change(
        names([2, 30 + i], () => (i < 2 ? "city 7" : `new ${i}`)),
        [10 + i],
      ),
    );
    const copy = restored(log.machine);
    for (const at of range(start, log.machine.clock + 1)) {
      expect(rowsAt(copy, at)).toEqual(rowsAt(log.machine, at));
      const valuesIn = (machine: ShardStateMachine) => [
        ...toBatch(valueAt(machine, at).decode()).getChild("city")!.data[0]!.dictionary!,
      ];
      if (isOrdered) expect(valuesIn(copy)).toEqual(valuesIn(log.machine));
    }
  }
});

test("TX-69: a table whose rows are all deleted is saved", () => {
  const log = new TableLog(SAVED_TABLES_VERSION, { supportsTables: true });
  log.commit(change(items([1, 2], "a")));
  const start = log.machine.clock;
  log.commit(change(undefined, [1, 2]));
  log.apply({ kind: "floors", gcFloor: start, idFloor: 0 });
  const copy = restored(log.machine);
  expect([rowsAt(copy), rowsAt(copy, start)]).toEqual([[], rowsAt(log.machine, start)]);
});

test("TX-69: earlier versions of an emptied table keep the order of their dictionary", () => {
  const city = vectorFromArray(["c", "b", "a"], new Dictionary(new Utf8(), new Int8(), 0, true));
  const log = new TableLog(SAVED_TABLES_VERSION, { supportsTables: true });
  log.commit(put(new Table({ id: cities([1, 2, 3]).getChild("id")!, city }).batches[0]!));
  log.commit(change(undefined, [1]));
  const start = log.machine.clock;
  log.commit(change(undefined, [2, 3]));
  log.apply({ kind: "floors", gcFloor: start, idFloor: 0 });
  const { value } = restored(log.machine).versions.at("table", start)!;
  expect([...toBatch(value!.decode()).getChild("city")!.data[0]!.dictionary!]).toEqual(["c", "b", "a"]);
});

test("TX-69: a widened dictionary keeps its declared index type", () => {
  const log = new TableLog(SAVED_TABLES_VERSION, { supportsTables: true });
  for (const first of [0, 100, 200]) log.commit(change(cities(range(first, first + 100))));
  log.apply({ kind: "floors", gcFloor: log.machine.clock, idFloor: 0 });
  const { type, metadata } = restored(log.machine).versions.newest("table")!.value!.table!.schema.fields[1]!;
  expect([String(type), metadata.size]).toEqual(["Dictionary<Int8, Utf8>", 0]);
});

/** Many commits after a snapshot, which begin with one that copies the table if `isCopied` is set. */
function oldSnapshot(isCopied: boolean) {
  const { log } = busyLog(40);
  // The shard's clock passes the table's last commit.
  log.commit(put(items([1], "")), { writes: [writeOf(put(items([1], "")), "other")] });
  const snapshot = log.machine.clock;
  log.commit(change(items(range(1000, isCopied ? 21_000 : 1600), "many")));
  for (const i of range(0, 100)) log.commit(change(items(range(100, 140), `m${i}`)));
  const rows = [{ key: "table", keyColumn: "id", rows: [1] }];
  const late = change(items([1], "late"));
  return { log, late, request: { snapshot, rows, writes: [writeOf(late)] } };
}

test.each([false, true])("TX-68: a commit finds its records unpacked (copied: %s)", async (isCopied) => {
  const { log, late, request } = oldSnapshot(isCopied);
  await new KeyIndexes(systemRuntime).forSnapshot(request, log.machine.versions);
  const prepended = vi.spyOn(UndoLog.prototype, "prepend");
  expect([log.commit(late, request), prepended.mock.calls.length]).toEqual(["committed", 0]);
});

test("TX-68: a snapshot from before a copy does not lengthen the log once for each version", () => {
  const { log, late, request } = oldSnapshot(true);
  const prepended = vi.spyOn(UndoLog.prototype, "prepend");
  expect([log.commit(late, request), prepended.mock.calls.length]).toEqual(["committed", 1]);
});

test("a stored checkpoint of format 8 with a saved table opens", () => {
  const { log, start } = busyLog(20);
  const stored = readFileSync(new URL("../../test/checkpoint-8-saved.br", import.meta.url));
  const machine = new ShardStateMachine(0, decodeCheckpoint([brotliDecompressSync(stored)]));
  expect(machine.versions.newest("table")!.value!.isDecoded).toBe(true);
  for (const at of [start + 20, start + 2]) expect(rowsAt(machine, at)).toEqual(rowsAt(log.machine, at));
});
