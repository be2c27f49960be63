/** Tests that a shard treats a nested record like the Arrow stream of the same rows (TX-52). */
import { rowType } from "@khonsu/core";
import type { CellRow } from "@khonsu/core/internal";
import { batchOfProjected, defineOf, encodeTableChange } from "@khonsu/core/tables";
import { decodeBatches, encodeBatches } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { Dictionary, Field, Int8, Int32, Schema, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { cellTypeOf } from "../../../../core/src/cells/cell-types.ts";
import { buildSliced } from "../../../../testkit/src/values/build-data.ts";
import { randomModels } from "../../../../testkit/src/values/models.ts";
import { Random } from "../../../../testkit/src/values/random.ts";
import { randomType } from "../../../../testkit/src/values/types.ts";
import { cities, put, range, restored, TableLog } from "../../../test/table-log.ts";
import { encodeList } from "../../../test/values/row-changes.ts";
import { RowList } from "../../values/row-list.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCommand } from "../../wire/command-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { changesAfter } from "../changes.ts";
import { NESTED_RECORDS_VERSION } from "../feature-versions.ts";
import { readAt } from "../read.ts";
import type { RowsOperation } from "../row-conflicts.ts";
import type { ShardStateMachine } from "../state-machine.ts";
import { requiredVersion } from "../transaction.ts";

const _ = undefined;
const EVERYTHING = { low: "", high: _, isHighIncluded: false };

function rowsOperation(put: Uint8Array): RowsOperation {
  const step = { put, deleted: _, onConflict: "fail", baseline: "snapshot", isReadBack: false } as const;
  return { kind: "rows", keyColumn: "id", steps: [{ ...step, isPartial: true }] };
}

function define(log: TableLog, change: Parameters<typeof encodeTableChange>[0]): void {
  expect(log.commit({ kind: "merge", steps: [{ ...encodeTableChange(change), keyColumn: _ }] })).toBe(
    "committed",
  );
}

function shown({ versions }: ShardStateMachine): unknown {
  const value = versions.newest("table")?.value;
  const list = value && new RowList(encodeBatches([toBatch(value.decode())]));
  return list && [list.schema.fields.map(String), list.cells];
}

test("rows of any type get the same verdicts and results as records and as streams", () => {
  let nested = 0;
  for (let seed = 0; seed < howMany(60, 3000); seed++) {
    const random = new Random(seed);
    const type = randomType(random, 1 + (seed % 3));
    const fields = [
      new Field("id", new Int32()),
      new Field("n", new Int32(), true),
      new Field("a", type, true),
    ];
    const logs = [0, 1].map(() => new TableLog(NESTED_RECORDS_VERSION, { supportsTables: true }));
    const isDeclared = random.chance(2);
    const indexes = [{ name: "byN", on: ["n"], unique: true }];
    for (const log of isDeclared ? logs : [])
      define(log, { kind: "define", schema: new Schema(fields), key: ["id"], indexes });
    for (let step = 0; step < 6; step++) {
      const column = buildSliced(type, randomModels(type, 2, random), random, []);
      const positions =
        step === 0
          ? [0, 1, 2]
          : random.pick([
              [0, 1, 2],
              [0, 1, 2],
              [0, 2],
              [0, 1],
            ]);
      const whole = range(0, 2).map((row) => [
        random.below(6),
        random.below(20),
        cellTypeOf(type).read(column, row),
      ]);
      const schema = new Schema(positions.map((at) => fields[at]!));
      const rows: CellRow[] = whole.map((cells) => positions.map((at) => cells[at]!));
      const sparse = whole.map((cells) => cells.map((cell, at) => (positions.includes(at) ? cell : _)));
      const stream = encodeBatches([batchOfProjected({ schema, rows, sources: [] })]);
      // A partial record has each key once.
      const record =
        isDeclared && whole[0]![0] !== whole[1]![0] && random.chance(2)
          ? RowList.encodePartial(new Schema(fields), sparse, true)
          : RowList.encode(schema, rows, true, true);
      if (record !== undefined && RowList.isNested(record)) nested++;
      const verdicts = [record ?? stream, stream].map((bytes, i) => logs[i]!.commit(rowsOperation(bytes)));
      expect(verdicts[0], `seed ${seed}`).toBe(verdicts[1]);
      expect(shown(logs[0]!.machine), `seed ${seed}`).toEqual(shown(logs[1]!.machine));
    }
    const other = restored(logs[0]!.machine);
    expect([stateHash(other), shown(other)]).toEqual([stateHash(logs[0]!.machine), shown(logs[1]!.machine)]);
  }
  expect(nested).toBeGreaterThan(60);
});

function logOf(version = NESTED_RECORDS_VERSION): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(put(cities([0, 1])));
  return log;
}

const record = (ids: readonly number[]) => rowsOperation(encodeList(cities(ids, _, new Int32()), true, true));

test("AV-24: records widen a dictionary", () => {
  const log = logOf();
  for (const from of [0, 100]) expect(log.commit(record(range(from, from + 100)))).toBe("committed");
  expect(String(log.rows.schema.fields[1]!.type)).toBe("Dictionary<Int16, Utf8>");
  expect(log.rows.getChild("city")!.toArray()).toEqual(range(0, 200).map((id) => `city ${id}`));
});

test("TX-52: a nested record is refused below its version, also for the columns of a new table", () => {
  const partial = rowsOperation(RowList.encodePartial(cities([0]).schema, [[0, "a"]], true)!);
  for (const version of [4, 5, 7, 8])
    for (const operation of [record([1]), partial])
      expect(logOf(version).commit(operation)).toBe("KHONSU_STORAGE_CORRUPT");
  const creation = { ...rowsOperation(encodeBatches([cities([1])])), columns: record([2]).steps[0]!.put };
  expect(new TableLog(8, { supportsTables: true }).commit(creation)).toBe("KHONSU_STORAGE_CORRUPT");
  const log = logOf();
  const { id } = log.prepare(record([1]));
  expect(requiredVersion(log.machine.preparedAs(id)!.transaction)).toBe(NESTED_RECORDS_VERSION);
});

test("TX-52: a read gets a nested record only if it allows one", () => {
  const { machine } = logOf();
  const [nested, stream] = [true, _].map((takesNestedRecords) => {
    const format = { takesRecords: true, takesShortSchema: true, takesNestedRecords };
    const rows = [{ key: "table", keyColumn: "id", rows: [1, 9], ...format }];
    const result = readAt(machine, machine.clock, { keys: [], ranges: [], rows });
    return result.kind === "read" ? result.rows![0]!.found! : expect.unreachable();
  });
  expect([RowList.isNested(nested!), RowList.isRecord(stream!)]).toEqual([true, false]);
  for (const bytes of [nested!, stream!]) expect(new RowList(bytes).cells).toEqual([[1, "city 1"]]);
});

const City = rowType({ id: new Int32(), city: new Dictionary(new Utf8(), new Int8()) }, { key: "id" });

test.each([
  ["whole", RowList.encode(City.schema, [[1, "Oslo"]], true, true)!, "Oslo"],
  ["partial", RowList.encodePartial(City.schema, [[1, _]], true)!, "Lyon"],
])("a checkpoint keeps a prepared nested record that is %s, and its lock", (_name, bytes, city) => {
  const log = new TableLog(NESTED_RECORDS_VERSION, { supportsTables: true });
  define(log, defineOf(City));
  log.commit(rowsOperation(RowList.encode(City.schema, [[1, "Lyon"]], true, true)!));
  const { id, verdict } = log.prepare(rowsOperation(bytes));
  expect([RowList.isNested(bytes), verdict]).toEqual([true, "prepared"]);
  const [original, from] = [log.machine, log.entries.length];
  log.machine = restored(original);
  const rival = (key: number) => rowsOperation(RowList.encode(City.schema, [[key, "Bern"]], true, true)!);
  expect(log.commit(rival(1))).not.toBe("committed");
  expect([log.commit(rival(2)), log.decide(id)]).toEqual(["committed", "committed"]);
  expect(City.rows(log.rows)).toEqual([
    { id: 1, city },
    { id: 2, city: "Bern" },
  ]);
  for (const entry of log.entries.slice(from)) original.apply(decodeCommand(entry));
  expect(stateHash(log.machine)).toBe(stateHash(original));
});

test("TX-52: a watch gets the rows of nested records as Arrow streams", () => {
  const log = new TableLog(NESTED_RECORDS_VERSION, { supportsTables: true });
  define(log, defineOf(City));
  const from = log.machine.clock;
  log.commit(rowsOperation(RowList.encode(City.schema, [[1, "Lyon"]], true, true)!));
  log.commit(rowsOperation(RowList.encodePartial(City.schema, [[1, _]], true)!));
  const result = changesAfter(log.machine, from, EVERYTHING, _, from, true);
  const puts = "commits" in result ? result.commits.map(({ changes }) => changes[0]!.rows![0]!.put!) : [];
  expect(puts.map((bytes) => City.rows(decodeBatches(bytes)[0]!))).toEqual(
    Array(2).fill([{ id: 1, city: "Lyon" }]),
  );
});
