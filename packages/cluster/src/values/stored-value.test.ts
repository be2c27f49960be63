import {
  Bool,
  type DataType,
  Field,
  Int32,
  List,
  RecordBatch,
  Table,
  Utf8,
  vectorFromArray,
} from "apache-arrow";
import { expect, test } from "vitest";
import { fromChunks } from "../../../core/src/table/chunked-value.ts";
import { encodeBatches } from "../../../core/src/values.ts";
import {
  appendRows,
  chunksOf,
  combiningForTable,
  type StoredValue,
  tableOver,
  toBatch,
} from "./stored-value.ts";

const rowOf = (id: number) => ({
  id,
  name: id % 7 === 0 ? null : `row ${id}`,
  isEven: id % 5 === 0 ? null : id % 2 === 0,
  parts: id % 11 === 0 ? null : [id, -id - 1].slice(id % 3),
});

const TYPES = {
  id: new Int32(),
  name: new Utf8(),
  isEven: new Bool(),
  parts: new List(new Field("item", new Int32(), true)),
};

const ROWS = Array.from({ length: 70_000 }, (_, id): Record<string, unknown> => rowOf(id));
const columnOf = ([name, type]: [string, DataType]) => [
  name,
  vectorFromArray(
    ROWS.map((row) => row[name]),
    type,
  ),
];
const ALL = new Table(Object.fromEntries(Object.entries(TYPES).map(columnOf))).batches[0]!;

/** A value with chunks that end at these rows. Each has its number as metadata. */
function valueWith(ends: readonly number[]): StoredValue {
  const chunkOf = (end: number, i: number) => {
    const start = ends[i - 1] ?? 0;
    return new RecordBatch(ALL.schema, ALL.data.slice(start, end - start), new Map([["number", String(i)]]));
  };
  return fromChunks(ends.map(chunkOf));
}

const bytesOf = (value: StoredValue) => Buffer.from(encodeBatches([toBatch(value)]));

test.each([[[9001, 9004, 70_000]], [[32_768, 65_536]], [[0, 32_767, 32_769]]])(
  "a table over chunks that end at %j has the rows of their batch, and positions as ids",
  (ends) => {
    const value = valueWith(ends);
    const table = tableOver(value, 0);
    const ids = [0, 32_767, 32_768, value.numRows - 1];
    expect(ids.map((id) => table.find(id, "t"))).toEqual(ids);
    expect(bytesOf(table).equals(bytesOf(valueWith(ends)))).toBe(true);
    expect(table.toBatch().metadata).toEqual(new Map([["number", "0"]]));
    const longer = (before: StoredValue) => bytesOf(appendRows(before, ALL.slice(0, 1), undefined, "t"));
    expect(longer(value).equals(longer(valueWith(ends)))).toBe(true);
    toBatch(value);
    expect([...combiningForTable(value)]).toEqual([]);
    expect(tableOver(value, 0)).toBe(table);
  },
);

test("the rows are copied in steps and only once, and the old chunks are let go", () => {
  const value = valueWith([9001, 9004, 70_000]);
  expect([...combiningForTable(value)]).toHaveLength(3);
  const buffersOf = (of: StoredValue) =>
    new Set(chunksOf(of).map(({ data }) => data.children[0]!.values.buffer));
  const combined = buffersOf(value);
  expect([...buffersOf(tableOver(value, 0))].map((buffer) => combined.has(buffer))).toEqual([
    true,
    true,
    true,
  ]);
  expect(combined.has(ALL.data.children[0]!.values.buffer)).toBe(false);
});

test("a value that is read by key and then combined has its rows in memory once", () => {
  const value = valueWith([9001, 70_000]);
  const table = tableOver(value, 0);
  const { buffer } = toBatch(value).data.children[0]!.values;
  const chunks = [...chunksOf(value), ...chunksOf(table)];
  expect(chunks.every(({ data }) => data.children[0]!.values.buffer === buffer)).toBe(true);
});

test("a combined value keeps its rows if its table is changed before or afterwards", () => {
  const changed = (value: StoredValue) => {
    const row = ALL.slice(5, 6).setChildAt(0, ALL.getChildAt(0)!.slice(6, 7));
    return toBatch(appendRows(value, row, ALL.schema.names[0] as string, "t"));
  };
  const [before, after] = [valueWith([9001, 70_000]), valueWith([9001, 70_000])];
  const expected = bytesOf(valueWith([9001, 70_000]));
  tableOver(after, 0);
  toBatch(after);
  for (const value of [before, after]) {
    expect(bytesOf(changed(value)).equals(expected)).toBe(false);
    expect(bytesOf(value).equals(expected)).toBe(true);
  }
});

test("steps that another caller has overtaken leave the value as it is", () => {
  const value = valueWith([9001, 70_000]);
  const steps = combiningForTable(value);
  steps.next();
  const batch = toBatch(value);
  expect([...steps]).toEqual([]);
  expect(toBatch(value)).toBe(batch);
});
