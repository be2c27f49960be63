/** Tests records that have only the changed cells of their rows (TX-66). */
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { optional, rowType } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { defineOf, encodeTableChange } from "@khonsu/core/tables";
import { decodeBatches } from "@khonsu/core/values";
import { Decimal, Field, Int32, Schema, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { change, put, restored, TableLog } from "../../../test/table-log.ts";
import { RowList } from "../../values/row-list.ts";
import { toBatch } from "../../values/stored-value.ts";
import { decodeCheckpoint } from "../../wire/checkpoint-codec.ts";
import { stateHash } from "../../wire/state-hash.ts";
import { changesAfter } from "../changes.ts";
import { PARTIAL_RECORDS_VERSION } from "../feature-versions.ts";
import type { RowsOperation } from "../row-conflicts.ts";
import { ShardStateMachine } from "../state-machine.ts";
import { type RowsStep, requiredVersion } from "../transaction.ts";

const Seat = rowType(
  { id: new Int32(), row: new Int32(), seat: new Int32(), name: optional(new Utf8()) },
  { key: "id", indexes: { byPlace: { on: ["row", "seat"], unique: true } } },
);
const _ = undefined;

function partial(
  rows: (number | string | null | undefined)[][],
  more: Partial<RowsStep> = {},
): RowsOperation {
  const put = RowList.encodePartial(Seat.schema, rows)!;
  const step = { put, deleted: _, onConflict: "fail", baseline: "snapshot", isReadBack: false } as const;
  return { kind: "rows", keyColumn: "id", steps: [{ ...step, ...more }] };
}

function logOf(version = PARTIAL_RECORDS_VERSION, isDeclared = true): TableLog {
  const log = new TableLog(version, { supportsTables: true });
  log.commit(put(Seat.toBatch([1, 2].map((id) => ({ id, row: 1, seat: id, name: `n${id}` })))));
  if (isDeclared)
    log.commit({ kind: "merge", steps: [{ ...encodeTableChange(defineOf(Seat)), keyColumn: _ }] });
  return log;
}

function shown({ versions, clock }: ShardStateMachine, back = 0): string {
  const value = versions.at("table", (clock - back) as CommitTimestamp)!.value!;
  return Seat.rows(toBatch(value.decode()))
    .map((row) => Object.values(row).join(":"))
    .join(" ");
}

test("a missing cell keeps its value, or is null in a new row, also after a restore", () => {
  const log = logOf();
  const rows = [
    [1, _, 7, _],
    [3, 2, 1, _],
    [2, _, _, null],
  ];
  expect(log.commit(partial(rows))).toBe("committed");
  for (const machine of [log.machine, restored(log.machine)]) {
    expect([shown(machine, 1), shown(machine)]).toEqual(["1:1:1:n1 2:1:2:n2", "1:1:7:n1 2:1:2: 3:2:1:"]);
    expect(stateHash(machine)).toBe(stateHash(log.machine));
  }
});

test("a stored checkpoint of format 8 opens, with partial records that are applied and prepared", () => {
  const stored = readFileSync(new URL("../../../test/checkpoint-8.br", import.meta.url));
  const machine = new ShardStateMachine(0, decodeCheckpoint([brotliDecompressSync(stored)]));
  expect([machine.featureVersion, machine.preparedCount]).toEqual([8, 1]);
  expect(shown(machine)).toBe("1:1:7:n1 2:1:2:n2 3:2:1:");
});

test("a schema without a short form is sent as an Arrow message", () => {
  const schema = new Schema([new Field("id", new Int32()), new Field("price", new Decimal(2, 9), true)]);
  const list = new RowList(RowList.encodePartial(schema, [[5, _]])!);
  expect([list.changes, list.rows, list.fits(schema)]).toEqual([[[5, _]], _, true]);
});

test("a record whose decoded rows would be far larger than its bytes is neither made nor decoded", () => {
  const schema = new Schema(Array.from({ length: 1024 }, (_, i) => new Field(`c${i}`, new Int32(), true)));
  const row = Array(1024).fill(_);
  expect(RowList.encodePartial(schema, Array(257).fill(row))).toBe(_);
  // The record ends with its count, and two zeros for each empty row.
  const header = RowList.encodePartial(schema, [row])!.subarray(0, -3);
  const listOf = (count: number) =>
    new RowList(Uint8Array.of(...header, 128 + (count % 128), count >> 7, ...Array(2 * count).fill(0)));
  expect(listOf(256).changes).toHaveLength(256);
  expect(() => listOf(257).changes).toThrow("Cannot decode rows");
});

test("it is refused below its feature version", () => {
  expect(logOf(PARTIAL_RECORDS_VERSION - 1).commit(partial([[1, _, 7, _]]))).toBe("KHONSU_STORAGE_CORRUPT");
  const log = logOf();
  const { id } = log.prepare(partial([[1, _, 7, _]]));
  expect(requiredVersion(log.machine.preparedAs(id)!.transaction)).toBe(PARTIAL_RECORDS_VERSION);
});

const twice = partial([[1, _, 7, _]]);
test.each([
  ["a duplicate with the cells that stay", partial([[1, _, 2, _]]), "KHONSU_CONSTRAINT_VIOLATED"],
  ["a new row without a required cell", partial([[9, _, 9, _]]), "KHONSU_SCHEMA_MISMATCH"],
  ["a row without its key", partial([[_, 5, 5, _]]), "KHONSU_STORAGE_CORRUPT"],
  [
    "a repeated key",
    partial([
      [1, _, 7, _],
      [1, _, 8, _],
    ]),
    "KHONSU_STORAGE_CORRUPT",
  ],
  ["another policy", partial([[1, _, 7, _]], { onConflict: "ignore" }), "conflict"],
  ["a deletion", partial([[1, _, 7, _]], { deleted: twice.steps[0]!.put }), "conflict"],
  ["two records", { ...twice, steps: [...twice.steps, ...twice.steps] }, "conflict"],
  ["another key", { ...twice, keyColumn: "seat" }, "conflict"],
])("%s changes nothing", (_name, operation, verdict) => {
  const log = logOf();
  expect([log.commit(operation), log.prepare(operation).verdict]).toEqual([verdict, verdict]);
  expect(shown(log.machine)).toBe("1:1:1:n1 2:1:2:n2");
});

test("a table without a definition, or with other columns, makes the client try again", () => {
  expect(logOf(PARTIAL_RECORDS_VERSION, false).commit(twice)).toBe("conflict");
  const put = RowList.encodePartial(Seat.schema.selectAt([0, 1]), [[1, 5]]);
  expect(logOf().commit(partial([], { put }))).toBe("conflict");
});

test("a prepared record locks the unique value that its row has with the cells that stay", () => {
  const log = logOf();
  const { id } = log.prepare(partial([[1, _, 7, _]]));
  const seat = (row: number) => change(Seat.toBatch([{ id: 5, row, seat: 7, name: null }]));
  expect([log.commit(seat(1)), log.commit(seat(2)), log.decide(id)]).toEqual([
    "busy",
    "committed",
    "committed",
  ]);
  expect(shown(log.machine)).toBe("1:1:7:n1 2:1:2:n2 5:2:7:");
});

test("a watch gets whole rows, each as of its commit", () => {
  const log = logOf();
  const from = log.machine.clock;
  for (const cells of [
    [1, _, 7, _],
    [1, _, _, "x"],
    [1, 4, _, _],
  ])
    log.commit(partial([cells]));
  const result = changesAfter(log.machine, from, { low: "", high: _, isHighIncluded: false }, _, from, true);
  const puts = "commits" in result ? result.commits.map(({ changes }) => changes[0]!.rows![0]!.put!) : [];
  const rows = puts.map((bytes) => Object.values(Seat.rows(decodeBatches(bytes)[0]!)[0]!).join(":"));
  expect(rows).toEqual(["1:1:7:n1", "1:1:7:x", "1:4:7:x"]);
});
