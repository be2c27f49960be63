import {
  type DataType,
  DenseUnion,
  Dictionary,
  Field,
  Int8,
  Int32,
  IntervalMonthDayNano,
  LargeUtf8,
  List,
  SparseUnion,
  TimestampMicrosecond,
  Uint16,
  Utf8,
} from "apache-arrow";
import { expect, test } from "vitest";
import { typeText } from "./type-text.ts";

const listOf = (nullable: boolean) => new List(new Field("item", new Int32(), nullable));
const member = [new Field("a", new Int32(), true)];

test.each<[DataType, string]>([
  [new TimestampMicrosecond(), "timestamp[us]"],
  [new TimestampMicrosecond("UTC"), "timestamp[us, UTC]"],
  [new Uint16(), "uint16"],
  [new LargeUtf8(), "large_utf8"],
  [new IntervalMonthDayNano(), "month_day_nano_interval"],
  [listOf(false), "list<int32>"],
])("%s is named %s", (type, name) => {
  expect(typeText(type)).toBe(name);
});

test.each<[DataType, DataType]>([
  [listOf(true), listOf(false)],
  [new Dictionary(new Utf8(), new Int8()), new Dictionary(new Utf8(), new Int32())],
  [new Dictionary(new Utf8(), new Int8(), 0, true), new Dictionary(new Utf8(), new Int8(), 0, false)],
  [new DenseUnion([0], member), new SparseUnion([0], member)],
])("only the exact names of %s and %s differ", (a, b) => {
  expect(typeText(a)).toBe(typeText(b));
  expect(typeText(a, true)).not.toBe(typeText(b, true));
});
