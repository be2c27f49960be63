/** Tests change records in entries (TX-52), and that a replica applies each one once (TX-53). */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { rowType } from "@khonsu/core";
import { Table as EngineTable, RowStore } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { encodeTableChange } from "@khonsu/core/tables";
import { decodeBatches } from "@khonsu/core/values";
import { Int32 } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { change, merge, put, range, restored, TableLog } from "../../test/table-log.ts";
import { encodeList } from "../../test/values/row-changes.ts";
import { toSeen } from "../session/read-log.ts";
import { changedRows, WatchedTables } from "../session/watch/watched-tables.ts";
import { RowList } from "../values/row-list.ts";
import { appendRows, toBatch } from "../values/stored-value.ts";
import { decodeCheckpoint } from "../wire/checkpoint-codec.ts";
import { stateHash } from "../wire/state-hash.ts";
import { changesAfter } from "./changes.ts";
import { RECORDS_VERSION, ROWS_VERSION, SHORT_SCHEMA_VERSION } from "./feature-versions.ts";
import { readAt, valueAt } from "./read.ts";
import { ShardStateMachine } from "./state-machine.ts";
import { findCells } from "./tables/table-queries.ts";
import { type KeyOperation, requiredVersion } from "./transaction.ts";
import { ShardValue } from "./values/shard-value.ts";

const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };
const Item = rowType({ id: new Int32(), count: new Int32() }, { key: "id" });
const items = (ids: readonly number[], count: number) => Item.toBatch(ids.map((id) => ({ id, count })));

function record(
  ids: readonly number[],
  count: number,
  deleted: readonly number[] = [],
  isShort = true,
): KeyOperation {
  const step = { onConflict: "fail", baseline: "snapshot", isReadBack: false } as const;
  const steps = [
    { ...step, put: encodeList(items(ids, count), isShort), deleted: undefined },
    ...deleted.map((id) => ({ ...step, put: undefined, deleted: encodeList(items([id], 0), isShort) })),
  ];
  return { kind: "rows", keyColumn: "id", steps };
}

function logOf(version = SHORT_SCHEMA_VERSION): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(put(items(range(0, 3), 0)));
  log.commit(change(items([0], 0)));
  return log;
}

function shown({ versions, clock }: ShardStateMachine, back = 0): string {
  const rows = Item.rows(toBatch(versions.at("table", (clock - back) as CommitTimestamp)!.value!.decode()));
  return rows.map(({ id, count }) => `${id}:${count}`).join(" ");
}

/** The number of records that each table has applied from now on. */
function countApplied(): () => number[] {
  const { mock } = vi.spyOn(EngineTable.prototype, "apply");
  return () => [...Map.groupBy(mock.contexts, (table) => table).values()].map(({ length }) => length);
}

afterEach(() => void vi.restoreAllMocks());

test.each([RECORDS_VERSION, SHORT_SCHEMA_VERSION])(
  "TX-52: a record of version %i is refused below it",
  (version) => {
    const operation = record([1], 1, [], version === SHORT_SCHEMA_VERSION);
    for (const below of [3, version - 1])
      expect(logOf(below).commit(operation)).toBe("KHONSU_STORAGE_CORRUPT");
    const log = logOf(version - 1);
    log.apply({ kind: "featureVersion", version });
    const { id } = log.prepare(operation);
    expect(requiredVersion(log.machine.preparedAs(id)!.transaction)).toBe(version);
  },
);

test("a stored checkpoint of format 6 opens, with records of both forms", () => {
  const stored = brotliDecompressSync(readFileSync(new URL("../../test/checkpoint-6.br", import.meta.url)));
  const machine = new ShardStateMachine(0, decodeCheckpoint([stored]));
  expect([machine.featureVersion, shown(machine, 1), shown(machine)]).toEqual([
    6,
    "0:0 1:5 2:0",
    "1:5 2:6 3:6",
  ]);
});

test("TX-52: only a row-level write may be a record", () => {
  const log = logOf();
  const rows = encodeList(items([1], 1));
  const steps = [{ rows, keyColumn: "id" }];
  expect(log.commit({ kind: "merge", steps })).toBe("KHONSU_STORAGE_CORRUPT");
  const define = encodeTableChange({ kind: "define", schema: Item.schema, key: ["id"], indexes: [] });
  expect(log.commit({ kind: "merge", steps: [{ ...define, keyColumn: undefined }] })).toBe("committed");
  expect(log.commit({ kind: "merge", steps })).toBe("KHONSU_STORAGE_CORRUPT");
});

test("TX-52: a watch gets the rows of a record as an Arrow stream", () => {
  const log = logOf();
  const from = log.machine.clock;
  log.commit(record([1], 7, [2]));
  const result = changesAfter(log.machine, from, EVERYTHING, undefined, from, true);
  const rows = "commits" in result ? result.commits[0]!.changes[0]!.rows! : [];
  const ids = rows.map(({ deleted, put }) => Item.rows(decodeBatches((put ?? deleted)!)[0]!)[0]!.id);
  expect(ids).toEqual([1, 2]);
});

test("TX-53: a vote applies nothing, and a late decision only its own record", () => {
  const log = logOf();
  const applied = countApplied();
  const [late, aborted] = [log.prepare(record([1, 10], 1, [0])), log.prepare(record([2], 9))];
  log.apply({ kind: "decide", id: aborted.id, outcome: { kind: "aborted", reason: { kind: "cancelled" } } });
  expect(applied()).toEqual([]);
  log.commit(record([2, 11], 2));
  log.commit(record([12], 3, [11]));
  const before = log.value;
  log.decide(late.id);
  const expected = ["1:1 2:2 10:1 12:3", "1:1 2:2 10:1 11:2", "1:1 2:0 10:1", "1:1 2:0 10:1", "0:0 1:0 2:0"];
  expect(range(0, 5).map((back) => shown(log.machine, back))).toEqual(expected);
  expect(applied()).toEqual([3]);
  const other = restored(log.machine);
  expect([stateHash(other), shown(other)]).toEqual([stateHash(log.machine), expected[0]]);
  expect(Item.rows(toBatch(before.decode())).map(({ id }) => id)).toEqual([0, 1, 2, 12]);
});

test("TX-53: a row that is deleted and put again moves to the end, without a copy of the table", () => {
  const log = logOf();
  const applied = countApplied();
  const steps = [change(undefined, [0]), record([0], 7)].flatMap((each) =>
    each.kind === "rows" ? each.steps : [],
  );
  const { id } = log.prepare({ kind: "rows", keyColumn: "id", steps });
  log.commit(record([1, 3], 1));
  const before = log.value;
  log.decide(id);
  expect([shown(log.machine), shown(log.machine, 1)]).toEqual(["1:1 2:0 0:7 3:1", "1:0 2:0 0:7"]);
  expect(applied()).toEqual([2]);
  expect(shown(restored(log.machine))).toBe(shown(log.machine));
  expect(Item.rows(toBatch(before.decode())).map(({ id }) => id)).toEqual([0, 1, 2, 3]);
});

test("TX-37: the deletion of an absent row conflicts, whether or not the undo log has it", () => {
  const log = logOf();
  const snapshot = log.machine.clock;
  log.commit(change(undefined, [50]));
  log.commit(change(items([2], 1), [51, 2]));
  for (const machine of [log.machine, restored(log.machine)]) {
    log.machine = machine;
    const verdicts = [50, 51, 2, 1].map((id) => log.commit(record([id], 1), { snapshot }));
    expect(verdicts).toEqual(["conflict", "conflict", "conflict", "committed"]);
  }
});

test("TX-41: a put of no rows commits on each replica, although the table has duplicate keys", () => {
  const log = new TableLog(ROWS_VERSION);
  log.commit(put(items(range(0, 3), 0)));
  log.commit(change(items([0], 0)));
  log.commit(merge(items([1], 1)));
  for (const machine of [log.machine, restored(log.machine)]) {
    log.machine = machine;
    expect(log.commit(change(items([], 0)))).toBe("committed");
    expect(shown(restored(machine))).toBe("0:0 1:0 2:0 1:1");
  }
});

test("TX-53: a client in the process of a replica does not change its table", () => {
  const log = logOf();
  const applied = countApplied();
  log.commit(record([1], 1));
  const read = readAt(log.machine, log.machine.clock, { keys: ["table"], ranges: [] });
  const { value } = toSeen(0, "entries" in read ? read.entries[0]! : expect.fail());
  expect(toBatch(appendRows(value, items([5], 5), "id", "table")).numRows).toBe(4);
  for (const count of [2, 3]) log.commit(record([2], count));
  expect(applied()).toEqual([3, 1]);
});

test("the event of a deletion does not copy the table of its watch", () => {
  const log = logOf();
  const from = log.machine.clock;
  for (const id of [0, 1, 2, 3]) log.commit(change(items([10 + id], 0), [id]));
  const result = changesAfter(log.machine, from, EVERYTHING, undefined, from, true);
  const { value, rows } = new WatchedTables().follow("commits" in result ? result.commits : [])[1]!
    .changes[0]!;
  const copy = vi.spyOn(RowStore.prototype, "copy");
  expect(changedRows(value!, [{ ...rows![0]!, put: undefined }]).deletedKeys).toEqual([1]);
  expect(copy).not.toHaveBeenCalled();
});

test.each([false, true])("a watch's response describes only its own commits; restored: %s", (isRestored) => {
  const log = logOf();
  const from = log.machine.clock;
  const large = range(0, 4_000);
  for (let count = 1; count <= 100; count++) log.commit(change(items(large, count)));
  const machine = isRestored ? restored(log.machine) : log.machine;
  const describing = vi.spyOn(ShardValue.prototype, "changes");
  const timestamps: number[] = [];
  let responses = 0;
  for (let after = from; timestamps.length < 100; responses++) {
    const result = changesAfter(machine, after, EVERYTHING, undefined, from, true);
    if (result.kind !== "changes") throw new Error(result.kind);
    timestamps.push(...result.commits.map(({ timestamp }) => timestamp));
    after = result.upTo;
  }
  expect(timestamps).toEqual([...new Set(timestamps)].sort((a, b) => a - b));
  expect([responses > 2, describing.mock.calls.length]).toEqual([true, 100]);
});

test.each([true, false])("TX-53: the undo log ends at the GC threshold; in place: %s", (isInPlace) => {
  const log = logOf();
  if (!isInPlace) log.prepare(record([2], 0));
  const values = range(0, 5).map((count) => {
    log.commit(record([1], count));
    return log.value;
  });
  log.apply({ kind: "floors", gcFloor: (log.machine.clock - 1) as CommitTimestamp, idFloor: 0 });
  log.machine.versions.purge(Number.POSITIVE_INFINITY);
  const areLogged = values.map((value) => log.value.writesSince(value) !== undefined);
  expect(areLogged).toEqual([false, false, true, true, true]);
  expect(Item.rows(decodeBatches(values[0]!.find([1], "id", ""))[0]!)).toEqual([{ id: 1, count: 0 }]);
});

test("TX-52: a read gets a record only if it allows one", () => {
  const { machine } = logOf();
  const [short, record, stream] = [[true, true], [true], []].map(([takesRecords, takesShortSchema]) => {
    const rows = [{ key: "table", keyColumn: "id", rows: [2, 9, 1], takesRecords, takesShortSchema }];
    const result = readAt(machine, machine.clock, { keys: [], ranges: [], rows });
    return result.kind === "read" ? result.rows![0]!.found! : expect.unreachable();
  });
  expect([record!, stream!].map(RowList.isRecord)).toEqual([true, false]);
  expect([short!, record!].map(RowList.hasShortSchema)).toEqual([true, false]);
  for (const bytes of [short!, record!]) expect(new RowList(bytes).cells).toEqual(new RowList(stream!).cells);
});

test("TX-18: a client in the replica's process reads at once only what no commit can change any more", () => {
  const log = logOf();
  const cellsAt = (row: number, ahead = 0, epoch?: number) => {
    const at = (log.machine.clock + ahead) as CommitTimestamp;
    const read = { key: "table", keyColumn: "id", rows: [row] };
    const found = valueAt(log.machine, at, read, epoch);
    return found && findCells(found.value, read)!.rows;
  };
  log.commit(record([1], 5));
  expect([cellsAt(1), cellsAt(1, -1), cellsAt(9)]).toEqual([[[1, 5]], [[1, 0]], []]);
  expect([cellsAt(1, 1), cellsAt(1, 0, 7)]).toEqual([undefined, undefined]);
  log.prepare(record([1], 6));
  log.commit(record([2], 7));
  expect([cellsAt(1), cellsAt(2)]).toEqual([undefined, [[2, 7]]]);
});
